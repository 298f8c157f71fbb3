package model

import (
	"strings"
	"sync"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/catalogue"
)

// Scope tells whether a rule examines one node or a whole cluster.
type Scope string

// The scopes.
const (
	// ScopeFile rules examine one node.
	ScopeFile Scope = "file"
	// ScopeCluster rules examine all nodes of one cluster.
	ScopeCluster Scope = "cluster"
)

// Profile selects a set of rules.
type Profile string

// The profiles.
const (
	DefaultProfile Profile = "default"    // the rules that apply to every environment
	Production     Profile = "production" // the default rules plus production best practices
)

// Rule is one check of the linter. Its JSON form is a contract: fields may be added, but
// never changed.
type Rule struct {
	finding.Rule
	Scope   Scope   `json:"scope"`
	Profile Profile `json:"profile"` // Production if only that profile includes the rule
	// Range holds the Kafka versions to which the rule applies.
	release.Range
	// Textual rules check the syntax of a properties file, and skip other formats.
	Textual bool `json:"-"`
	// Bad is an example that violates the rule in the last version of Range, and Good is
	// its correction. Each is a server.properties file or a txtar archive of several
	// files.
	Bad  string `json:"bad,omitempty"`
	Good string `json:"good,omitempty"`
	// ExampleNote explains the mistake in Bad.
	ExampleNote string `json:"-"`

	changesVoters bool // the rule's page has the paragraph "Changes: voters"

	// NeedsNoCaution is [Draft.NeedsNoCaution] for the rule's page and for all of its findings.
	NeedsNoCaution bool `json:"-"`

	// BeforeFormatting means that the rule also runs before a node is formatted.
	BeforeFormatting bool `json:"-"`

	completed sync.Once // see [Rule.Complete]

	// At most one of the check functions is set. A rule without one is reported by package
	// config, manifest or changes.
	CheckNode    func(n *Node, r *Rule)    `json:"-"`
	CheckCluster func(c *Cluster, r *Rule) `json:"-"`
}

// Finding returns a finding of the rule, for use outside the linter. Unlike At, it first
// loads the rule's description, which is otherwise read only when the linter runs.
func (r *Rule) Finding(place finding.Place, format string, args ...any) finding.Finding {
	r.Complete()
	return r.At(place, format, args...)
}

// Complete fills in the defaults and the page of the rule, unless it has already done so.
func (r *Rule) Complete() {
	r.completed.Do(func() {
		if r.Profile == "" {
			r.Profile = DefaultProfile
		}
		if r.Range == (release.Range{}) {
			r.Range = release.Since(release.Oldest())
		}
		r.Scope = ScopeFile
		if r.CheckCluster != nil {
			r.Scope = ScopeCluster
		}
		r.loadPage()
	})
}

// loadPage sets the documentation and the examples from the rule's page.
func (r *Rule) loadPage() {
	data, err := catalogue.Files.ReadFile(r.Slug + ".txtar")
	if err != nil {
		return // TestRulesAreDocumented reports a missing page
	}

	page := txtar.Parse(data)
	r.setDescription(string(page.Comment))
	r.setExamples(page.Files)
}

// setDescription parses the comment of a page, which has one paragraph for each field. Only
// the paragraph for What has no label, and each step of the fix has its own paragraph.
func (r *Rule) setDescription(comment string) {
	for paragraph := range strings.SplitSeq(comment, "\n\n") {
		paragraph = strings.ReplaceAll(strings.TrimSpace(paragraph), "\n", " ")
		if why, found := strings.CutPrefix(paragraph, "Why: "); found {
			r.Why = why
		} else if fix, found := strings.CutPrefix(paragraph, "Fix: "); found {
			r.Fix = strings.TrimSpace(r.Fix + "\n" + fix)
		} else if note, found := strings.CutPrefix(paragraph, "Example: "); found {
			r.ExampleNote = note
		} else if paragraph == "Changes: voters" {
			r.changesVoters = true
		} else {
			r.What = strings.TrimSpace(r.What + " " + paragraph)
		}
	}

	if r.NeedsNoCaution {
		return
	}
	cautions := cautionsFor("", r.Fix)
	if r.changesVoters {
		cautions = append(cautions, VotersCaution)
	}
	r.Fix = strings.Join(append([]string{r.Fix}, cautions...), "\n")
}

// setExamples sets Bad and Good from the files of a page. An example is either one file named
// "bad" or "good", or a directory of that name, whose files are joined into a txtar archive.
func (r *Rule) setExamples(files []txtar.File) {
	for _, f := range files {
		kind, name, isInDirectory := strings.Cut(f.Name, "/")
		example := string(f.Data)
		if isInDirectory {
			example = "-- " + name + " --\n" + example
		}
		if kind == "bad" {
			r.Bad += example
		} else {
			r.Good += example
		}
	}
}
