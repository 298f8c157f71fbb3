// Package finding defines how kraftctl describes a problem with a configuration, a log
// directory, a running cluster or a planned action.
//
// A [Rule] describes a kind of problem and how to fix it. A [Finding] is one occurrence at
// a [Place]. Packages add their rules to a shared catalogue with [Register], so that a
// problem has the same name and the same advice in every command. A [Report] holds the
// findings of one run, and lists what could not be checked.
package finding

import (
	"fmt"
	"slices"
	"strings"
)

// Severity ranks findings. A greater value is more severe.
type Severity int8

// The severities, from least to most severe.
const (
	Info    Severity = iota // advice
	Warning                 // the node works for now, but problems are expected later
	Error                   // the node will not start or join, or data loss or client failures are certain
)

var severityNames = [...]string{Info: "info", Warning: "warning", Error: "error"}

// String returns "info", "warning" or "error".
func (s Severity) String() string { return severityNames[s] }

// MarshalText returns the name of the severity.
func (s Severity) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText parses the name of a severity.
func (s *Severity) UnmarshalText(text []byte) error {
	for i, name := range severityNames {
		if name == string(text) {
			*s = Severity(i)
			return nil
		}
	}
	return fmt.Errorf("%q is no severity; use error, warning or info", text)
}

// Place identifies a file or directory, a position in a text file, or a record in a log.
type Place struct {
	File string `json:"file"`

	// Line and Column start at 1, and Column counts characters. Both are 0 if the place is
	// not a position in a text file.
	Line   int `json:"line,omitempty"`
	Column int `json:"column,omitempty"`

	// Offset is the offset of a record in a log. It is nil if the place is not a record.
	Offset *int64 `json:"offset,omitempty"`

	// Excerpt is the text of the line, with the values of secret keys masked.
	Excerpt string `json:"-"`

	// Length is the number of characters to underline. If it is 0, the number is derived
	// from Excerpt.
	Length int `json:"-"`
}

// equal reports whether two places are the same. Unlike ==, it compares offsets by value.
func (p Place) equal(other Place) bool {
	if p.Offset != nil && other.Offset != nil && *p.Offset == *other.Offset {
		other.Offset = p.Offset
	}
	return p == other
}

// String returns "offset N" for a record, "FILE:LINE" for a position, and otherwise the
// name of the file.
func (p Place) String() string {
	switch {
	case p.Offset != nil:
		return fmt.Sprintf("offset %d", *p.Offset)
	case p.Line > 0:
		return fmt.Sprintf("%s:%d", p.File, p.Line)
	}
	return p.File
}

// Subject identifies the part of a cluster that a finding is about. Code that relates findings
// to each other, or to changes, compares their subjects and rules, and never their text.
type Subject struct {
	NodeID    *int32   `json:"nodeId,omitempty"`    // the affected node, if there is only one
	Directory string   `json:"directory,omitempty"` // the affected log directory
	Topics    []string `json:"topics,omitempty"`    // the affected topics, if known; sorted

	// NodeIDs are the affected nodes of a finding that reports several nodes together.
	NodeIDs []int32 `json:"-"`
}

// AddTopics adds to the affected topics. names may be in any order, and may repeat a topic.
func (s *Subject) AddTopics(names ...string) {
	s.Topics = union(s.Topics, names)
}

// MayBeSameNode reports whether two subjects have the same node, or one of them has none.
func (s Subject) MayBeSameNode(other Subject) bool {
	return s.NodeID == nil || other.NodeID == nil || *s.NodeID == *other.NodeID
}

// Related is another place that supports a finding, such as the conflicting line in the
// file of another node.
type Related struct {
	Place
	Message string `json:"message"`

	// Rule is the rule of the finding that is quoted here, if there is one.
	Rule string `json:"-"`

	// Headline replaces Message in a short report. It is empty if all of Message matters.
	Headline string `json:"-"`
}

// Finding is one violation of a rule at one place. Its JSON form is stable: fields may
// be added, but not changed.
type Finding struct {
	Rule     string   `json:"rule"` // the rule's slug, as accepted by "kraftctl explain"
	Severity Severity `json:"severity"`

	Impact    Impact `json:"-"`
	IsSymptom bool   `json:"-"` // see [Rule]

	// IsIndependent is true if the check knows that the rule's usual causes do not apply.
	IsIndependent bool `json:"-"`

	// Message is the headline: one claim of at most 100 characters. It never contains the
	// value of a secret key.
	Message string `json:"message"`

	// Evidence supports the headline, for example with a list of partitions or an underlying
	// error. Each element is printed on its own line.
	Evidence []string `json:"evidence,omitempty"`

	Place
	Subject
	Key     string    `json:"key,omitempty"` // the affected configuration key, if any
	Related []Related `json:"related,omitempty"`

	// NodeNames are the services or pods to which the finding applies, if a file defines them.
	NodeNames []string `json:"nodeNames,omitempty"`

	// Workload is equal for findings about the volumes of the same pods, and otherwise empty.
	Workload string `json:"-"`

	// Why describes what happens if nothing is done, and Fix describes what to do.
	Why string `json:"why"`
	Fix

	Cluster string `json:"cluster,omitempty"` // the file's cluster, if several were checked
}

// String formats the finding as one line.
func (f Finding) String() string {
	return fmt.Sprintf("%s: %s: %s [%s]", f.Place, f.Severity, f.MessageWithEvidence(), f.Rule)
}

// MessageWithEvidence returns the headline and its evidence on one line. It is for output
// formats that have a single message field.
func (f Finding) MessageWithEvidence() string {
	if len(f.Evidence) == 0 {
		return f.Message
	}
	return f.Message + " (" + strings.Join(f.Evidence, "; ") + ")"
}

// WithEvidence returns a copy of the finding with more lines of evidence.
func (f Finding) WithEvidence(lines ...string) Finding {
	f.Evidence = slices.Concat(f.Evidence, lines)
	return f
}

// Duplicates reports whether two findings describe the same fault at the same place.
func (f Finding) Duplicates(other Finding) bool {
	return f.Rule == other.Rule && f.Place.equal(other.Place) && f.HasSameMessage(other)
}

// HasSameMessage reports whether two findings have the same headline and evidence.
func (f Finding) HasSameMessage(other Finding) bool {
	return f.Message == other.Message && slices.Equal(f.Evidence, other.Evidence)
}

// Skipped is something that could not be checked.
type Skipped struct {
	File    string `json:"file,omitempty"` // the file that contains the item, if any
	What    string `json:"what"`           // the item that was not checked
	Because string `json:"because"`        // the reason

	// Kind names what was skipped if that leaves a whole node unchecked. It is either "node"
	// or the type of a file that configures nodes, such as "shell script". It is empty if
	// only a part of a node was skipped.
	Kind string `json:"kind,omitempty"`

	// IsOutOfScope is true if the item has a Kind, but need not be checked. Examples are a ZooKeeper
	// broker and the backup copy of a file.
	IsOutOfScope bool `json:"-"`

	// IsOtherFormat is true if File has a format that the linter never reads, such as a shell script, and
	// changes no file that the linter does read. It implies IsOutOfScope.
	IsOtherFormat bool `json:"-"`

	// IsCurable is true if the same command checks the item once the user has followed Fix. Otherwise,
	// Fix tells how to check the item separately.
	IsCurable bool `json:"-"`

	// Project is the Chart.yaml of the Helm chart that File belongs to, or the Compose file that
	// includes File, if any. An exemption of the project covers its files.
	Project string `json:"-"`

	// Rules are the rules of the checks that skipped the item. See [Skipped.MayHide].
	Rules []*Rule `json:"-"`

	// IsInput is true if the item is an argument of the command that could not be read.
	IsInput bool `json:"-"`

	// IsFailure is true if the item may hide any fault, and so rules out a good verdict: a request or a
	// read has failed, or the arguments lack the evidence. It is false if Kafka denied a request.
	IsFailure bool `json:"-"`

	// NeedsMoreTime is true if the remedy is a longer --timeout.
	NeedsMoreTime bool `json:"-"`

	// Fix is the next step, if there is one.
	Fix
}

// MayHide reports whether a finding of rule may be missing because the item was skipped.
func (s Skipped) MayHide(rule *Rule) bool { return slices.Contains(s.Rules, rule) }

// Absorb makes s stand for other too, which is left out of a list because it has the same reason.
func (s *Skipped) Absorb(other Skipped) {
	for _, rule := range other.Rules {
		if !s.MayHide(rule) {
			s.Rules = append(slices.Clip(s.Rules), rule)
		}
	}
	s.IsInput = s.IsInput || other.IsInput
	s.IsFailure = s.IsFailure || other.IsFailure
	s.NeedsMoreTime = s.NeedsMoreTime || other.NeedsMoreTime
}

// AppendSkipped appends skipped to list, unless a duplicate in list can absorb it.
func AppendSkipped(list []Skipped, skipped Skipped) []Skipped {
	index := slices.IndexFunc(list, skipped.Duplicates)
	if index < 0 {
		return append(list, skipped)
	}
	list[index].Absorb(skipped)
	return list
}

// String formats the item and the reason as one line.
func (s Skipped) String() string { return s.What + ": " + s.Because }

// WithFix returns a copy of s with fix as the next step.
func (s Skipped) WithFix(fix Fix) Skipped {
	s.Fix = fix
	return s
}

// Duplicates reports whether s and other skip the same item for the same reason.
func (s Skipped) Duplicates(other Skipped) bool {
	return s.File == other.File && s.What == other.What && s.Because == other.Because
}

// IsNode reports whether s leaves a whole node unchecked; see [Skipped.Kind].
func (s Skipped) IsNode() bool { return s.Kind != "" }
