// Package finding has the one type for something that is wrong: with a configuration, a directory, a running cluster, or with what will
// happen next. All packages that find something use it, so that one thing has the same name and the same advice everywhere.
package finding

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// Severity reports how bad a finding is; a greater one is worse.
type Severity int8

const (
	Info Severity = iota // advice
	// Warning works now, or partly, and bites later.
	Warning
	Error // the node will not start or join, or data or clients certainly break
)

var severityNames = [...]string{Info: "info", Warning: "warning", Error: "error"}

func (s Severity) String() string { return severityNames[s] }

// MarshalText returns the name of the severity.
func (s Severity) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText reads the name of a severity.
func (s *Severity) UnmarshalText(text []byte) error {
	for i, name := range severityNames {
		if name == string(text) {
			*s = Severity(i)
			return nil
		}
	}
	return fmt.Errorf("%q is no severity; use error, warning or info", text)
}

// Place is a file or directory, or a place in it.
type Place struct {
	File string `json:"file"`
	// Line and Column are as an editor shows them: they start at 1, and the column counts characters. 0 is no line.
	Line    int    `json:"line,omitempty"`
	Column  int    `json:"column,omitempty"`
	Offset  *int64 `json:"offset,omitempty"` // that of a record; nil when it is about none
	Excerpt string `json:"-"`                // the line itself, with the values of secret keys masked
	Length  int    `json:"-"`                // the number of characters to underline; 0 to derive it from the excerpt
}

// String is the place as an editor or inspect dump understands it.
func (p Place) String() string {
	switch {
	case p.Offset != nil:
		return fmt.Sprintf("offset %d", *p.Offset)
	case p.Line > 0:
		return fmt.Sprintf("%s:%d", p.File, p.Line)
	}
	return p.File
}

// Related is another place a finding rests on, such as the other node's line of a disagreement.
type Related struct {
	Place
	Message string `json:"message"`
}

// Change is a recent change to a cluster, according to its metadata log.
type Change struct {
	Time   string `json:"time"` // in RFC 3339 format
	Offset int64  `json:"offset"`
	Kind   string `json:"kind"` // an event kind of "kraftctl inspect timeline"
	Text   string `json:"text"`
	// Risk describes how the change can stop clients or lose records. It is empty if it cannot.
	Risk string `json:"possibleEffect,omitempty"`
	// Revert is a command that reverts the change. It is empty if there is none, if it would
	// need a secret, or if the change is itself a repair.
	Revert string `json:"revertCommand,omitempty"`
	// Superseded is true if a later change has replaced or reverted this one.
	Superseded bool `json:"superseded,omitempty"`
}

// Edit is a change that fixes a finding automatically.
type Edit struct {
	Kind string `json:"kind"` // "rename-key", "set-value" or "delete-key"
	Key  string `json:"key"`
	Text string `json:"text,omitempty"` // the new key or value; empty for delete-key
}

const (
	RenameKey = "rename-key"
	SetValue  = "set-value"
	DeleteKey = "delete-key"
)

// Finding is one thing that a rule has to say about one place. Its JSON form is a contract: fields are added, never changed.
type Finding struct {
	Rule     string   `json:"rule"` // the slug of the rule; "kraftctl explain" knows it
	Severity Severity `json:"severity"`
	// Message is the headline: one claim of at most 100 characters. It never contains the value of a secret key.
	Message string `json:"message"`
	// Evidence supports the headline, for example with a list of partitions or an underlying
	// error. Each element is printed on its own line.
	Evidence []string `json:"evidence,omitempty"`
	Place
	NodeID  *int32    `json:"nodeId,omitempty"` // the node it is about, where it is about one of several
	Key     string    `json:"key,omitempty"`
	Related []Related `json:"related,omitempty"`
	// Changes are the recent changes to the cluster that concern the finding, newest first.
	Changes []Change `json:"recentChanges,omitempty"`
	// Why says what happens if nothing is done, Fix what to do.
	Why string `json:"why"`
	Fix string `json:"fix"`
	// Edit fixes the finding automatically; nil when a person has to decide.
	Edit    *Edit  `json:"edit,omitempty"`
	Cluster string `json:"cluster,omitempty"` // the name of the cluster the file belongs to; empty when there is only one
}

// String is the finding on a line.
func (f Finding) String() string {
	return fmt.Sprintf("%s: %s: %s [%s]", f.Place, f.Severity, f.MessageWithEvidence(), f.Rule)
}

// MessageWithEvidence returns the headline and its evidence on one line. It is for output
// formats that have a single message field, and for comparing findings.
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
	return f.Rule == other.Rule && f.Place == other.Place && f.MessageWithEvidence() == other.MessageWithEvidence()
}

// Skipped is something that could not be checked.
type Skipped struct {
	File    string `json:"file,omitempty"` // where it stands; empty for what is in no file
	What    string `json:"what"`
	Because string `json:"because"`
	// Kind is set if a whole node is affected. It is "node" or a kind of file, such as "shell script".
	Kind string `json:"kind,omitempty"`
	Fix  string `json:"fix,omitempty"` // the next step, as a sentence
}

// IsNode reports whether a whole node, or a file that configures nodes, was not checked.
func (s Skipped) IsNode() bool { return s.Kind != "" }

// Rule is what all findings of one kind have in common. "kraftctl explain" prints it, and docs/rules has a page for each. Its JSON form is a
// contract: fields are added, never changed.
type Rule struct {
	Slug     string   `json:"rule"`
	Severity Severity `json:"severity"` // the usual one; a finding may be milder or harsher
	// What is the situation, Why what comes of it, Fix what to do: sentences.
	What string `json:"what"`
	Why  string `json:"why"`
	Fix  string `json:"fix"`
}

// At returns a finding of the rule at a place. Where more is known than the rule says, change its Severity, Why or Fix.
func (r *Rule) At(place Place, format string, args ...any) Finding {
	return Finding{Rule: r.Slug, Severity: r.Severity, Place: place, Message: fmt.Sprintf(format, args...), Why: r.Why, Fix: r.Fix}
}

var catalogue []func() []*Rule

// Register adds a rule to the catalogue. Call it for a variable beside the code that finds it, and that is all a new rule takes:
//
//	var diskFull = finding.Register(finding.Rule{Slug: "disk-full", Severity: finding.Error, What: "…", Why: "…", Fix: "…"})
//
// A rule that packages beside each other find belongs into the highest package below both.
func Register(r Rule) *Rule {
	RegisterAll(func() []*Rule { return []*Rule{&r} })
	return &r
}

// RegisterAll adds rules that are read when somebody asks for them.
func RegisterAll(rules func() []*Rule) { catalogue = append(catalogue, rules) }

// Rules lists all rules by name.
func Rules() []*Rule {
	var all []*Rule
	for _, rules := range catalogue {
		all = append(all, rules()...)
	}
	slices.SortFunc(all, func(a, b *Rule) int { return cmp.Compare(a.Slug, b.Slug) })
	return all
}

// Lookup finds a rule by a name that a user, a file or a finding supplies. Code that means a
// particular rule refers to its variable instead.
func Lookup(slug string) (*Rule, bool) {
	all := Rules()
	i, ok := slices.BinarySearchFunc(all, slug, func(r *Rule, slug string) int { return cmp.Compare(r.Slug, slug) })
	if !ok {
		return nil, false
	}
	return all[i], true
}
