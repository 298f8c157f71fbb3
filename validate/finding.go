package validate

import (
	"embed"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// File is what became of one source.
type File struct {
	Path         string `json:"file"`                   // the source as shown
	Error        string `json:"error,omitempty"`        // says why it could not be read; the other fields are empty then
	KafkaVersion string `json:"kafkaVersion,omitempty"` // the release it was checked by
	// NodeID and Roles sum the node up as far as the file says.
	NodeID     *int32       `json:"nodeId,omitempty"`
	Roles      []string     `json:"roles,omitempty"`
	Cluster    string       `json:"cluster,omitempty"`    // the name of its cluster; empty when there is only one
	Kafka      *Verdict     `json:"kafka,omitempty"`      // what a node of the release would say
	Unresolved []Unresolved `json:"unresolved,omitempty"` // references to config providers that have no value here
}

// Verdict is what a node would say of its configuration: nothing, or the first error, which is the only one Kafka reports.
type Verdict struct {
	Accepted bool `json:"accepted"`
	// Assumption is set if the rejection is not certain, because the configuration rests on a guess.
	Assumption string `json:"assumption,omitempty"`
	Problem
	Next []Problem `json:"laterErrors,omitempty"` // the errors Kafka would report one after the other as each before is fixed
}

// Problem is an error of Kafka's, and how to fix it.
type Problem struct {
	Error string `json:"error,omitempty"`
	Where
	Hint string `json:"hint,omitempty"`
}

// Unresolved is a reference that has no value here, and why.
type Unresolved struct {
	Reference string `json:"reference"`
	Reason    string `json:"reason"`
	Where
}

// Where is a key and where to look; a key that is missing is looked for near process.roles.
type Where struct {
	Key    string `json:"key,omitempty"`
	Line   int    `json:"line,omitempty"`
	Column int    `json:"column,omitempty"`
}

// ClusterSummary is a cluster that was found among the sources.
type ClusterSummary struct {
	Name  string   `json:"name"`                // a directory or file that distinguishes the cluster from others
	ID    string   `json:"clusterId,omitempty"` // the cluster's ID where meta.properties files or the caller name it
	Files []string `json:"fileNames"`
	Why   string   `json:"why,omitempty"` // says why the files were taken together
}

// Suppressed is a finding that somebody accepted.
type Suppressed struct {
	finding.Finding
	// By is "comment", "settings", "flag" or "baseline", and Reason the reason given.
	By     string `json:"by"`
	Reason string `json:"reason,omitempty"`
}

// Report is all that is to be said of a set of sources. Its JSON form is a contract: fields are added, never changed.
type Report struct {
	// Release is the release the rules of clusters were applied for, and ReleaseFrom where it was found; empty when the caller did.
	Release     release.Release   `json:"kafkaVersion"`
	ReleaseFrom string            `json:"kafkaVersionFrom,omitempty"`
	Profile     Profile           `json:"profile,omitempty"`
	Findings    []finding.Finding `json:"findings"` // in the order of files, then lines
	Files       []File            `json:"files"`    // the sources in the order of their paths
	Clusters    []ClusterSummary  `json:"clusters,omitempty"`
	Suppressed  []Suppressed      `json:"suppressed,omitempty"`
	// NotChecked are nodes, settings and files that could not be checked; the Notes have them, too.
	NotChecked []finding.Skipped `json:"notChecked,omitempty"`
	// Notes say what the linter decided by itself, such as files it took for no node's configuration.
	Notes   []string `json:"notes,omitempty"`
	Upgrade *Upgrade `json:"upgrade,omitempty"` // what a newer release would say; nil when nobody asked

	// FailOnUnchecked makes an unchecked node, or a run without any node, a failure.
	FailOnUnchecked bool `json:"-"`
}

// Upgrade is what changes with a newer release.
type Upgrade struct {
	To       release.Release   `json:"kafkaVersion"`
	Findings []finding.Finding `json:"findings"`           // those the newer release adds
	Defaults []DefaultChange   `json:"defaults,omitempty"` // keys no file sets whose default changes
}

// DefaultChange is a key whose default another release changed.
type DefaultChange struct {
	Key  string `json:"key"`
	From string `json:"before"`
	To   string `json:"after"`
}

// Count returns the number of findings of each severity.
func (r *Report) Count() (errors, warnings, infos int) {
	var n [3]int
	for _, f := range r.Findings {
		n[f.Severity]++
	}
	return n[finding.Error], n[finding.Warning], n[finding.Info]
}

// Unreadable reports whether a source could not be read.
func (r *Report) Unreadable() bool {
	return slices.ContainsFunc(r.Files, func(f File) bool { return f.Error != "" })
}

// Scope is what a rule looks at.
type Scope string

// The scopes.
const (
	// ScopeFile rules look at one node.
	ScopeFile Scope = "file"
	// ScopeCluster rules look at all nodes of one cluster.
	ScopeCluster Scope = "cluster"
)

// Profile is a set of rules that is asked for.
type Profile string

// The profiles.
const (
	DefaultProfile Profile = "default"    // has every rule that holds everywhere
	Production     Profile = "production" // adds the practices of production; nothing is removed
)

// Rule is one thing the linter looks for. Its JSON form is a contract: fields are added, never changed.
type Rule struct {
	finding.Rule
	Scope   Scope   `json:"scope"`
	Profile Profile `json:"profile"` // Production for a rule that only that profile has
	// Range are the releases the rule holds for.
	release.Range
	// Textual rules look at how a file is written, and make no sense of a text that was put together from another format.
	Textual bool `json:"-"`
	// Bad is an example the rule finds something in, at the last of its releases, and Good how to write it: the text of one
	// server.properties file, or a txtar archive of several files of a cluster.
	Bad  string `json:"bad,omitempty"`
	Good string `json:"good,omitempty"`
	// ExampleNote says what is wrong in Bad.
	ExampleNote string `json:"-"`

	file    func(n *node, r *Rule)
	cluster func(c *cluster, r *Rule)
}

// Rules lists every rule in the order of the catalogue. They must not be changed.
func Rules() []*Rule { return allRules() }

// Slugs returns the names of all rules.
func Slugs() []string {
	return text.Each(Rules(), func(r *Rule) string { return r.Slug })
}

// Lookup finds a rule by its slug.
func Lookup(slug string) (*Rule, bool) {
	i := slices.IndexFunc(Rules(), func(r *Rule) bool { return r.Slug == slug })
	if i < 0 {
		return nil, false
	}
	return Rules()[i], true
}

func (r *Rule) holds(rel release.Release, profile Profile) bool {
	return r.Contains(rel) && (r.Profile != Production || profile == Production)
}

// draft is a finding of a node that its rule is still filling in.
type draft struct {
	finding.Finding
	node *node
	// compared are the other nodes that the finding refers to.
	compared []*node
}

// at reports about a key of a node; an absent key is shown at the anchor. A rule may say several things about one key: the first of the worst is shown.
func (r *Rule) at(n *node, key, format string, args ...any) *draft {
	return r.add(n, key, n.place(key), fmt.Sprintf(format, args...))
}

func (r *Rule) atLine(n *node, line int, key, format string, args ...any) *draft {
	return r.add(n, key, n.at(line, 1), fmt.Sprintf(format, args...))
}

// add leaves a finding with the node that it is about.
func (r *Rule) add(n *node, key string, at finding.Place, message string) *draft {
	f := &draft{node: n, Finding: r.At(at, "%s", release.HideSecrets(message))}
	f.Key = key
	if r.cluster != nil {
		f.Cluster = n.cluster
	}
	n.found = append(n.found, f)
	return f
}

func (f *draft) warn() *draft {
	f.Severity = finding.Warning
	return f
}

// asIf sets a severity other than the rule's when a condition holds.
func (f *draft) asIf(holds bool, s finding.Severity) *draft {
	if holds {
		f.Severity = s
	}
	return f
}

func (f *draft) see(other *node, key, format string, args ...any) {
	label := fmt.Sprintf(format, args...)
	if _, written := other.props.Lookup(key); !written {
		// The excerpt then shows an unrelated line of the other node.
		label += " (it does not set " + key + ")"
	}
	f.compared = append(f.compared, other)
	f.also(other.place(key), label)
}

func (f *draft) also(at finding.Place, message string) {
	f.Related = append(f.Related, finding.Related{Place: at, Message: message})
}

// evidence adds a line of detail below the headline.
func (f *draft) evidence(format string, args ...any) *draft {
	f.Evidence = append(f.Evidence, release.HideSecrets(fmt.Sprintf(format, args...)))
	return f
}

// because gives a reason more exact than the rule's.
func (f *draft) because(reason string) *draft {
	f.Why = reason
	return f
}

// advise gives advice more exact than the rule's.
func (f *draft) advise(format string, args ...any) *draft {
	f.Fix = fmt.Sprintf(format, args...)
	return f
}

// edit reports how the finding can be fixed automatically. Nothing can be in a text that came from another format, and no edit shows a secret.
func (f *draft) edit(kind, key, text string) {
	if f.node.src.Container.Lines == nil && (kind != finding.SetValue || !release.LooksSecret(key)) {
		f.Edit = &finding.Edit{Kind: kind, Key: key, Text: text}
	}
}

func failure(slug string) finding.Rule { return finding.Rule{Slug: slug, Severity: finding.Error} }
func warning(slug string) finding.Rule { return finding.Rule{Slug: slug, Severity: finding.Warning} }
func advice(slug string) finding.Rule  { return finding.Rule{Slug: slug, Severity: finding.Info} }

func init() {
	finding.RegisterAll(func() []*finding.Rule {
		var rules []*finding.Rule
		for _, r := range allRules() {
			rules = append(rules, &r.Rule)
		}
		return rules
	})
}

// pages explain the rules: catalogue/SLUG.txtar says what the situation is, why it matters and how to fix it, and has the examples.
//
//go:embed catalogue
var pages embed.FS

var allRules = sync.OnceValue(func() []*Rule {
	for _, r := range catalogue {
		if r.Profile == "" {
			r.Profile = DefaultProfile
		}
		if r.Range == (release.Range{}) {
			r.Range = release.Since(release.Oldest())
		}
		if r.Scope = ScopeFile; r.cluster != nil {
			r.Scope = ScopeCluster
		}
		r.read()
	}
	return catalogue
})

// read takes the documentation and the examples from the rule's page.
func (r *Rule) read() {
	text, err := pages.ReadFile("catalogue/" + r.Slug + ".txtar")
	if err != nil {
		return // a test wants them all
	}
	page := txtar.Parse(text)
	for paragraph := range strings.SplitSeq(string(page.Comment), "\n\n") {
		paragraph = strings.ReplaceAll(strings.TrimSpace(paragraph), "\n", " ")
		if why, found := strings.CutPrefix(paragraph, "Why: "); found {
			r.Why = why
		} else if fix, found := strings.CutPrefix(paragraph, "Fix: "); found {
			r.Fix = fix
		} else if note, found := strings.CutPrefix(paragraph, "Example: "); found {
			r.ExampleNote = note
		} else {
			r.What = paragraph
		}
	}
	for _, f := range page.Files {
		kind, name, several := strings.Cut(f.Name, "/")
		example := string(f.Data)
		if several {
			example = "-- " + name + " --\n" + example
		}
		if kind == "bad" {
			r.Bad += example
		} else {
			r.Good += example
		}
	}
}
