// This file applies the checks of server logs to the logs of pods and of the Strimzi operator.
//
// Every start logs errors that later resolve. A message is therefore a finding only if it stopped
// the node, still recurs, or has a lasting effect.

package pods

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/source/podstatus"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/health/internal/logfindings"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// checkRunningPodLog reports the faults that still hold in the log of a pod whose container runs.
// The log of a container that has exited explains that exit instead.
func checkRunningPodLog(p *check.Pass, pod *facts.Pod) {
	if pod.Log == nil || !isContainerRunning(pod) {
		return
	}
	logfindings.SkipOlderMessages(p, pod.Log)
	log := *pod.Log
	owner := "pod " + pod.Name

	// A follower also logs the storage errors of its leaders, but without a path.
	var reported []facts.LogError
	if logged := firstLogError(pod); logged != nil && logged.Storage != nil && len(logged.Storage.Paths) > 0 {
		if problem, isOnClaim := explainStorageFault(pod, *logged); isOnClaim {
			f := clusterrules.ServerLogError.At(finding.Place{File: log.Path}, "%s: %s", owner, problem.summary)
			f.Why = problem.why
			f.Fix = problem.Fix
			if pod.NodeID != nil {
				f.Fix = f.Fix.Finally().Then(advice.RestartFix("node", *pod.NodeID))
			}
			p.Report(f.WithEvidence(problem.evidence...))
			reported = append(reported, *logged)
		}
	}

	// Failed connections are expected if another pod is down, and that pod has its own finding.
	isPeerDown := slices.ContainsFunc(p.Cluster.Pods, func(other *facts.Pod) bool {
		return !isContainerRunning(other) || other.State == podstatus.Starting && pod.State == podstatus.Ready
	})
	log.Recurring.Value = sliceutil.Reject(log.Recurring.Value, func(logged facts.LogError) bool {
		return isPeerDown && logged.IsAboutPeer
	})
	logfindings.ReportRecurringMessages(p, &log, owner, reported)

	if stray := pod.StrayReplica; stray != nil {
		p.Report(strayReplicaFinding(pod, *stray))
	}
}

func isContainerRunning(pod *facts.Pod) bool {
	return pod.State == podstatus.Ready || pod.State == podstatus.Starting
}

func firstLogError(pod *facts.Pod) *facts.LogError {
	if pod.Log == nil || len(pod.Log.Errors.Value) == 0 {
		return nil
	}
	return &pod.Log.Errors.Value[0]
}

// strayReplicaFinding reports that a broker has marked replicas as stray. The catalog's fix compares
// the disks with the metadata, which is not possible for a running pod.
func strayReplicaFinding(pod *facts.Pod, logged facts.LogError) finding.Finding {
	f := logfindings.LastingFault.At(finding.Place{File: pod.Address},
		"pod %s marked replicas as stray when it started, so topics may be missing", pod.Name)
	f = logfindings.Explain(f, logged)
	f.Fix = check.WithProhibitions(finding.Fix{}, logged.Forbids).
		Thenf("Check that the cluster still has its topics. Unless they were deleted or reassigned, the metadata "+
			"was lost, so keep %s.", nameClaims(pod.ClaimMounts)).
		Run(finding.NewCommand("kraftctl", "inspect", "topics", pod.Workload).With(pod.ClusterFlags...)).
		See("stray-replicas")
	return f
}

// nameClaims returns a phrase such as "claim data-kafka-0".
func nameClaims(mounts []podstatus.ClaimMount) string {
	names := slices.Compact(sliceutil.Map(mounts, func(mount podstatus.ClaimMount) string { return mount.Claim }))
	if len(names) == 0 {
		return "the pod's volume"
	}
	return "claim " + strings.Join(names, " or ")
}

// explainStorageFault describes a logged I/O error by the claim on which it occurred. It returns
// false for other errors, and for an error on another file system, such as /tmp.
func explainStorageFault(pod *facts.Pod, logged facts.LogError) (podProblem, bool) {
	fault := logged.Storage
	if fault == nil {
		return podProblem{}, false
	}
	mounts := sliceutil.Filter(pod.ClaimMounts, func(mount podstatus.ClaimMount) bool {
		root := strings.TrimSuffix(mount.Path, "/") + "/"
		isOnMount := func(path string) bool { return strings.HasPrefix(path+"/", root) }
		return len(fault.Paths) == 0 || slices.ContainsFunc(fault.Paths, isOnMount)
	})
	if len(mounts) == 0 {
		return podProblem{}, false
	}

	claim := nameClaims(mounts)
	problem := podProblem{
		rule:     clusterrules.NodeStopped,
		evidence: []string{logged.Message},
		why:      cmp.Or(logged.Cause, "Kafka does not use a log directory after an I/O error."),
		Fix:      check.WithProhibitions(finding.Fix{}, logged.Forbids),
	}
	claims := sliceutil.Map(mounts, func(mount podstatus.ClaimMount) string { return mount.Claim })
	switch {
	case !fault.IsFull:
		problem.summary = "Kafka had an I/O error on " + claim
		problem.Fix = finding.Fixf("Check the state and the events of %s.", claim).
			Run(pod.Kubectl.With("describe", "pvc").With(claims...)).Then(logged.Fix)
	case pod.Pool != "":
		problem.summary = claim + " is full"
		problem.Fix = problem.Fix.Thenf("Enlarge %s by increasing the volume's size in spec.storage of "+
			"KafkaNodePool %s. %s", claim, pod.Pool, needsExpansion).
			Run(pod.Kubectl.With("edit", "kafkanodepools.kafka.strimzi.io/"+pod.Pool)).See("full-disk")
	default:
		problem.summary = claim + " is full"
		problem.Fix = problem.Fix.Thenf("Enlarge %s by increasing its spec.resources.requests.storage. %s",
			claim, needsExpansion).Run(pod.Kubectl.With("edit", "pvc").With(claims...)).See("full-disk")
	}
	return problem, true
}

const needsExpansion = "The storage class must allow volume expansion."

// checkOperatorLog reports the known errors that the Strimzi operator has logged since its last
// successful reconciliation. While a pod is not ready, they are mostly its consequences.
func checkOperatorLog(p *check.Pass, operator *facts.ContainerLog, pods []*facts.Pod) {
	if operator.Failure != nil {
		p.SkipUnknown("the log of the Strimzi operator", *operator.Failure)
	}
	isUnready := func(pod *facts.Pod) bool { return pod.State != podstatus.Ready }
	if operator.Log == nil || slices.ContainsFunc(pods, isUnready) {
		return
	}

	// The operator retries within a reconciliation, so a single error counts only after a failure.
	messages := operator.Log.Recurring.Value
	for _, logged := range operator.Log.Errors.Value {
		isNew := !slices.ContainsFunc(messages, logged.IsSameMessage)
		if isNew && slices.ContainsFunc(pods[0].Strimzi.Conditions, isCurrentFailure) {
			messages = append(slices.Clip(messages), logged)
		}
	}
	for _, logged := range messages {
		if logged.Cause != "" && !logged.Harmless {
			p.Report(logfindings.New(clusterrules.ServerLogError, operator.Log, logged, "Strimzi operator"))
		}
	}
}

// isCurrentFailure reports whether a condition shows that the latest reconciliation has failed.
func isCurrentFailure(condition podstatus.Condition) bool {
	return condition.Type == "NotReady" && condition.Status == "True" && !condition.IsStale
}

// withOperatorLines quotes the end of the operator's log in a finding.
func withOperatorLines(f finding.Finding, operator *facts.ContainerLog) finding.Finding {
	const (
		quotedLines   = 3
		maxLineLength = 300
	)
	if len(operator.LastOutput) == 0 {
		return f
	}

	f = f.WithEvidence("the operator's last messages about the cluster:")
	for _, line := range operator.LastOutput[max(0, len(operator.LastOutput)-quotedLines):] {
		f = f.WithEvidence(text.Truncate(line, maxLineLength))
	}
	return f
}
