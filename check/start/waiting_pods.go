// This file is the part of StopFirst that concerns the pods of StatefulSets.
//
// Deleting such a pod is not enough: it returns at once, and ensure cannot block it, because there
// is no running replica to compare with. The StatefulSet itself must omit the pod, and it can omit
// only the pods at either end of its range of ordinals.

package start

import (
	"slices"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/source/podstatus"
)

// podStop is the advice that keeps some pods from running.
type podStop struct {
	stop   finding.Fix // precedes the finding's own steps
	resume finding.Fix // follows them

	// obstacle explains why the finding's own steps cannot be carried out. It is usually empty.
	obstacle finding.Fix
}

// stopPodsFirst returns fix with the steps that stop the pods of nodes, and that later restore them.
func stopPodsFirst(fix finding.Fix, findings []finding.Finding, nodes []*check.Node, pods []*facts.Pod) finding.Fix {
	var plan podStop
	var workloads []string
	for _, n := range nodes {
		pod, found := sliceutil.Find(pods, func(pod *facts.Pod) bool {
			return pod.Address == n.File && pod.StatefulSet != nil
		})
		switch {
		case !found:
			plan.stop = plan.stop.Thenf("Stop %s so that Kubernetes does not restart it, because Kafka is already "+
				"running. If a StatefulSet manages the pod, pass k8s://NAMESPACE/STATEFULSET to get the commands.",
				n.Title()).Does(finding.Stop(n.NodeID))
		case !slices.Contains(workloads, pod.Workload):
			workloads = append(workloads, pod.Workload)
			plan.addStatefulSet(pod, findings, pods)
		}
	}

	if slices.Contains(fix.Procedures, risky.CopyReplica.Name) {
		plan.obstacle = finding.Advice("Keep the pods stopped. The quorum needs the vote of a node that has lost " +
			"records, so no order of starts is safe. kraftctl has no commands that copy replicas between claims.")
	}
	if !plan.obstacle.IsEmpty() {
		return plan.stop.Then(finding.Fix{Forbids: fix.Forbids}).Then(plan.obstacle).See("cluster-crash")
	}
	return plan.stop.Then(fix).Finally().Then(plan.resume)
}

// addStatefulSet adds the steps for the StatefulSet of a pod that must stop. They also remove the
// pods that must not start and are not running yet, because Kubernetes can start those at any time.
func (plan *podStop) addStatefulSet(waiting *facts.Pod, findings []finding.Finding, pods []*facts.Pod) {
	set := *waiting.StatefulSet
	kubectl := waiting.Kubectl
	members := sliceutil.Filter(pods, func(pod *facts.Pod) bool { return pod.Workload == waiting.Workload })
	removed := sliceutil.Filter(members, func(pod *facts.Pod) bool {
		return pod == waiting || mustNotStart(pod, findings) && !mustKeepRunning(pod, findings)
	})

	var kept []int // the ordinals of the other pods
	for ordinal := set.FirstOrdinal; ordinal < set.FirstOrdinal+set.Replicas; ordinal++ {
		if !slices.Contains(podNames(removed), set.PodName(ordinal)) {
			kept = append(kept, ordinal)
		}
	}

	shrink := set.ScaleCommand(kubectl, len(kept))
	restore := set.ScaleCommand(kubectl, set.Replicas)
	switch {
	case len(kept) == 0:
	case kept[len(kept)-1]-kept[0] >= len(kept): // the ordinals have a gap
		plan.obstacle = finding.Fixf("StatefulSet %s cannot be scaled to run its other pods without %s, and "+
			"starting all pods is not safe. Hold back %[2]s with a scheduling gate instead.",
			set.Name, describePods(removed))
		if slices.ContainsFunc(members, func(pod *facts.Pod) bool { return mustKeepRunning(pod, findings) }) {
			plan.obstacle = finding.Fixf("kraftctl has no safe commands to stop %s. StatefulSet %s would also "+
				"remove a pod that must keep running.", describePods(removed), set.Name)
			return
		}
		removed = members
		shrink = set.ScaleCommand(kubectl, 0)
	case kept[0] != set.FirstOrdinal:
		shrink = set.RangeCommand(kubectl, kept[0], len(kept))
		restore = set.RangeCommand(kubectl, set.FirstOrdinal, set.Replicas)
	}

	plan.stop = plan.stop.Then(set.RetainClaimsFix(kubectl).Does(finding.Stop(nodeIDsOf(removed)...)))

	// Without --now, a node that has no quorum keeps running for its whole grace period.
	kill := kubectl.With("delete", "pods").With(podNames(removed)...).With("--now", "--ignore-not-found")
	plan.stop = plan.stop.Thenf("Remove %s from StatefulSet %s, because Kafka is already running in %s and "+
		"will rejoin as soon as it can. The claims are kept.", describePods(removed), set.Name, waiting.Name).
		Run(finding.Sequence(shrink, kill)).Does(finding.Stop(nodeIDsOf(removed)...))

	plan.resume = plan.resume.
		Thenf("To repeat the check, use this command, which also reads the claims of %s. Follow its advice.",
			describePods(removed)).Run(podsDoctorCommand(pods, removed, len(kept) > 0))
	if set.Replicas > 0 {
		plan.resume = plan.resume.
			Thenf("Save the next command. Run it only when the check no longer prohibits the start of %s.",
				describePods(removed)).Run(restore).Does(finding.Start(nodeIDsOf(removed)...))
	}
}

// podsDoctorCommand returns the command that checks all pods. The address of a StatefulSet that still has
// replicas does not cover its removed pods.
func podsDoctorCommand(pods, removed []*facts.Pod, hasReplicas bool) finding.Command {
	addresses := slices.Compact(sliceutil.Map(pods, func(pod *facts.Pod) string { return pod.Workload }))
	if hasReplicas {
		addresses = append(addresses, sliceutil.Map(removed, func(pod *facts.Pod) string { return pod.Address })...)
	}
	return finding.NewCommand("kraftctl", "doctor").With(addresses...).With(pods[0].ClusterFlags...)
}

func mustNotStart(pod *facts.Pod, findings []finding.Finding) bool {
	return pod.NodeID != nil && slices.ContainsFunc(findings, func(f finding.Finding) bool {
		return prohibitsStartOf(f, *pod.NodeID)
	})
}

func mustKeepRunning(pod *facts.Pod, findings []finding.Finding) bool {
	return pod.State == podstatus.Ready || pod.NodeID != nil && slices.ContainsFunc(findings,
		func(f finding.Finding) bool { return f.Prohibits(finding.Stop(*pod.NodeID)) })
}

func podNames(pods []*facts.Pod) []string {
	return sliceutil.Map(pods, func(pod *facts.Pod) string { return pod.Name })
}

func describePods(pods []*facts.Pod) string {
	if len(pods) == 1 {
		return "pod " + pods[0].Name
	}
	return "pods " + text.And(podNames(pods))
}

// nodeIDsOf returns the known node IDs of pods.
func nodeIDsOf(pods []*facts.Pod) []int32 {
	known := sliceutil.Filter(pods, func(pod *facts.Pod) bool { return pod.NodeID != nil })
	return sliceutil.Map(known, func(pod *facts.Pod) int32 { return *pod.NodeID })
}
