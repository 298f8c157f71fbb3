package validate

import (
	"cmp"
	"runtime"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/metaprops"
)

// Check applies the rules to sources and returns the report. The order of the sources does
// not matter, but their paths must be unique.
func Check(sources []Source, opts Options) *Report {
	texts := textsOf(sources, opts.Metas)
	comments := commentsIn(texts, sources)

	nodes, clusters := applyRules(sources, comments, opts)
	softenVersionDependent(nodes, clusters, opts)
	for _, c := range clusters {
		c.mergeConsequences(comments, opts)
	}
	if opts.UpgradeFrom != nil {
		reportChangedDefaults(nodes, *opts.UpgradeFrom, opts.Release)
	}

	report := &Report{
		Release: opts.Release,
		Profile: opts.Profile,
		Partial: opts.Partial,
		Files:   describeFiles(nodes, sources),
	}
	for _, c := range clusters {
		report.Clusters = append(report.Clusters, c.summary())
	}
	if opts.Base != nil {
		report.addChanges(nodes, opts)
	} else {
		report.Findings = collectFindings(nodes)
	}

	if base := opts.Base; base != nil {
		comments[base.newSettings.name] = ignoresIn(base.newSettings.text, yamlSyntax) // for a downgrade
	}
	report.suppress(comments, opts)
	report.addExcerpts(texts)
	return report
}

// applyRules reads the nodes, divides them into clusters, and records the findings in the nodes.
// comments holds the ignore comments of each file.
func applyRules(sources []Source, comments map[string][]Ignore, opts Options) ([]*node, []*cluster) {
	nodes := readNodes(sources, opts)
	for _, n := range nodes {
		n.isIgnored = ignoresEveryRule(n.file(), comments[n.file()], opts.Settings)
	}
	runParallel(len(nodes), func(i int) { nodes[i].check(opts.Profile) })

	clusters := clustersOf(nodes, opts)
	for _, c := range clusters {
		c.survey(opts)
		if len(clusters) > 1 {
			c.labelNodes()
		}
		c.check()
	}
	return nodes, clusters
}

// readNodes parses the readable sources, and returns their nodes sorted by path.
func readNodes(sources []Source, opts Options) []*node {
	readable := sliceutil.Filter(sources, func(s Source) bool { return s.Err == nil })
	nodes := make([]*node, len(readable))
	runParallel(len(readable), func(i int) { nodes[i] = newNode(&readable[i], opts) })
	slices.SortFunc(nodes, byPath)

	attachMetas(nodes, opts.Metas)
	return nodes
}

// attachMetas adds each meta.properties file to its owner among nodes, which must be sorted
// by path. It skips the files that have no owner or are invalid.
func attachMetas(nodes []*node, metas []Meta) {
	comparePath := func(n *node, path string) int { return cmp.Compare(n.src.Path, path) }
	for _, meta := range metas {
		i, hasOwner := slices.BinarySearchFunc(nodes, meta.Owner, comparePath)
		if !hasOwner {
			continue
		}

		properties, err := metaprops.Parse(meta.Text)
		if err != nil {
			continue
		}
		owner := nodes[i]
		owner.metas = append(owner.metas, &metaFile{Meta: meta, Properties: properties, owner: owner})
	}
}

func byPath(a, b *node) int { return cmp.Compare(a.src.Path, b.src.Path) }

// runParallel calls work for each index below count, on all CPUs, and waits for the calls.
func runParallel(count int, work func(i int)) {
	var group errgroup.Group
	group.SetLimit(runtime.GOMAXPROCS(0))
	for i := range count {
		group.Go(func() error {
			work(i)
			return nil
		})
	}

	_ = group.Wait() // work cannot fail
}

// check records the faults that the manifest reader found, and applies the rules of [ScopeFile].
func (n *node) check(profile Profile) {
	for _, fault := range n.src.Container.Faults {
		n.addFault(fault)
	}

	if n.src.Container.ExitsBeforeKafka {
		return
	}
	if n.src.Container.IsFragment {
		n.checkFragment()
		return
	}

	for _, rule := range Rules() {
		if rule.file == nil || !rule.appliesTo(n.Release, profile) {
			continue
		}
		if n.canBeCheckedBy(rule) {
			rule.file(n, rule)
		}
	}

	// The lines that an image appends to a mounted file are meant to override it.
	if file := n.src.Container.HostFile; file != "" {
		n.findings = slices.DeleteFunc(n.findings, func(f *draft) bool { return f.rule.Textual && f.File != file })
	}

	// No cluster completes this node. The report still counts its suppressed findings.
	if n.isIgnored {
		n.peers = []*node{n}
		n.reportRefusals()
	}
}

// addFault records a fault that the manifest reader found. The fault can raise the severity
// of its rule, and replace the rule's explanation and advice.
func (n *node) addFault(fault finding.Finding) {
	rule, _ := Lookup(fault.Rule) // the catalogue has every rule of package manifest
	f := rule.add(n, fault.Key, fault.Place, fault.Message)
	f.Severity = max(fault.Severity, f.Severity)
	f.Evidence = append(f.Evidence, fault.Evidence...)
	if fault.Why != "" {
		f.Why = fault.Why
	}
	f.Fix = fault.Fix.Or(f.Fix)
}

// canBeCheckedBy reports whether the node's source is suitable for a rule of [ScopeFile].
func (n *node) canBeCheckedBy(rule *Rule) bool {
	if rule.Textual {
		return n.src.hasPropertiesFile() // the user did not write the generated syntax
	}

	// If Java cannot load the file, only its syntax is checked, because a key that seems
	// to be missing may be the malformed one.
	isMalformed := n.verdict.Refusal != nil && n.verdict.Refusal.Code == config.BadEscape
	return !isMalformed
}

// labelNodes stores the cluster's name in its nodes, so that their findings and report
// entries show which cluster they belong to.
func (c *cluster) labelNodes() {
	for _, n := range c.nodes {
		n.cluster = c.name
	}
}

// summary returns the entry for the cluster in a report.
func (c *cluster) summary() ClusterSummary {
	paths := sliceutil.Map(c.nodes, func(n *node) string { return n.src.Path })
	return ClusterSummary{Name: c.name, ID: c.knownID(), Files: paths, Why: c.why}
}

// check applies the rules of [ScopeCluster], and then reports those of Kafka's own errors
// that no rule has explained.
func (c *cluster) check() {
	for _, n := range c.nodes {
		n.peers = c.nodes
	}
	c.mismatches = c.followAddresses(c.topology().compare())

	for _, rule := range Rules() {
		if rule.cluster != nil && rule.appliesTo(c.release, c.profile) {
			rule.cluster(c, rule)
		}
	}

	for _, n := range c.nodes {
		n.reportRefusals()
	}
}

// collectFindings returns the final findings of nodes, sorted by file and line. Of several
// findings with the same rule, file and key, only the most severe is kept, so that one
// cause yields one finding.
func collectFindings(nodes []*node) []finding.Finding {
	var drafts []*draft
	for _, n := range nodes {
		drafts = append(drafts, n.findings...)
	}

	var findings []finding.Finding
	maskAll := newValueMasker(nodes)
	for _, duplicates := range sliceutil.GroupBy(drafts, (*draft).subject) {
		worst := slices.MaxFunc(duplicates, func(a, b *draft) int { return cmp.Compare(a.Severity, b.Severity) })
		f := worst.finish(maskAll)
		f.NodeNames = nodeNames(duplicates)
		f.Workload = workloadOf(duplicates)
		findings = append(findings, f)
	}

	slices.SortStableFunc(findings, func(a, b finding.Finding) int {
		return cmp.Or(cmp.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line), cmp.Compare(b.Severity, a.Severity))
	})
	return findings
}

// nodeNames returns the sorted names that the nodes of drafts have in their manifests. Several
// nodes share a line if they are replicas, or if they use the same YAML anchor or env_file.
func nodeNames(drafts []*draft) []string {
	var names []string
	for _, d := range drafts {
		if !d.node.isPropertiesFile() {
			names = append(names, afterLast(d.node.src.Path, '#'))
		}
	}
	return sortedSet(names)
}
