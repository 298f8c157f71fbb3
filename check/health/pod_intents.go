// This file adapts the findings about a node to what Kubernetes means to do with its pod.

package health

import (
	"slices"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/check/nodestate"
	"github.com/kraftctl/kraftctl/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/source/podstatus"
)

// applyPodIntents removes the findings that any restart causes if a rolling update is replacing the
// node's pod, and the advice to start a node whose pod is not wanted. It also returns the names of
// the pods whose findings it has removed.
func applyPodIntents(findings []finding.Finding, table nodestate.Table) (kept []finding.Finding, replaced []string) {
	for _, f := range findings {
		pod := restartedPod(f, table)
		switch {
		case pod == nil:
			kept = append(kept, withoutUnwantedStarts(f, table))
		case f.Severity < finding.Error || len(f.Topics) == 0:
			replaced = append(replaced, pod.Name)
		default: // some partitions reject requests without the node
			f = f.WithEvidence("a rolling update is replacing pod " + pod.Name)
			f.Fix = check.WithProhibitions(finding.Fixf("Wait until pod %s is ready.", pod.Name), f.Forbids)
			kept = append(kept, f)
		}
	}
	return kept, replaced
}

// restartedPod returns the pod whose replacement explains a finding, or nil.
func restartedPod(f finding.Finding, table nodestate.Table) *podstatus.NodePod {
	// These findings are about the quorum as a whole.
	if quorum.FollowsFromStoppedVoter(f) {
		voters := sliceutil.Filter(table.Nodes, func(n nodestate.Node) bool { return n.IsVoter })
		isReplaced := func(n nodestate.Node) bool { return n.Has(podstatus.Replacing) }
		isUnexplained := func(n nodestate.Node) bool { return n.HasProblem() && !isReplaced(n) }
		if voter, found := sliceutil.Find(voters, isReplaced); found && !slices.ContainsFunc(voters, isUnexplained) {
			return voter.Pod
		}
		return nil
	}

	isAboutRestart := quorum.IsAboutLaggingVoter(f) ||
		check.HasRule(f, nodeDown, brokerDown, brokerBehind, ReplicasNotInSync, advertisedAddress)
	if !isAboutRestart || f.NodeID == nil || !table.Node(*f.NodeID).Has(podstatus.Replacing) {
		return nil
	}
	return table.Node(*f.NodeID).Pod
}

// withoutUnwantedStarts removes the options of a fix that begin by starting nodes that were scaled away.
func withoutUnwantedStarts(f finding.Finding, table nodestate.Table) finding.Finding {
	isNotRemoved := func(id int32) bool { return !table.Node(id).Has(podstatus.Removed) }
	options := sliceutil.Reject(f.Options, func(option finding.Option) bool {
		return slices.ContainsFunc(option.Steps, func(step finding.Step) bool {
			ids := step.Action.NodeIDs
			return step.Action.Verb == finding.VerbStart && len(ids) > 0 && !slices.ContainsFunc(ids, isNotRemoved)
		})
	})
	if len(options) == len(f.Options) {
		return f
	}

	f.Options = options
	f.Fix = finding.Fix{}.Then(f.Fix)
	if f.NodeID == nil || isNotRemoved(*f.NodeID) {
		f.Fix = f.Fix.Finally().Thenf("Resolve the findings about the nodes that a scale-down has removed.")
		return f
	}
	name := table.Node(*f.NodeID).Pod.Name
	f.Fix = finding.Casef("If the cluster still needs the node").
		Thenf("Undo the scale-down, so that pod %s returns with its claim.", name).Finally().Then(f.Fix)
	return f.WithEvidence("a scale-down has removed pod " + name)
}

// rollingUpdateFinding returns the note about the pods that are being replaced. names are those that
// [applyPodIntents] has returned. The result is false if no pod is affected at the moment.
func rollingUpdateFinding(names []string, pods []*facts.Pod) (finding.Finding, bool) {
	for _, pod := range pods {
		if pod.Intent == podstatus.Replacing && pod.State != podstatus.Ready {
			names = append(names, pod.Name)
		}
	}
	if len(names) == 0 || len(pods) == 0 {
		return finding.Finding{}, false
	}

	names = slices.Compact(slices.Sorted(slices.Values(names)))
	subject := "pod " + names[0]
	if len(names) > 1 {
		subject = "pods " + text.And(names) + " in turn"
	}
	place := finding.Place{File: pods[0].Workload}
	f := podNotReady.At(place, "a rolling update is in progress, and is replacing %s", subject)
	f.Severity = finding.Info
	f.Why = "The pod's replicas and its vote are unavailable until it has caught up. " +
		"The update counts as stuck if the pod fails, or is not ready after 5 minutes."
	f.Fix = finding.Advice("Wait for the update to finish before you stop another node.")
	return f, true
}
