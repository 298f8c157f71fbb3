// This file decides whether a pod is wanted, is being replaced, or was removed.

package kube

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/source/podstatus"
)

const (
	// replacementTimeout is how long a new pod may take to become ready before its update counts as
	// stuck. The Strimzi operator gives up after the same time.
	replacementTimeout = operationTimeout

	// catchUpTime is how long a new pod may be out of sync after it has become ready.
	catchUpTime = time.Minute

	revisionLabel        = "controller-revision-hash"
	manualRollAnnotation = "strimzi.io/manual-rolling-update"
)

// repairReasons are the events with which the Strimzi operator restarts a pod that does not work.
var repairReasons = []string{"PodStuck", "PodUnresponsive", "PodForceRestartOnError"}

// intentOf returns the intended state of a member's pod.
func (w *Workload) intentOf(member *Member, now time.Time) podstatus.Intent {
	switch {
	case w.isScaledAway(member.Name()):
		return podstatus.Removed
	case w.mayBeReplaced(member, now) && w.isUpdated(member, now):
		return podstatus.Replacing
	default:
		return podstatus.Wanted
	}
}

// isScaledAway reports whether a pod has the name of a member, but is no longer meant to exist. A
// StatefulSet without replicas is stopped rather than scaled down.
func (w *Workload) isScaledAway(podName string) bool {
	if set := w.set; set != nil {
		ordinal, belongsToSet := ordinalOf(podName, set.Metadata.Name+"-")
		return belongsToSet && set.Spec.Replicas > 0 && ordinal >= set.Spec.Ordinals.Start+set.Spec.Replicas
	}
	if w.Kind != Strimzi || len(w.Strimzi.Pools) == 0 {
		return false
	}

	_, id, hasID := splitPodName(podName)
	mayHaveNode := func(pool *StrimziResource) bool {
		awaitsNodeIDs := pool.NodeIDs == nil && pool.replicas > 0
		return awaitsNodeIDs || slices.ContainsFunc(pool.NodeIDs, func(other int32) bool { return int(other) == id })
	}
	belongsToCluster := hasID && strings.HasPrefix(podName, w.Strimzi.Name+"-")
	return belongsToCluster && !slices.ContainsFunc(w.Strimzi.Pools, mayHaveNode)
}

// mayBeReplaced reports whether a pod has just restarted, or is restarting on time while all others
// are ready.
func (w *Workload) mayBeReplaced(member *Member, now time.Time) bool {
	metadata := member.pod.Metadata
	isNew := now.Sub(metadata.CreationTimestamp) < replacementTimeout

	var isOnTime bool
	switch member.summarizeStatus(now).State {
	case podstatus.Terminating:
		isOnTime = now.Sub(*metadata.DeletionTimestamp) < catchUpTime // after the end of the grace period
	case podstatus.Absent:
		isOnTime = true // Describe finds out whether the creation has failed
	case podstatus.Starting:
		isOnTime = isNew
	case podstatus.Ready:
		// The update may already have moved to the next pod.
		return isNew && now.Sub(member.pod.condition("Ready").LastTransitionTime) < catchUpTime
	default:
	}

	return isOnTime && !slices.ContainsFunc(w.Members, func(other *Member) bool {
		return other != member && other.summarizeStatus(now).State != podstatus.Ready && !w.isScaledAway(other.Name())
	})
}

// isUpdated reports whether an update of the workload explains the restart of a member's pod.
func (w *Workload) isUpdated(member *Member, now time.Time) bool {
	if w.Kind == Strimzi {
		return w.Strimzi.isRolling(member, now)
	}
	if !w.hasPendingRevision() || w.ReplicasToInclude(member) <= w.set.Spec.UpdateStrategy.RollingUpdate.Partition {
		return false
	}

	// An update deletes the pods that have another revision, and creates them with the new one.
	isCurrent := member.pod.Metadata.Labels[revisionLabel] == w.set.Status.UpdateRevision
	return !member.HasPod || isCurrent != member.IsTerminating()
}

// hasPendingRevision reports whether a StatefulSet has not finished applying its pod template.
func (w *Workload) hasPendingRevision() bool {
	if w.set == nil || w.set.Spec.Replicas == 0 || w.set.Status.UpdateRevision == "" {
		return false
	}

	// During a rollback, only the pods show that the revisions differ.
	status := w.set.Status
	return status.CurrentRevision != status.UpdateRevision || slices.ContainsFunc(w.Members, func(m *Member) bool {
		return m.HasPod && m.pod.Metadata.Labels[revisionLabel] != status.UpdateRevision
	})
}

// isRolling reports whether the operator has a reason to restart a member's pod.
func (s *StrimziCluster) isRolling(member *Member, now time.Time) bool {
	if s.Kafka == nil || s.Kafka.Annotations[podstatus.PauseAnnotation] == "true" {
		return false
	}
	if s.hasPlannedRestart || member.pod.Metadata.Annotations[manualRollAnnotation] == "true" {
		return true
	}

	// The first generation creates the pods. A change that no operator has processed does not
	// explain a missing pod.
	return slices.ContainsFunc(append([]*StrimziResource{s.Kafka}, s.Pools...), func(r *StrimziResource) bool {
		isPending := r.ObservedGeneration < r.Generation && member.HasPod
		return r.Generation > 1 && (isPending || now.Sub(r.changed) < replacementTimeout)
	})
}

// ReadRestarts finds out whether the Strimzi operator is restarting pods for a reason that its
// resources do not show, such as a new certificate. It sends requests only while a pod restarts.
// If they fail, the restart counts as unplanned.
func (w *Workload) ReadRestarts(ctx context.Context, now time.Time) {
	isUnexplained := func(m *Member) bool { return w.mayBeReplaced(m, now) && !w.isUpdated(m, now) }
	if w.Kind != Strimzi || !slices.ContainsFunc(w.Members, isUnexplained) {
		return
	}
	cluster := w.Strimzi
	namespace := w.Address.Namespace

	var podSets []*StrimziResource
	var group sync.WaitGroup
	group.Go(func() {
		selector := podstatus.NodeSelector(cluster.Name)
		podSets, _ = getAll[StrimziResource](ctx, w.client, namespace, podSetResources, selector)
	})
	events, _ := getAll[event](ctx, w.client, namespace, "events",
		"--field-selector=reportingComponent=strimzi.io/cluster-operator")
	group.Wait()

	// The operator records a restart after it has deleted the pod. Older versions attach the event
	// to the pod.
	isPlanned := func(e *event) bool {
		isOfCluster := e.InvolvedObject.Name == cluster.Name || w.member(e.InvolvedObject.Name) != nil
		return isOfCluster && now.Sub(e.EventTime) < replacementTimeout && !slices.Contains(repairReasons, e.Reason)
	}
	isAnnotated := func(podSet *StrimziResource) bool { return podSet.Annotations[manualRollAnnotation] == "true" }
	hasAllPods := !slices.ContainsFunc(w.Members, func(m *Member) bool { return !m.HasPod })
	cluster.hasPlannedRestart = slices.ContainsFunc(events, isPlanned) ||
		hasAllPods && slices.ContainsFunc(podSets, isAnnotated)
}

// IsUpdating reports whether a rolling update may restart another pod at any moment.
func (w *Workload) IsUpdating(now time.Time) bool {
	return w.hasPendingRevision() || w.Kind == Strimzi && slices.ContainsFunc(w.Members, func(m *Member) bool {
		return w.Strimzi.isRolling(m, now)
	})
}

// NodePods returns the pod of each member, and of each node that a scale-down has removed. servers
// has the HOST:PORT addresses of the cluster's nodes, by node ID.
func (w *Workload) NodePods(servers map[int32][]string, now time.Time) []podstatus.NodePod {
	nodeIDs := map[string]int32{} // by the name of the pod
	for id, addresses := range servers {
		for _, address := range addresses {
			if target, ok := w.route(address); ok {
				nodeIDs[target.pod] = id
			}
		}
	}

	var pods []podstatus.NodePod
	for _, member := range w.Members {
		status := member.summarizeStatus(now)
		id, isKnown := nodeIDs[member.Name()]
		if status.NodeID != nil {
			id = *status.NodeID
		} else if !isKnown {
			id = podstatus.UnknownNodeID
		}
		intent := w.intentOf(member, now)
		pods = append(pods, podstatus.NodePod{NodeID: id, Name: member.Name(), State: status.State, Intent: intent})
	}

	for _, name := range sliceutil.SortedKeys(nodeIDs) {
		if w.member(name) == nil && w.isScaledAway(name) {
			pods = append(pods, podstatus.NodePod{
				NodeID: nodeIDs[name], Name: name, State: podstatus.Absent, Intent: podstatus.Removed,
			})
		}
	}
	return pods
}
