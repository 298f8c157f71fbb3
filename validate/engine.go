package validate

import (
	"cmp"
	"fmt"
	"runtime"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Check reads sources together. The sources may come in any order; each Path must be there once.
func Check(sources []Source, opts Options) *Report {
	run := newRun(sources, opts)
	report := run.report()
	if opts.UpgradeTo != nil {
		report.Upgrade = run.upgrade(report, *opts.UpgradeTo)
	}
	return report
}

type run struct {
	opts     Options
	sources  []Source
	nodes    []*node
	clusters []*cluster
	found    []*draft
}

func newRun(sources []Source, opts Options) *run {
	r := &run{opts: opts, sources: slices.Clone(sources)}
	slices.SortStableFunc(r.sources, func(a, b Source) int { return cmp.Compare(a.Path, b.Path) })
	nodes := make([]*node, len(r.sources))
	each(len(r.sources), func(i int) {
		if r.sources[i].Err == nil {
			nodes[i] = newNode(&r.sources[i], opts, i)
		}
	})
	r.nodes = only(nodes, func(n *node) bool { return n != nil })
	for _, m := range r.opts.Metas {
		byPath := func(n *node, path string) int { return cmp.Compare(n.src.Path, path) }
		if i, found := slices.BinarySearchFunc(r.nodes, m.Owner, byPath); found {
			file := readMeta(m)
			file.owner = r.nodes[i]
			file.owner.metas = append(file.owner.metas, file)
		}
	}
	r.clusters = clustersOf(r.nodes, opts)
	return r
}

func each(n int, work func(i int)) {
	var group errgroup.Group
	group.SetLimit(runtime.GOMAXPROCS(0))
	for i := range n {
		group.Go(func() error { work(i); return nil })
	}
	_ = group.Wait() // there are no errors
}

func (r *run) report() *Report {
	r.fileRules()
	r.clusterRules()
	r.refusals()
	report := &Report{Release: r.opts.Release, Profile: r.opts.Profile}
	everywhere := references(r.nodes)
	for _, f := range r.settled() {
		own := references([]*node{f.node}) // two nodes may have one value from different places
		shown := func(text string) string { return everywhere(own(text)) }
		f.Message, f.Fix = shown(f.Message), f.node.src.said(shown(f.Fix), f.Key)
		for i := range f.Related {
			f.Related[i].Message = shown(f.Related[i].Message)
		}
		report.Findings = append(report.Findings, f.Finding)
	}
	for _, f := range r.opts.Found {
		if !slices.ContainsFunc(report.Findings, func(own finding.Finding) bool { return accepted(&own) == accepted(&f) }) {
			report.Findings = append(report.Findings, f)
		}
	}
	r.describe(report)
	r.suppress(report)
	r.excerpts(report)
	return report
}

func (r *run) fileRules() {
	perNode := make([][]*draft, len(r.nodes))
	each(len(r.nodes), func(i int) {
		n := r.nodes[i]
		perNode[i] = faults(n)
		if n.hopeless() {
			return
		}
		unreadable := n.verdict.Refusal != nil && n.verdict.Refusal.Code == config.BadEscape
		for _, rule := range Rules() {
			// Of a file that cannot be loaded only the text is checked: a key that seems absent may be the broken one.
			if rule.file == nil || !rule.holds(n.Release, r.opts.Profile) || rule.Textual && n.src.Container.Lines != nil || unreadable && !rule.Textual {
				continue
			}
			rep := &reporter{rule: rule, profile: r.opts.Profile}
			rule.file(n, rep)
			perNode[i] = append(perNode[i], rep.findings...)
		}
	})
	r.found = slices.Concat(perNode...)
}

// refusals adds what Kafka refuses files for and no rule has said better.
func (r *run) refusals() {
	of := make(map[*node][]*draft, len(r.nodes))
	for _, f := range r.found {
		of[f.node] = append(of[f.node], f)
	}
	for _, n := range r.nodes {
		if !n.hopeless() {
			r.found = append(r.found, refusals(n, of[n])...)
		}
	}
}

func (r *run) clusterRules() {
	for _, c := range r.clusters {
		for _, rule := range Rules() {
			if rule.cluster == nil || !rule.holds(c.release, r.opts.Profile) {
				continue
			}
			rep := &reporter{rule: rule, profile: r.opts.Profile}
			rule.cluster(c, rep)
			if len(r.clusters) > 1 {
				for _, f := range rep.findings {
					f.Cluster = c.name
				}
			}
			r.found = append(r.found, rep.findings...)
		}
	}
}

// settled returns the findings in the order of files and lines. Of several of one rule about one key of one file, the worst
// stays: one cause, one finding.
func (r *run) settled() []*draft {
	type subject struct {
		Accepted
		line int // distinguishes the nodes of a file that has several; 0 in a file of one
	}
	subjectOf := func(f *draft) subject {
		if f.node.src.Container.Lines != nil {
			return subject{accepted(&f.Finding), f.Line}
		}
		return subject{accepted(&f.Finding), 0}
	}
	worst := map[subject]*draft{}
	for _, f := range r.found {
		if other := worst[subjectOf(f)]; other == nil || f.Severity > other.Severity {
			worst[subjectOf(f)] = f
		}
	}
	kept := slices.DeleteFunc(r.found, func(f *draft) bool { return worst[subjectOf(f)] != f })
	slices.SortStableFunc(kept, func(a, b *draft) int {
		return cmp.Or(cmp.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line), cmp.Compare(b.Severity, a.Severity))
	})
	return kept
}

func (r *run) describe(report *Report) {
	report.Files = make([]File, len(r.sources))
	for i, src := range r.sources {
		if src.Err != nil {
			report.Files[i] = File{Path: src.Path, Error: src.Err.Error()}
		}
	}
	for _, n := range r.nodes {
		report.Files[n.index] = n.file()
	}
	for _, c := range r.clusters {
		summary := ClusterSummary{Name: c.name, ID: c.knownID(), Why: c.why}
		for _, n := range c.nodes {
			summary.Files = append(summary.Files, n.src.Path)
			if len(r.clusters) > 1 {
				report.Files[n.index].Cluster = c.name
			}
		}
		report.Clusters = append(report.Clusters, summary)
	}
}

func (r *run) upgrade(now *Report, to release.Release) *Upgrade {
	opts := r.opts
	opts.Release, opts.UpgradeTo = to, nil
	sources := slices.Clone(r.sources)
	for i := range sources {
		sources[i].Release = nil
	}
	then := newRun(sources, opts).report()
	known := map[Accepted]finding.Severity{}
	for _, f := range now.Findings {
		known[accepted(&f)] = f.Severity
	}
	up := &Upgrade{To: to, Findings: []finding.Finding{}}
	for _, f := range then.Findings {
		if before, ok := known[accepted(&f)]; !ok || f.Severity > before {
			up.Findings = append(up.Findings, f)
		}
	}
	up.Defaults = changedDefaults(r.nodes, r.opts.Release, to)
	return up
}

// changedDefaults lists the documented keys whose default differs and that some node does not set.
func changedDefaults(nodes []*node, from, to release.Release) []DefaultChange {
	var changes []DefaultChange
	for _, before := range release.ConfigKeys(from) {
		after, known := release.LookupConfigKey(to, before.Name)
		if !known || before.Internal || after.Internal || before.Default == after.Default || after.Kind != release.DefaultValue {
			continue
		}
		if slices.ContainsFunc(nodes, func(n *node) bool { return !n.IsSet(before.Name) }) {
			changes = append(changes, DefaultChange{before.Name, before.Default, after.Default})
		}
	}
	return changes
}

// kind is a kind of file that is skipped, what can be done about it, and how many are named.
type kind struct {
	noun, advice string
	most         int
}

var (
	unreadable    = kind{"unreadable file", "", 10}
	brokenYAML    = kind{"broken YAML file", "", 10}
	templates     = kind{"template", " (render it first, as with: helm template CHART | kraftctl validate -)", 3}
	otherPrograms = kind{"properties file", " (no Kafka node is configured there)", 3}
)

// skipped are the files of directories that were not checked. There may be hundreds, so each kind makes one note.
type skipped map[kind][]finding.Skipped

// add takes a file that was skipped; because is empty when its kind says it all.
func (s skipped) add(k kind, file string, because error) {
	one := finding.Skipped{File: file, What: file}
	if because != nil {
		one.Because = because.Error()
	}
	s[k] = append(s[k], one)
}

func (s skipped) notes() []string {
	var notes []string
	for _, k := range []kind{unreadable, brokenYAML, templates, otherPrograms} {
		files := text.Each(s[k], func(one finding.Skipped) string { return strings.TrimSuffix(one.File+": "+one.Because, ": ") })
		if len(files) == 0 {
			continue
		}
		note := "skipped " + text.Count(len(files), k.noun) + k.advice + ": "
		if len(files) > k.most {
			files = append(files[:k.most:k.most], fmt.Sprintf("%d more", len(files)-k.most))
		}
		notes = append(notes, note+text.And(files))
	}
	return notes
}

func (r *run) excerpts(report *Report) {
	texts, masked := r.texts(), map[string][]string{}
	fill := func(p *finding.Place) {
		text, known := texts[p.File]
		if known && masked[p.File] == nil {
			masked[p.File] = maskedLines(text)
		}
		if lines := masked[p.File]; p.Line >= 1 && p.Line <= len(lines) {
			p.Excerpt = lines[p.Line-1]
		}
	}
	for i := range report.Findings {
		f := &report.Findings[i]
		fill(&f.Place)
		for j := range f.Related {
			fill(&f.Related[j].Place)
		}
	}
}

// maskedLines returns all lines of a properties file with the values of secret keys masked, on the first line of an entry as well as on
// those it goes on in.
func maskedLines(text []byte) []string {
	var shown []string
	for _, l := range java.Lines(text) {
		head := l.Text[:len(l.Text)-len(l.Value())]
		switch {
		case l.Comment || !release.Sensitive(l.Key):
			shown = append(shown, release.HideSecrets(strings.ToValidUTF8(string(l.Text), "\uFFFD")))
		case l.Continued:
			shown = append(shown, release.Redacted)
		case len(head) == len(l.Text):
			shown = append(shown, string(l.Text))
		default:
			shown = append(shown, strings.ToValidUTF8(string(head), "\uFFFD")+release.Redacted)
		}
	}
	return shown
}
