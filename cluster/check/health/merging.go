// This file makes one finding of a fault that shows in both roles of a node, or on many nodes.

package health

import (
	"fmt"
	"maps"
	"slices"

	"github.com/kraftctl/kraftctl/cluster/check"
	"github.com/kraftctl/kraftctl/cluster/check/nodestate"
	"github.com/kraftctl/kraftctl/cluster/check/start"
	"github.com/kraftctl/kraftctl/cluster/collect/facts"
	"github.com/kraftctl/kraftctl/cluster/quorum"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

var nodeDown = finding.Register(finding.Rule{
	Slug:     "node-down",
	Severity: finding.Warning,
	Impact:   finding.Outage,
	Causes: finding.Causes{
		InCluster: []*finding.Rule{
			start.StaleLeader, start.MetadataLost, quorum.TwoLeaders, brokersLockedOut,
		},
		OnNode:   []*finding.Rule{nodeStopped, nodeLog, notReady, advertisedAddress},
		AnyError: finding.OfSameNode,
	},
	What: "A node that is both a broker and a voter is down: the broker is fenced or unreachable, and the quorum " +
		"leader no longer hears from the voter. The finding is an error if clients are affected.",
	Why: "The node's replicas are unavailable, and the quorum tolerates fewer failures.",
	Fix: "Start the node.\n" + lostBrokerFix,
})

// mergeRolesOfDownNodes replaces the findings about the broker and the voter of a stopped node
// with one finding, which has the consequences as its evidence.
func mergeRolesOfDownNodes(findings []finding.Finding, cluster *facts.Cluster) []finding.Finding {
	leader := cluster.LeaderQuery()
	if leader == nil {
		return findings
	}

	states := nodestate.Of(cluster)
	for _, voter := range sliceutil.Filter(findings, quorum.IsAboutLaggingVoter) {
		id := *voter.NodeID
		index := slices.IndexFunc(findings, func(f finding.Finding) bool {
			return check.HasRule(f, brokerDown) && f.MayBeSameNode(voter.Subject)
		})
		isRemoved := slices.Contains(leader.Origin.ScaledDown, id)
		if index < 0 || isRemoved || states.Node(id).State != nodestate.Down {
			continue
		}

		isConsequence := func(f finding.Finding) bool {
			return f.Duplicates(voter) || quorum.FollowsFromStoppedVoter(f)
		}
		findings[index] = downNodeFinding(findings[index], sliceutil.Filter(findings, isConsequence), cluster)
		findings = sliceutil.Reject(findings, isConsequence)
	}
	return findings
}

// downNodeFinding extends the finding about a broker with the consequences for the quorum.
func downNodeFinding(f finding.Finding, consequences []finding.Finding, cluster *facts.Cluster) finding.Finding {
	id := *f.NodeID
	node := nodestate.Of(cluster).Node(id)
	switch {
	case node.IsSilent:
		f.Fix = finding.Fix{Forbids: f.Forbids}.Then(hungNodeFix(id))
	case f.Severity == finding.Info:
		f.Fix = startFix("node", id) // the broker has no replicas, but the voter is needed
	case needsStart(f):
		f.Fix = startFix("node", id).Then(withoutFirstOption(f.Fix))
	}
	f.Rule = nodeDown.Slug
	f.Severity = max(f.Severity, nodeDown.Severity)
	f.Message = fmt.Sprintf("node %d (broker, controller) is down", id)
	switch {
	case node.IsSilent:
		f.Message = fmt.Sprintf("node %d (broker, controller) %s", id, isSilent)
	case node.WasShutDown:
		f.Message += afterShutdown
	}
	f.Why = nodeDown.Why

	if live := cluster.LiveMetadata; live.Known() {
		if count := countUnderReplicated(live.Value.Image, id); count > 0 {
			f = f.WithEvidence(text.CountWithVerb("partition", count) + " under-replicated")
		}
	}
	for _, consequence := range consequences {
		if quorum.IsAboutLaggingVoter(consequence) {
			f = f.WithEvidence(consequence.Evidence...) // its headline would repeat the state
		} else {
			f = f.WithEvidence(consequence.MessageWithEvidence())
		}

		// Only the prohibitions and the removal of the voter add anything to the advice to start.
		extra := consequence.Fix
		extra.Options = sliceutil.Filter(extra.Options, func(option finding.Option) bool {
			return slices.ContainsFunc(option.Steps, func(step finding.Step) bool { return !step.Command.IsZero() })
		})
		f.Fix = appendOptions(f.Fix, extra)
	}
	return f
}

// needsStart reports whether f is about a stopped node. The first option of its fix is then
// only that start.
func needsStart(f finding.Finding) bool {
	steps := f.Fix.Steps()
	isStartFirst := len(steps) > 0 && steps[0].Action.Verb == finding.VerbStart
	return isStartFirst && check.HasRule(f, nodeDown, brokerDown, notReady)
}

func withoutFirstOption(fix finding.Fix) finding.Fix {
	fix.Options = fix.Options[1:]
	return finding.Fix{}.Then(fix)
}

// appendOptions is like [finding.Fix.Then], but does not put next under the last condition of fix.
func appendOptions(fix, next finding.Fix) finding.Fix {
	if len(next.Options) > 0 {
		fix = fix.Finally()
	}
	return fix.Then(next)
}

// isNodeSymptom reports whether f is about one node, and can appear on every node of a cluster.
func isNodeSymptom(f finding.Finding) bool {
	canBeShared := quorum.IsAboutLaggingVoter(f) || check.HasRule(f, nodeDown, brokerDown, brokerBehind,
		brokerUnregistered, notReady, ReplicasNotInSync, advertisedAddress, connectionRejected,
		start.DynamicConfigRejected, start.DeletedConfigReturns,
		start.OverriddenConfiguration, start.DiskFull, start.LogDirectoryOffline, start.Certificate)
	return canBeShared && f.NodeID != nil
}

// isSameSymptom reports whether two findings have the same fault and consequence.
func isSameSymptom(x, y finding.Finding) bool {
	isSameFault := x.Rule == y.Rule && x.Key == y.Key && x.Cluster == y.Cluster && needsStart(x) == needsStart(y)
	return isSameFault && isNodeSymptom(x) && isNodeSymptom(y) && (x.Why == y.Why || needsStart(x))
}

// maxSeparateFixes is the number of different fixes that are printed for one symptom.
const maxSeparateFixes = 3

// mergeSharedSymptoms makes one finding of each symptom that several nodes have. findings must be
// sorted, and remain so.
func mergeSharedSymptoms(findings []finding.Finding) []finding.Finding {
	merged := []finding.Finding{}
	for len(findings) > 0 {
		first := findings[0]
		isShared := func(f finding.Finding) bool { return isSameSymptom(first, f) }
		group := sliceutil.Filter(findings, isShared)

		// A few different repairs are easier to follow next to their own evidence.
		nodes := len(nodesOf(group))
		hasOneFix := needsStart(first) || len(groupByFix(group)) == 1
		if nodes > maxSeparateFixes || nodes > 1 && hasOneFix {
			merged = append(merged, sharedFinding(group))
			findings = sliceutil.Reject(findings, isShared)
		} else {
			merged = append(merged, first)
			findings = findings[1:]
		}
	}
	return merged
}

// sharedFinding combines the findings of several nodes, and lists them as related places.
func sharedFinding(group []finding.Finding) finding.Finding {
	ids := nodesOf(group)
	f := group[0]
	f.Subject = finding.Subject{Topics: f.Topics}
	f.Message += ", like " + text.Count(len(ids)-1, "other node")
	f.Fix = finding.Fix{}
	listed := group[1:]

	if needsStart(group[0]) {
		noun := "node"
		if check.HasRule(f, brokerDown) {
			noun = "broker"
		}
		f.Message = nameNodes(noun, ids) + " are down"
		f.Fix = startFix(noun, ids...)
		f.Evidence = nil
		f.Related = nil
		listed = group
		group = sliceutil.Map(group, func(member finding.Finding) finding.Finding {
			member.Fix = withoutFirstOption(member.Fix)
			return member
		})
	}

	// AddTopics sorts the whole list, so it is called once. The nodes share most of their topics.
	topics := map[string]bool{}
	for _, member := range listed {
		related := finding.Related{Place: member.Place, Message: member.MessageWithEvidence()}
		f.Related = slices.Concat(f.Related, []finding.Related{related}, member.Related)
		for _, topic := range member.Topics {
			topics[topic] = true
		}
	}
	f.AddTopics(slices.Collect(maps.Keys(topics))...)
	f.Fix = f.Fix.Then(combineFixes(group))
	return f
}

// combineFixes returns the first few different fixes of some nodes, and all of their prohibitions.
func combineFixes(findings []finding.Finding) finding.Fix {
	groups := groupByFix(findings)
	if len(groups) == 1 {
		return findings[0].Fix
	}

	var fix finding.Fix
	for i, group := range groups {
		next := group[0].Fix
		if i < maxSeparateFixes && len(next.Options) > 0 {
			fix = fix.Casef("For %s", nameNodes("node", nodesOf(group))).Then(next)
		} else {
			fix = fix.Then(finding.Fix{Forbids: next.Forbids})
		}
	}
	if len(groups) > maxSeparateFixes {
		fix = fix.Finally().Thenf("Run 'kraftctl doctor' again to get the steps for the other nodes.")
	}
	return fix
}

func groupByFix(findings []finding.Finding) [][]finding.Finding {
	return sliceutil.GroupBy(findings, func(f finding.Finding) string { return f.Fix.Text })
}

// nodesOf returns the sorted node IDs of findings that each have one.
func nodesOf(findings []finding.Finding) []int32 {
	ids := sliceutil.Map(findings, func(f finding.Finding) int32 { return *f.NodeID })
	slices.Sort(ids)
	return slices.Compact(ids)
}
