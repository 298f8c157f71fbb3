// Package validate is the linter of a KRaft cluster: it checks server.properties files one by one as Kafka would, and
// together as an experienced operator would.
//
//	Source (a file, or what stands for one)  →  node (lenient view)  →  clusters  →  Rules()  →  Findings in a Report
//
// A Rule is data and a function. A rule of scope file looks at one node, a rule of scope cluster at all nodes of one
// cluster; each finding carries file, line, column and, for a disagreement, the other node's place too.
// Rules must work on files Kafka refuses, because the other nodes are checked beside them, so they look at a view that
// reads what can be read. A value that holds an unresolved reference or template is unknown to that view, neither set nor
// default, so that no rule guesses what it will be.
//
// The package prints nothing and reads no file of its own: Find takes a file system, Check takes Sources.
package validate

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	textual "github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/manifest"
	"github.com/kraftctl/kraftctl/validate/render"
)

// Source is the configuration of one node, wherever it came from.
type Source struct {
	Path string // names the source in findings
	// Text is the properties text a node would read. For another format, such as the environment of a container, it is put
	// together from that, one property to a line.
	Text []byte
	// Authority limits what the references in a properties file can be resolved to.
	Authority fsx.Authority
	// Container is what else a manifest says of the node. When Text is a properties file it has no Lines; rules marked Textual are for
	// such a file only.
	Container  manifest.Node
	Release    *release.Release // the release of this node where the source names it, as an image tag does; nil for that of the Options
	Deployment *Deployment      // what the node is started by; nil for a properties file, which says nothing of it
	Err        error            // says why the source could not be read; everything else but Path is empty then
	// Rendered is the chart or overlay that the node comes from, or nil.
	Rendered *render.Output

	releaseAssumed bool // Release is a guess
}

// said returns a piece of advice in the words of the source: with the variable that stands for a key.
func (s *Source) said(advice, key string) string {
	prefix := s.Container.Prefix
	if prefix == "" || !strings.Contains(key, ".") {
		return advice
	}
	return strings.ReplaceAll(advice, key, prefix+strings.ToUpper(strings.NewReplacer(".", "_", "_", "__", "-", "___").Replace(key)))
}

// Deployment is a Compose file or a manifest, whose nodes are started together. Sources of one have the same pointer.
type Deployment struct {
	File      string // its path
	LeftOut   bool   // it has nodes that could not be checked, so that one that seems to be missing may be among them
	Isolated  bool   // it is a CI job or a script, whose nodes never join those of another deployment
	Scattered bool   // parts of it stand in other files, so that there may be more elsewhere
}

// Meta is one meta.properties file.
type Meta struct {
	Path  string
	Text  []byte
	Owner string         // the Path of the Source whose log directory it is in; empty when nobody knows
	Given *finding.Place // where a container is given the cluster ID that Text was made of; nil when Text is the file itself
}

// Options say how sources are checked.
type Options struct {
	Release release.Release // that of nodes whose Source names none
	Patch   release.Patch   // the patch release of Release; the zero value is the newest
	Profile Profile
	// ReleaseAssumed means that Release is a guess, so an error that another version does not have is a warning.
	ReleaseAssumed bool
	// Reading says how the source with a path is read: what config providers may read, and what is set over it. Its File and Release are
	// not looked at. With nil, providers find nothing.
	Reading func(path string) config.Options
	// ClusterID is the ID every meta.properties should have, and says that all sources are of one cluster; empty when unknown.
	ClusterID  string
	OneCluster bool // all sources are of one cluster, whatever they look like
	// Partial says that the sources are not a whole cluster, so that a node that is not among them is no finding.
	Partial bool
	Metas   []Meta // the meta.properties files beside the sources
	// Forecast predicts the start of one cluster; partial means that it may have more nodes. It may be nil. Its findings
	// are accepted and shown like those of rules.
	Forecast func(sources []*Source, r release.Release, partial bool) ([]finding.Finding, []finding.Skipped)
	Settings *Settings // severities and ignores; nil for none
	Ignored  []string  // the rules whose findings the caller accepts
	// UpgradeTo asks what a newer release would add; nil for nothing.
	UpgradeTo *release.Release
}

// Settings are what a project decided about rules, as .kraftctl.yaml has it:
//
//	kafka-version: "3.9"
//	profile: production
//	severities:
//	  rack-unbalanced: warning
//	  foreign-key: off
//	ignore:
//	  - rule: log-dir-in-tmp
//	    path: dev/*
//	    reason: thrown away every night
type Settings struct {
	KafkaVersion string `yaml:"kafka-version"` // the release as written; empty when it is not given
	Profile      string
	Severities   map[string]string // replace those of findings, by slug; a rule that is off is in Ignores, too
	Ignores      []Ignore          `yaml:"ignore"`

	FailOnUnchecked bool `yaml:"fail-on-unchecked"` // the default of --fail-on-unchecked
}

// Ignore accepts the findings of a rule.
type Ignore struct {
	Rule   string // a slug, or * for all
	Path   string // a pattern as of path.Match for the file, or its end; empty for all files
	Reason string
}

// SettingsName is the file a project's settings are in.
const SettingsName = ".kraftctl.yaml"

// ParseSettings reads a settings file. What it does not understand is an error: a setting with a slip in it would be
// ignored silently.
func ParseSettings(text []byte) (*Settings, error) {
	var s Settings
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	decoder.KnownFields(true)
	if err := decoder.Decode(&s); err != nil && !errors.Is(err, io.EOF) {
		const hint = "write the file as YAML with the keys kafka-version, profile, fail-on-unchecked, " +
			"severities and ignore"
		return nil, fault.New(fault.Usage, hint, "%s", settingsProblem(err))
	}
	for slug, text := range s.Severities {
		if err := CheckSlug(slug); err != nil {
			return nil, err
		}
		if text == "off" {
			s.Ignores = slices.Insert(s.Ignores, 0, Ignore{Rule: slug, Reason: "off"})
		} else if err := new(finding.Severity).UnmarshalText([]byte(text)); err != nil {
			return nil, fmt.Errorf("invalid severity for rule %s: %w, or off", slug, err)
		}
	}
	for _, i := range s.Ignores {
		if err := CheckSlug(i.Rule); err != nil && i.Rule != "*" && i.Rule != NotCheckedRule {
			return nil, err
		}
	}
	return &s, nil
}

var unknownField = textual.LazyRegexp(`field (\S+) not found in type \S+`)

// settingsProblem words a YAML decoding error on one line, without Go's type names for unknown keys.
func settingsProblem(err error) string {
	problem := strings.TrimPrefix(err.Error(), "yaml: unmarshal errors:\n  ")
	problem = strings.ReplaceAll(problem, "\n  ", "; ")
	return unknownField().ReplaceAllString(problem, `unknown key "$1"`)
}

// CheckSlug returns an error unless a rule has the name.
func CheckSlug(slug string) error {
	if _, known := Lookup(slug); known {
		return nil
	}
	if names := textual.Closest(slug, Slugs()); len(names) > 0 {
		return fmt.Errorf("unknown rule %q; did you mean %s?", slug, textual.Or(names))
	}
	return fmt.Errorf("unknown rule %q; run 'kraftctl validate --list-rules' to list the rules", slug)
}

// references puts the reference in the place of each value that was read elsewhere: whoever writes a configuration could
// otherwise read the machine that runs this. Parts of a list are hidden as the whole is.
func references(nodes []*node) func(text string) string {
	const least = 3 // shorter ones say nothing, and are in every other word
	hidden := map[string]string{}
	for _, n := range nodes {
		for _, resolved := range []map[string]string{n.src.Container.Resolved, n.verdict.Resolved} {
			for value, reference := range resolved {
				for _, part := range append(strings.FieldsFunc(value, func(c rune) bool { return strings.ContainsRune(", \n\t;@=", c) }), value) {
					if len(part) >= least {
						hidden[part] = reference
					}
				}
			}
		}
	}
	if len(hidden) == 0 {
		return func(text string) string { return text }
	}
	values := slices.SortedFunc(maps.Keys(hidden), func(a, b string) int { return cmp.Or(len(b)-len(a), strings.Compare(a, b)) })
	var pairs []string
	for _, value := range values {
		pairs = append(pairs, value, hidden[value])
	}
	return strings.NewReplacer(pairs...).Replace
}
