package validate

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/manifest"
)

// This file turns the errors with which Kafka itself rejects a configuration into findings.
// Package config lists these errors as the problems of a verdict, in the order in which
// Kafka would report them. This file calls them refusals.

// supersedingRules are the rules whose errors replace Kafka's error about the same key,
// because they name the actual cause.
var supersedingRules = map[string]bool{
	inlineCommentRule.Slug:       true,
	ipv6UnbracketedRule.Slug:     true,
	manifest.StrimziReference:    true,
	manifest.VariableNotExpanded: true,
	quotedValueRule.Slug:         true,
	trailingBackslashRule.Slug:   true,
}

// structuralKeys are the keys that Kafka validates against each other, so that a mistake
// in one key may be reported for another.
var structuralKeys = []string{
	rolesKey, votersKey, bootstrapKey, controllerKey, listenersKey, advertisedKey, protocolsKey, interBrokerKey,
	interProtocolKey,
}

// reportRefusals reports Kafka's errors for the node. It must run after all rules, because
// it omits the errors that a rule has already explained.
func (n *node) reportRefusals() {
	if refusal := n.verdict.Refusal; refusal != nil && refusal.Code == config.ZooKeeperUnsupported {
		// The rules have judged the broker as a KRaft node, and their fixes would skip the migration.
		n.findings = nil
		ZooKeeperUnsupported.at(n, zookeeperKey, "%s", refusal.Headline).evidence("Kafka's error: %s", refusal.Message)
		return
	}

	ruleFindings := n.findings // the loop below appends to n.findings
	hasError := slices.ContainsFunc(ruleFindings, func(f *draft) bool { return f.Severity == finding.Error })

	for i, problem := range n.verdict.Problems {
		// A later error that involves several keys may merely follow from a reported mistake.
		isLater := i > 0
		mayBeConsequence := isLater && hasError && !problem.Single
		isRepeated := slices.ContainsFunc(n.verdict.Problems[:i], func(earlier *config.Problem) bool {
			return earlier.Headline == problem.Headline
		})
		if mayBeConsequence || isRepeated || isSuperseded(problem, ruleFindings) {
			continue
		}

		rule, hasRule := Lookup(string(problem.Code))
		if !hasRule {
			rule = KafkaRejects
		}

		f := rule.at(n, problem.Key, "%s", problem.Headline).evidence("Kafka's error: %s", problem.Message)
		if isLater {
			f.evidence("Kafka logs only the first error in a configuration, so you may not find this one in its log")
		}
		explainRefusal(f, problem)
		refineRefusalPlace(f, n, problem)
		n.blameMisspelledKey(f)
		if n.mayBeAcceptedOnHost(problem) {
			downgradeRefusal(f)
		}
	}

	for _, problem := range n.verdict.Uncertain {
		KafkaRejects.at(n, problem.Key, "%s", problem.Headline).warn().
			because("The node will fail to start unless Kafka "+n.Release.String()+" supports the value.").
			advise("Look up the value in the documentation of Kafka %s.", n.Release).
			evidence("for Kafka %s: %s", n.Release.Known(), problem.Hint)
	}
}

// explainRefusal adds the context that Kafka's message lacks to f.
func explainRefusal(f *draft, problem *config.Problem) {
	// The rule's general explanation is about failed connections, but a node whose port
	// Kafka rejects does not get that far.
	if problem.Code == config.PortOutOfRange {
		f.Why = "The node will fail to start."
	}

	if problem.Hint != "" {
		f.Fix = finding.Advice(text.Sentence(release.HideSecrets(problem.Hint)))
	}

	if fix := f.node.adviseSharedPort(); fix != "" && problem.Key == listenersKey {
		f.advise("%s", fix)
	}

	// Kafka's messages do not always name the key. The quoted line shows the key, unless the key
	// is not set, or a malformed escape is on a continuation line.
	quotesKey := problem.Pos.Line > 0 && problem.Code != config.BadEscape
	if !quotesKey && !strings.Contains(problem.Headline+problem.Message, problem.Key) {
		f.evidence("the affected key is %s", problem.Key)
	}
}

// blameMisspelledKey gives an error about a missing key the fix for its misspelling. Following two
// different fixes would set the key twice.
func (n *node) blameMisspelledKey(f *draft) {
	if n.IsSet(f.Key) {
		return
	}
	for _, unread := range n.unreadKeys() {
		if similar, ok := release.SimilarConfigKey(n.Release, unread.name); ok && similar == f.Key {
			f.advise("Rename %s to %s.", unread.name, f.Key)
		}
	}
	for _, v := range n.src.Container.Misprefixed {
		if v.Key == f.Key {
			f.advise("Rename %s to %s.", v.Name, f.Key)
		}
	}
}

// refineRefusalPlace moves f from its key to the exact position of the error, if that
// position is meaningful to the user.
func refineRefusalPlace(f *draft, n *node, problem *config.Problem) {
	// Properties that were generated from a manifest have columns that the user never sees.
	if !n.src.hasPropertiesFile() {
		return
	}

	// A malformed escape prevents the file from being parsed, so only the error has its line.
	isParseError := problem.Code == config.BadEscape
	isOnKeyLine := problem.Pos.Line == f.Line
	if isOnKeyLine || isParseError {
		f.Place = n.placeAt(problem.Pos.Line, problem.Pos.Column)
	}
}

// mayBeAcceptedOnHost reports whether Kafka's error may be caused by a ${...} reference
// that can be resolved only on the node's host.
func (n *node) mayBeAcceptedOnHost(problem *config.Problem) bool {
	// An error that involves several keys may be caused by a reference in any of them.
	mayDependOnOthers := !problem.Single && slices.ContainsFunc(structuralKeys, n.resolvesOnlyOnHost)
	return n.resolvesOnlyOnHost(problem.Key) || mayDependOnOthers
}

// downgradeRefusal makes f informational, for an error that may not occur on the node's host.
func downgradeRefusal(f *draft) {
	f.Severity = finding.Info
	f.evidence("this error applies only if the ${...} references are unresolved, as they are on this machine")
	f.Why = "The node will fail to start if the references cannot be resolved on its host either."
	f.Fix = finding.Advice("Check that the references resolve on the node's host. If they do, no change is needed.")
}

// isSuperseded reports whether one of findings already explains Kafka's error. Such a finding
// is either of the rule for that error, or names a syntax error in the same or a related key.
func isSuperseded(problem *config.Problem, findings []*draft) bool {
	return slices.ContainsFunc(findings, func(f *draft) bool {
		if f.Rule == string(problem.Code) {
			return true
		}

		namesCause := supersedingRules[f.Rule] && f.Severity == finding.Error
		if !namesCause {
			return false
		}

		areRelated := slices.Contains(structuralKeys, f.Key) && slices.Contains(structuralKeys, problem.Key)
		return f.Key == problem.Key || areRelated
	})
}

// resolvesOnlyOnHost reports whether the value of key has a reference that is unresolved
// here, but that a declared config provider may resolve on the node's host.
func (n *node) resolvesOnlyOnHost(key string) bool {
	value, _ := n.ExplicitValue(key)
	return config.HasReference(value) && n.firstUnresolvable(value) == ""
}

// isRejectedFor reports whether the value of key may be the reason why Kafka rejects the node.
// Any of the [structuralKeys] may be, whichever key Kafka's error names.
func (n *node) isRejectedFor(key string) bool {
	isRejected := n.verdict.Refusal != nil
	if isRejected && slices.Contains(structuralKeys, key) {
		return true
	}
	return n.verdict.ProblemOf(key) != nil
}
