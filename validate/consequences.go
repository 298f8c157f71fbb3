package validate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// One wrong value can violate several rules, in several files. This file reduces those findings
// to one, at that value. No rule declares what it depends on. Instead, each [deviation] is replaced
// with the value of the peers, and the rules are applied again. If no finding appears, those that
// disappear are the consequences of the deviation.

// maxTrialNodes limits the total number of nodes that are checked again for one cluster, so that
// the time remains linear. Findings beyond the limit are reported without being merged.
const maxTrialNodes = 3000

// A cause is a deviation with the findings that it explains.
type cause struct {
	deviation
	consequences []*draft
}

// mergeConsequences replaces the errors and warnings that one value causes with one finding in
// each file that has the value.
func (c *cluster) mergeConsequences(comments map[string][]Ignore, opts Options) {
	// A finding that the user ignores or reclassifies must not take other findings with it.
	open := sliceutil.Reject(faultsOf(c.nodes), func(f *draft) bool {
		_, isIgnored := findSuppression(&f.Finding, "", comments, opts)
		return isIgnored || opts.Settings != nil && opts.Settings.Severities[f.Rule] != ""
	})
	if len(open) == 0 || len(c.nodes) > maxTrialNodes {
		return
	}

	suspects := sliceutil.Filter(c.deviations(), func(d deviation) bool {
		return d.canTakeFindings() || slices.ContainsFunc(d.nodes[0].findings, d.isPlaceOf)
	})
	var causes []cause
	for _, d := range suspects[:min(len(suspects), maxTrialNodes/len(c.nodes))] {
		causes = append(causes, cause{d, c.tryCorrection(d, open, opts)})
	}

	// The value that explains the most findings is the most likely mistake.
	slices.SortStableFunc(causes, func(a, b cause) int { return cmp.Compare(len(b.consequences), len(a.consequences)) })
	isMerged := map[*draft]bool{}
	for _, cause := range causes {
		overlaps := slices.ContainsFunc(cause.consequences, func(f *draft) bool { return isMerged[f] })
		if len(cause.consequences) == 0 || overlaps {
			continue
		}
		for _, f := range cause.consequences {
			isMerged[f] = true
		}
		c.merge(cause, opts)
	}
}

// faultsOf returns the errors and warnings of nodes.
func faultsOf(nodes []*node) []*draft {
	var all []*draft
	for _, n := range nodes {
		all = append(all, n.findings...)
	}
	return sliceutil.Filter(all, func(f *draft) bool { return f.Severity > finding.Info })
}

// isPlaceOf reports whether f is at the deviating value.
func (d deviation) isPlaceOf(f *draft) bool {
	return f.Key == d.key && slices.Contains(d.nodes, f.node)
}

// canTakeFindings reports whether a finding about another key or node may move to the value. That
// requires a key which Kafka matches with other keys. An added entry, such as a new listener, is
// probably intended, so the findings remain at the keys that do not have it yet.
func (d deviation) canTakeFindings() bool {
	isMatched := slices.Contains(structuralKeys, d.key) || d.key == nodeIDKey || strings.HasSuffix(d.key, mechanismsKey)
	isAddition := d.key != rolesKey && d.onlyAddsEntries()
	return isMatched && !isAddition && !config.HasReference(d.expected[0])
}

// faultID identifies a finding across checks of the same sources.
type faultID struct{ path, rule, key string }

func (f *draft) faultID() faultID { return faultID{f.node.src.Path, f.Rule, f.Key} }

func faultIDs(nodes []*node) map[faultID]bool {
	ids := map[faultID]bool{}
	for _, f := range faultsOf(nodes) {
		ids[f.faultID()] = true
	}
	return ids
}

// tryCorrection returns those of findings that disappear if the nodes of d have the expected
// values. It returns nil if those values cause a new finding.
func (c *cluster) tryCorrection(d deviation, findings []*draft, opts Options) []*draft {
	sources := sliceutil.Map(c.nodes, func(n *node) Source {
		source := *n.src
		if i := slices.Index(d.nodes, n); i >= 0 {
			source.trial = []config.Property{{Key: d.key, Value: d.expected[i]}}
		}
		return source
	})

	before := faultIDs(c.nodes)
	copies := readNodes(sources, opts)
	c.checkCopy(copies, opts)
	after := faultIDs(copies)
	for id := range after {
		if !before[id] {
			return nil
		}
	}
	return sliceutil.Reject(findings, func(f *draft) bool { return after[f.faultID()] })
}

// checkCopy applies all rules to nodes, which are unchecked copies of the cluster's nodes.
func (c *cluster) checkCopy(nodes []*node, opts Options) {
	runParallel(len(nodes), func(i int) {
		nodes[i].cluster = c.nodes[0].cluster
		nodes[i].check(opts.Profile)
	})

	alternative := &cluster{name: c.name, neighbours: c.neighbours, separated: c.separated, nodes: nodes}
	alternative.survey(opts)
	alternative.check()
}

// merge replaces the consequences of a cause with one finding for each of its nodes.
func (c *cluster) merge(cause cause, opts Options) {
	elsewhere := sliceutil.Reject(cause.consequences, func(f *draft) bool {
		return slices.Contains(cause.nodes, f.node)
	})
	mirrored := c.mirror(cause.deviation, elsewhere, opts)

	merged := map[*node]*draft{}
	for i, n := range cause.nodes {
		own := sliceutil.Filter(slices.Concat(cause.consequences, mirrored), func(f *draft) bool {
			return f.node.src.Path == n.src.Path
		})
		candidates := slices.Concat(own, elsewhere)
		if len(candidates) == 0 {
			continue
		}

		f := *cause.mainFinding(n, candidates)
		if !f.canRemain(n, cause.key) {
			if !cause.canTakeFindings() {
				return
			}
			f.moveTo(n, cause.deviation, cause.expected[i])
		}
		f.listConsequences(candidates)
		merged[n] = &f
	}

	for _, n := range c.nodes {
		n.findings = sliceutil.Reject(n.findings, func(f *draft) bool { return slices.Contains(cause.consequences, f) })
		if f := merged[n]; f != nil {
			n.findings = append(n.findings, f)
		}
	}
}

// mirror returns findings as they read from the side of the deviating nodes. Of two nodes with the
// same ID or address, the rules report the later one, so it checks the deviating nodes last.
func (c *cluster) mirror(d deviation, findings []*draft, opts Options) []*draft {
	if len(findings) == 0 {
		return nil
	}

	isDeviating := func(n *node) bool {
		return slices.ContainsFunc(d.nodes, func(other *node) bool { return other.src.Path == n.src.Path })
	}
	nodes := readNodes(sliceutil.Map(c.nodes, func(n *node) Source { return *n.src }), opts)
	last := sliceutil.Filter(nodes, isDeviating)
	c.checkCopy(slices.Concat(sliceutil.Reject(nodes, isDeviating), last), opts)

	var mirrored []*draft
	for _, f := range faultsOf(last) {
		isMirroredBy := func(other *draft) bool { return other.Rule == f.Rule && other.Severity == f.Severity }
		if f.Key == d.key && slices.ContainsFunc(findings, isMirroredBy) {
			mirrored = append(mirrored, f)
		}
	}
	return mirrored
}

// mainFinding returns the one of findings that best describes the value on n. It is always among
// the most severe, so that merging never changes the exit code.
func (d deviation) mainFinding(n *node, findings []*draft) *draft {
	rank := func(f *draft) []int {
		final := f.Finding
		softenAssumed(&final, f.involvedNodes())
		isOwn := f.node.src.Path == n.src.Path
		return []int{
			int(final.Severity),
			countTrue(isOwn, isOwn && f.Key == d.key),
			countTrue(f.rule.Scope == ScopeFile), // names a fault, not merely a difference
		}
	}
	return slices.MaxFunc(findings, func(a, b *draft) int { return slices.Compare(rank(a), rank(b)) })
}

func countTrue(conditions ...bool) int {
	count := 0
	for _, isTrue := range conditions {
		if isTrue {
			count++
		}
	}
	return count
}

// canRemain reports whether f need not move to a key of n: it is in the same file, and either it
// already shows the key's line, or there is no such line.
func (f *draft) canRemain(n *node, key string) bool {
	if f.node.src.Path != n.src.Path {
		return false
	}
	showsKey := func(r finding.Related) bool { return r.Place == n.place(key) }
	return f.Key == key || !n.IsSet(key) || slices.ContainsFunc(f.Related, showsKey)
}

// moveTo places f at the deviating value of n, and advises the expected value.
func (f *draft) moveTo(n *node, d deviation, expected string) {
	f.Related = nil
	if f.node.src.Path != n.src.Path {
		// The headline was written for the other node.
		f.Evidence = []string{fmt.Sprintf("in %s: %s", f.node.src.Path, f.Message)}
		f.Message = d.key + " differs from other nodes"
		f.compared = append(slices.Clip(f.compared), f.node)
		f.addRelated(f.Place, "a node that is affected")
	}

	// An assumption about the original key still applies.
	softenAssumed(&f.Finding, f.involvedNodes())
	f.node = n
	f.Key = d.key
	f.Place = n.place(d.key)
	f.compareWith(d.peer, d.key, otherNodeLabel)

	f.advise("Set %s=%s.", d.key, expected)
	switch d.key {
	case votersKey:
		f.Fix = finding.Advice(cautions["voters"]).Then(f.Fix)
	case nodeIDKey, rolesKey:
		f.advise("If the node has never run, set %s=%s. Otherwise, use the %[1]s that the node last ran with, "+
			"and correct the other settings to match.", d.key, expected)
	}
}

// listConsequences adds a line of evidence for each other rule that the same value violates.
func (f *draft) listConsequences(findings []*draft) {
	f.Evidence = slices.Clip(f.Evidence)
	for _, sameRule := range sliceutil.GroupBy(findings, func(other *draft) string { return other.Rule }) {
		switch other := sameRule[0]; {
		case other.Rule == f.Rule:
		case other.node.src.Path == f.node.src.Path:
			f.evidence("also: %s", other.Message)
		default:
			f.evidence("also, in %s: %s", other.node.src.Path, other.Message)
		}
	}
}
