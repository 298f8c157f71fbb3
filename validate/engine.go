package validate

import (
	"cmp"
	"runtime"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// Check reads sources together. The sources may come in any order; each Path must be there once.
func Check(sources []Source, opts Options) *Report {
	nodes, clusters, summaries := applyRules(sources, opts)
	softenVersionDependent(nodes, clusters, opts)

	report := &Report{Release: opts.Release, Profile: opts.Profile, Files: []File{}, Clusters: summaries}
	for _, n := range nodes {
		report.Files = append(report.Files, n.file())
	}
	for _, src := range sources {
		if src.Err != nil {
			report.Files = append(report.Files, File{Path: src.Path, Error: src.Err.Error()})
		}
	}
	slices.SortFunc(report.Files, func(a, b File) int { return cmp.Compare(a.Path, b.Path) })
	report.Findings = findingsOf(nodes)
	if opts.Forecast != nil {
		for _, c := range clusters {
			report.forecast(c, opts)
		}
	}
	report.locateRendered(sources)
	texts := textsOf(sources, opts.Metas)
	report.suppress(commentsIn(texts, sources), opts)
	report.excerpts(texts)
	if opts.UpgradeTo != nil {
		report.Upgrade = &Upgrade{*opts.UpgradeTo, report.upgraded(sources, opts), changedDefaults(nodes, opts.Release, *opts.UpgradeTo)}
	}
	return report
}

// applyRules reads the nodes, divides them into clusters, and records the findings in the nodes.
func applyRules(sources []Source, opts Options) ([]*node, []*cluster, []ClusterSummary) {
	nodes := readNodes(sources, opts)
	each(len(nodes), func(i int) { nodes[i].check(opts.Profile) })

	var summaries []ClusterSummary
	clusters := clustersOf(nodes, opts)
	for _, c := range clusters {
		c.survey(opts)
		summaries = append(summaries, c.check(len(clusters) > 1))
	}
	return nodes, clusters, summaries
}

// forecast adds what happens when the nodes of a cluster start, unless a rule has said it.
func (r *Report) forecast(c *cluster, opts Options) {
	var sources []*Source
	for _, n := range c.nodes {
		sources = append(sources, n.src)
	}
	findings, skipped := opts.Forecast(sources, c.release, c.partial)
	for _, f := range findings {
		if !slices.ContainsFunc(r.Findings, func(own finding.Finding) bool { return accepted(&own) == accepted(&f) }) {
			f.Cluster = c.nodes[0].cluster
			softenAssumed(&f, c.nodes)
			r.Findings = append(r.Findings, f)
		}
	}
	for _, s := range skipped {
		s.File = cmp.Or(s.File, sources[0].Path)
		r.NotChecked, r.Notes = append(r.NotChecked, s), append(r.Notes, "not checked: "+s.What+" ("+s.Because+")")
	}
}

// readNodes returns the nodes of the sources that could be read, in the order of their paths.
func readNodes(sources []Source, opts Options) []*node {
	sources = only(sources, func(s Source) bool { return s.Err == nil })
	nodes := make([]*node, len(sources))
	each(len(sources), func(i int) { nodes[i] = newNode(&sources[i], opts) })
	slices.SortFunc(nodes, byPath)
	for _, m := range opts.Metas {
		i, found := slices.BinarySearchFunc(nodes, m.Owner, func(n *node, path string) int { return cmp.Compare(n.src.Path, path) })
		if properties, err := metaprops.Parse(m.Text); found && err == nil {
			nodes[i].metas = append(nodes[i].metas, &metaFile{m, properties, nodes[i]})
		}
	}
	return nodes
}

func byPath(a, b *node) int { return cmp.Compare(a.src.Path, b.src.Path) }

func each(n int, work func(i int)) {
	var group errgroup.Group
	group.SetLimit(runtime.GOMAXPROCS(0))
	for i := range n {
		group.Go(func() error { work(i); return nil })
	}
	_ = group.Wait() // there are no errors
}

// check applies the rules of scope file, behind what the reader of a manifest has found.
func (n *node) check(profile Profile) {
	for _, fault := range n.src.Container.Faults {
		rule, _ := Lookup(fault.Rule)
		f := rule.add(n, fault.Key, fault.Place, fault.Message)
		f.Severity = max(fault.Severity, f.Severity)
		f.Evidence = append(f.Evidence, fault.Evidence...)
		f.Why = cmp.Or(fault.Why, f.Why)
		f.Fix = cmp.Or(fault.Fix, f.Fix)
	}
	if n.src.Container.Hopeless {
		return
	}
	unreadable := n.verdict.Refusal != nil && n.verdict.Refusal.Code == config.BadEscape
	for _, rule := range Rules() {
		// Of a file that cannot be loaded only the text is checked: a key that seems absent may be the broken one.
		if rule.file == nil || rule.Textual && n.src.Container.Lines != nil || unreadable && !rule.Textual {
			continue
		}
		if rule.holds(n.Release, profile) {
			rule.file(n, rule)
		}
	}
}

// check applies the rules of scope cluster, and then adds the refusals that no rule has said better. Of several clusters, findings name theirs.
func (c *cluster) check(several bool) ClusterSummary {
	summary := ClusterSummary{Name: c.name, ID: c.knownID(), Why: c.why}
	for _, n := range c.nodes {
		summary.Files = append(summary.Files, n.src.Path)
		n.peers = c.nodes
		if several {
			n.cluster = c.name
		}
	}
	for _, rule := range Rules() {
		if rule.cluster != nil && rule.holds(c.release, c.profile) {
			rule.cluster(c, rule)
		}
	}
	for _, n := range c.nodes {
		n.refusals()
	}
	return summary
}

// findingsOf returns the findings of nodes as they are shown, in the order of files and lines. Of several of one rule about one key of one file,
// the worst stays: one cause, one finding.
func findingsOf(nodes []*node) []finding.Finding {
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
	var drafts []*draft
	for _, n := range nodes {
		drafts = append(drafts, n.found...)
	}
	var all []finding.Finding
	everywhere := references(nodes)
	for _, same := range groupBy(drafts, subjectOf) {
		f := slices.MaxFunc(same, func(a, b *draft) int { return cmp.Compare(a.Severity, b.Severity) })
		softenAssumed(&f.Finding, f.involvedNodes())
		own := references([]*node{f.node}) // two nodes may have one value from different places
		shown := func(text string) string { return everywhere(own(text)) }
		f.Message, f.Fix = shown(f.Message), f.node.src.said(shown(f.Fix), f.Key)
		f.Evidence = text.Each(f.Evidence, shown)
		for i := range f.Related {
			f.Related[i].Message = shown(f.Related[i].Message)
		}
		all = append(all, f.Finding)
	}
	slices.SortStableFunc(all, func(a, b finding.Finding) int {
		return cmp.Or(cmp.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line), cmp.Compare(b.Severity, a.Severity))
	})
	return all
}

// upgraded returns the findings that the release to upgrade to adds, or makes worse.
func (r *Report) upgraded(sources []Source, opts Options) []finding.Finding {
	opts.Release, opts.UpgradeTo = *opts.UpgradeTo, nil
	opts.Patch = release.Patch{}
	opts.ReleaseAssumed = false
	sources = slices.Clone(sources)
	for i := range sources {
		sources[i].Release = nil
	}
	known := map[Accepted]finding.Severity{}
	for _, f := range r.Findings {
		known[accepted(&f)] = f.Severity
	}
	return slices.DeleteFunc(Check(sources, opts).Findings, func(f finding.Finding) bool {
		before, ok := known[accepted(&f)]
		return ok && f.Severity <= before
	})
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

func (r *Report) excerpts(texts map[string][]byte) {
	masked := map[string][]string{}
	fill := func(p *finding.Place) {
		text, known := texts[p.File]
		if known && masked[p.File] == nil {
			masked[p.File] = maskedLines(text)
		}
		if lines := masked[p.File]; p.Line >= 1 && p.Line <= len(lines) {
			p.Excerpt = lines[p.Line-1]
		}
	}
	for i := range r.Findings {
		f := &r.Findings[i]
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
	lines := java.Lines(text)
	fragments := config.SecretFragments(text)
	for i, l := range lines {
		head := l.Text[:len(l.Text)-len(l.Value())]
		switch {
		case fragments[i+1]:
			shown = append(shown, release.Redacted)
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
