package validate

import (
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/manifest"
)

// draft is a finding that its rule is still completing. The chainable methods replace the
// rule's default severity, explanation and advice.
type draft struct {
	finding.Finding
	rule *Rule
	// node is the node that the finding is about.
	node *node
	// compared are the other nodes that the finding refers to.
	compared []*node
}

// at records a finding about a key of n. If a rule reports the same key several times,
// only the first of the most severe findings is shown.
func (r *Rule) at(n *node, key, format string, args ...any) *draft {
	return r.add(n, key, n.place(key), fmt.Sprintf(format, args...))
}

// atLine is like at, but places the finding at the start of a line.
func (r *Rule) atLine(n *node, line int, key, format string, args ...any) *draft {
	return r.add(n, key, n.placeAt(line, 1), fmt.Sprintf(format, args...))
}

// atMeta is like at, but places the finding in a meta.properties file.
func (r *Rule) atMeta(m *metaFile, key, format string, args ...any) *draft {
	f := r.at(m.owner, key, format, args...)
	f.Place = m.place(key)
	return f
}

// add records a finding in n at an explicit place.
func (r *Rule) add(n *node, key string, place finding.Place, message string) *draft {
	f := &draft{rule: r, node: n, Finding: r.At(place, "%s", release.HideSecrets(message))}
	f.Key = key
	if r.cluster != nil {
		f.Cluster = n.cluster
	}

	n.findings = append(n.findings, f)
	return f
}

// warn makes the finding a warning.
func (f *draft) warn() *draft {
	f.Severity = finding.Warning
	return f
}

// severityIf sets the severity of the finding if condition is true.
func (f *draft) severityIf(condition bool, severity finding.Severity) *draft {
	if condition {
		f.Severity = severity
	}
	return f
}

// compareWith adds a labeled reference to a key of another node.
func (f *draft) compareWith(other *node, key, format string, args ...any) {
	label := fmt.Sprintf(format, args...)
	if _, isSet := other.props.Lookup(key); !isSet {
		// The excerpt then shows an unrelated line of the other node.
		label += " (it does not set " + key + ")"
	}

	f.compared = append(f.compared, other)
	f.addRelated(other.place(key), label)
}

// addRelated adds a labeled reference to another place.
func (f *draft) addRelated(place finding.Place, message string) {
	f.Related = append(f.Related, finding.Related{Place: place, Message: message})
}

// evidence adds a line of detail below the headline.
func (f *draft) evidence(format string, args ...any) *draft {
	f.Evidence = append(f.Evidence, release.HideSecrets(fmt.Sprintf(format, args...)))
	return f
}

// because replaces the rule's general explanation.
func (f *draft) because(reason string) *draft {
	f.Why = reason
	return f
}

// advise replaces the rule's general advice.
func (f *draft) advise(format string, args ...any) *draft {
	f.Fix = finding.Fixf(format, args...)
	return f
}

// warnOfDeletion adds a warning to advice that can change the effective value of key, if that key decides
// which records Kafka keeps, or where it looks for them.
func (f *draft) warnOfDeletion(key string) *draft {
	if canDeleteRecords(key) {
		f.Fix = f.Fix.Then(finding.Advice("If the node has already run, check the value first, because a change " +
			"can make Kafka permanently delete records."))
	}
	if isDataDirKey(key) {
		f.Fix = f.Fix.Then(finding.Advice(cautions["log directories"]))
	}
	return f
}

// canDeleteRecords reports whether a new value for a key of server.properties can make Kafka delete
// records that it keeps now.
func canDeleteRecords(key string) bool {
	switch key {
	case "log.retention.ms", "log.retention.minutes", "log.retention.hours", "log.retention.bytes",
		"log.cleanup.policy", "log.cleaner.delete.retention.ms", "log.cleaner.max.compaction.lag.ms",
		"log.cleaner.min.compaction.lag.ms", "offsets.retention.minutes", "unclean.leader.election.enable":
		return true
	default:
		return false
	}
}

// subject identifies what a finding is about. Findings with the same subject are duplicates.
type subject struct {
	Accepted
	line int // distinguishes the nodes of a manifest; 0 in a properties file
}

// subject returns the key by which duplicates of f are recognized.
func (f *draft) subject() subject {
	s := subject{Accepted: Accepted{Rule: f.Rule, File: f.File, Key: f.Key}}
	if f.node.src.isGenerated() {
		s.line = f.Line
	}
	return s
}

// finish returns the finding in the form in which it is reported. maskAll is the result of
// [newValueMasker] for all nodes.
func (f *draft) finish(maskAll func(string) string) finding.Finding {
	softenAssumed(&f.Finding, f.involvedNodes())

	// No line of the file is at fault for the value of an override.
	if n := f.node; n.isOverridden(f.Key) && !n.src.isGenerated() && f.Place == n.place(f.Key) {
		f.Place = finding.Place{File: f.File}
		f.evidence("the value of %s comes from --set, --override or a dynamic config, not from the file", f.Key)
	}

	// Two nodes may get the same value from different references, so the node's own
	// references take precedence.
	maskOwn := newValueMasker([]*node{f.node})
	mask := func(s string) string { return maskAll(maskOwn(f.node.hideQuotedValue(f.Key, s))) }

	f.Message = maskAll(maskOwn(f.Message)) // Rule.add has hidden the other secrets
	f.Why = mask(f.Why)
	f.Fix = f.rule.withCaution(f.node.withImageValues(f.Fix)).Mask(mask).MapText(f.spellKeys)
	f.Evidence = sliceutil.Map(f.Evidence, mask)
	for i := range f.Related {
		f.Related[i].Message = release.HideSecrets(mask(f.Related[i].Message))
	}
	return f.Finding
}

// spellKeys names each key in a sentence as the user has to write it. An image ignores a variable that
// has the name of a property.
func (f *draft) spellKeys(sentence string) string {
	if f.node.src.Container.Prefix == "" {
		return sentence
	}
	isCustom := func(word string) bool {
		return (word == f.Key || strings.Contains(word, ".")) && f.node.IsSet(word) && !isKafkaKey(word)
	}
	return manifest.ReplaceKeys(sentence, isCustom, f.node.src.spelling)
}
