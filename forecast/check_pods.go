// This file diagnoses Kubernetes pods. Unlike other checks, these are not registered,
// because they examine pods instead of nodes; runCollected and Diagnose call them.

package forecast

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

var podFailed = finding.Register(finding.Rule{
	Slug:     "pod-failed",
	Severity: finding.Error,
	What: "A Kubernetes pod cannot be scheduled, or one of its containers cannot be created or has exited. " +
		"The finding quotes the container's error.",
	Why: "The node will not run until the cause is fixed.",
	Fix: "Fix the quoted error. For more details, run 'kubectl describe pod' and 'kubectl logs'.",
})

var serviceMissing = finding.Register(finding.Rule{
	Slug:     "service-missing",
	Severity: finding.Error,
	What:     "The nodes of a StatefulSet use DNS names under a Kubernetes Service that does not exist.",
	Why:      "Without the headless Service, the pods have no DNS names, so the nodes cannot connect to each other.",
	Fix:      "Create the Service with clusterIP: None and publishNotReadyAddresses: true.",
})

var podNotReady = finding.Register(finding.Rule{
	Slug:     "pod-not-ready",
	Severity: finding.Warning,
	What:     "A Kubernetes pod is missing, starting, terminating, or waiting for other nodes.",
	Why:      "The node is not serving clients. This is normal during a restart.",
	Fix:      "Fix any other problems first. If the state persists, run 'kubectl describe pod'.",
})

// podProblem is a finding without the names of the pods that it applies to.
type podProblem struct {
	rule     *finding.Rule
	summary  string // completes "pod kafka-0: "
	evidence []string
	why      string
	fix      string
}

// podGroup is a set of pods that have the same problem.
type podGroup struct {
	// podProblem is that of the first pod. The evidence of the others differs only in node
	// IDs and times.
	podProblem
	first *collect.Pod
	names []string
}

// checkPods returns one finding for each group of pods that have the same problem.
func checkPods(pods []*collect.Pod) (findings []finding.Finding, notChecked []finding.Skipped) {
	for _, pod := range pods {
		if !pod.Errors.Known() && pod.Errors.Reason.Cause != collect.NotCollected {
			notChecked = append(notChecked,
				finding.Skipped{What: "the log or the events of pod " + pod.Name, Because: pod.Errors.Reason.String()})
		}
	}

	lacksService := func(pod *collect.Pod) bool { return pod.MissingService != "" }
	if pod, found := sliceutil.Find(pods, lacksService); found {
		place := finding.Place{File: pod.Workload}
		findings = append(findings, serviceMissing.At(place, "Service %s does not exist", pod.MissingService))
	}

	for _, group := range groupUnreadyPods(pods) {
		subject := "pod " + group.first.Name
		if len(group.names) > 1 {
			subject = "pods " + text.JoinFirstTen(group.names)
		}
		f := group.rule.At(finding.Place{File: group.first.Address}, "%s: %s", subject, group.summary)
		f.Why = cmp.Or(group.why, f.Why)
		f.Fix = group.fix
		findings = append(findings, f.WithEvidence(group.evidence...))
	}
	return findings, notChecked
}

// groupUnreadyPods groups the pods that are not ready by their problem.
func groupUnreadyPods(pods []*collect.Pod) []*podGroup {
	var groups []*podGroup
	for _, pod := range pods {
		if pod.State == collect.PodReady {
			continue
		}

		problem := explainPod(pod)
		group, found := sliceutil.Find(groups, func(g *podGroup) bool {
			return g.summary == problem.summary && g.why == problem.why
		})
		if !found {
			group = &podGroup{podProblem: problem, first: pod}
			groups = append(groups, group)
		}
		group.names = append(group.names, pod.Name)
	}
	return groups
}

// explainPod describes why a pod is not ready.
func explainPod(pod *collect.Pod) podProblem {
	describe := "See the events with: " + pod.DescribeCommand

	switch pod.State {
	case collect.PodExited:
		return explainExit(pod)
	case collect.PodUnscheduled:
		return podProblem{rule: podFailed, summary: "scheduling failed", evidence: []string{pod.Message}, fix: describe}
	case collect.PodBlocked:
		summary := fmt.Sprintf("container %s cannot be created (%s)", pod.Container, pod.Reason)
		if pod.Container == "" {
			summary = fmt.Sprintf("Kubernetes cannot create the containers (%s)", pod.Reason)
		}
		return podProblem{rule: podFailed, summary: summary, evidence: []string{pod.Message}, fix: describe}
	case collect.PodAbsent:
		return podProblem{
			rule:    podNotReady,
			summary: "not created by the StatefulSet",
			why:     "The StatefulSet has too few replicas, is waiting for another pod, or cannot create pods.",
			fix:     "See the replica count and the events with: " + pod.DescribeCommand,
		}
	case collect.PodTerminating:
		return podProblem{rule: podNotReady, summary: "terminating", fix: "Wait until the pod has been replaced."}
	default:
		return explainSlowStart(pod)
	}
}

// explainSlowStart describes a pod in which nothing has failed yet.
func explainSlowStart(pod *collect.Pod) podProblem {
	problem := podProblem{
		rule:    podNotReady,
		summary: fmt.Sprintf("container %s is not ready", pod.Container),
		fix:     "See the events with: " + pod.DescribeCommand,
	}
	if pod.IsInit {
		problem.summary = fmt.Sprintf("init container %s has not finished", pod.Container)
	}
	if pod.HasEmptyVolume {
		problem.summary += ", and the volume is empty"
		problem.why = whyEmptyVolumeWaits
	}

	// The node has survived the errors in its log, so they may be unrelated.
	logged := firstLogError(pod)
	if logged != nil && logged.Cause != "" && !logged.Harmless {
		problem.evidence = []string{logged.Message}
		problem.why = "Possible cause: " + logged.Cause
		problem.fix = logged.Fix
	}
	return problem
}

const whyEmptyVolumeWaits = "A node with an empty volume can start only while the controllers have a leader. " +
	"If a majority of the controllers have lost their volumes, the cluster requires 'kraftctl recover'."

func firstLogError(pod *collect.Pod) *collect.LogError {
	if len(pod.Errors.Value) == 0 {
		return nil
	}
	return &pod.Errors.Value[0]
}

// A process that is stopped by a signal exits with 128 plus the signal's number.
const (
	exitAfterSIGKILL = 128 + 9
	exitAfterSIGTERM = 128 + 15
)

// describeExit describes the last failure of a container by its exit code and its output.
func describeExit(pod *collect.Pod) podProblem {
	const quotedLines = 3
	problem := podProblem{
		rule:     podFailed,
		summary:  fmt.Sprintf("container %s exited with code %d", pod.Container, pod.ExitCode),
		evidence: pod.LastOutput[max(0, len(pod.LastOutput)-quotedLines):],
		fix:      "Read the container's log with: " + cmp.Or(pod.LogCommand, pod.DescribeCommand),
	}

	logged := firstLogError(pod)
	ensureError := findEnsureError(pod)
	switch {
	case ensureError != nil:
		problem.evidence = ensureError
		problem.summary = "'kraftctl ensure' does not allow the node to start"
		problem.fix = "Follow the quoted advice. The complete message is in: " + pod.LogCommand
	case logged != nil && !logged.NonFatal:
		problem.evidence = []string{logged.Message}
		problem.why = logged.Cause
		problem.fix = cmp.Or(logged.Fix, problem.fix)
	case logged != nil:
		problem.evidence = []string{logged.Message}
		problem.why = whyNoFatalError(*logged)
		problem.fix = cmp.Or(logged.Fix, problem.fix)
	case pod.ExitCode == exitAfterSIGKILL || pod.ExitCode == exitAfterSIGTERM:
		problem.why = "A signal stopped the container. Possible cause: a liveness or startup probe failed."
		problem.fix = "See the events with: " + pod.DescribeCommand
	}
	return problem
}

// explainExit is like describeExit, but names the cause of some well-known failures.
func explainExit(pod *collect.Pod) podProblem {
	problem := describeExit(pod)
	reported := strings.Join(problem.evidence, "\n")
	switch {
	case pod.Reason == "OOMKilled":
		problem.summary = fmt.Sprintf("container %s was killed because it exceeded its memory limit", pod.Container)
		problem.evidence = nil
		problem.why = "The limit must cover the Java heap and the memory that the JVM uses outside of the heap."
		problem.fix = "Increase resources.limits.memory, or decrease -Xmx in KAFKA_HEAP_OPTS."

	case !pod.HasFSGroup && isDeniedOnClaim(reported, pod.ClaimMounts):
		problem.summary = "the volume is not writable, and securityContext.fsGroup is missing"
		problem.why = "A new volume usually belongs to root. Without fsGroup, Kafka's user cannot write to it."
		problem.fix = "Set securityContext.fsGroup in the pod's spec to the group of Kafka's user, such as 1000. " +
			"Then delete the failing pods."

	case pod.PassedCheck && strings.Contains(reported, "No readable meta.properties"):
		problem.summary = "Kafka does not see the log directory that the init container formatted"
		problem.why = "The two containers use different paths, or a VOLUME of Kafka's image hides the claim."
		problem.fix = "Use the same log.dirs and mounts in both containers. " +
			"Mount the claim at the path of the image's VOLUME, usually /var/lib/kafka/data, not above it."

	case findEnsureError(pod) != nil && pod.ExitCode == int(fault.Findings):
		problem.rule = podNotReady
		problem.summary = "'kraftctl ensure' is waiting for other nodes"
		problem.fix = "Fix the problems of the other pods. Kubernetes will then start this node."
		if pod.HasEmptyVolume {
			problem.summary = "the volume is empty, and " + problem.summary
			problem.why = whyEmptyVolumeWaits
		}
	}
	return problem
}

// findEnsureError returns the error with which kraftctl ensure ended, or nil.
func findEnsureError(pod *collect.Pod) []string {
	hasFailed := pod.IsInit || len(pod.Errors.Value) == 0
	hasMessage := slices.ContainsFunc(pod.LastOutput, func(line string) bool {
		return strings.HasPrefix(line, "kraftctl: ")
	})
	if !pod.RunsEnsure || !hasFailed || !hasMessage {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(pod.LastOutput), func(line string) bool {
		return strings.HasPrefix(line, "kraftctl: note: ")
	})
}

// isDeniedOnClaim reports whether an error is about the permissions of a path at which a
// PersistentVolumeClaim is mounted.
func isDeniedOnClaim(message string, claimMounts []string) bool {
	isDenied := strings.Contains(strings.ToLower(message), "permission denied") ||
		strings.Contains(message, "AccessDeniedException") ||
		strings.Contains(message, "not writable")
	isMentioned := func(path string) bool { return strings.Contains(message, path) }
	return isDenied && slices.ContainsFunc(claimMounts, isMentioned)
}

// checkLostVolumes reports a quorum in which too few voters still have a volume.
func checkLostVolumes(cluster *collect.Cluster) []finding.Finding {
	newest := cluster.NodeWithNewestLog()
	if newest == nil {
		return nil
	}

	voters := newest.Settings().VoterIDs()
	if len(voters) == 0 {
		voters = slices.Sorted(maps.Keys(newest.MetadataLog.Value.State.Voters))
	}
	var lost []int32
	var names []string
	for _, pod := range cluster.Pods {
		isVoter := pod.NodeID != nil && slices.Contains(voters, *pod.NodeID)
		if pod.HasEmptyVolume && isVoter {
			lost = append(lost, *pod.NodeID)
			names = append(names, pod.Name)
		}
	}
	if len(lost) == 0 || isMajority(len(voters)-len(lost), len(voters)) {
		return nil
	}

	const isDynamic = false
	hasSurvivingVoter := len(lost) < len(voters)
	workload := cluster.Pods[0].Workload
	f := NoLeader.At(finding.Place{File: workload}, "no leader can be elected because the data of %s is missing",
		text.Nodes("controller", lost))
	f.Fix = "If you can restore the original volumes, do so. Otherwise, recover the quorum. " +
		recoverAdvice([]string{workload}, lost, hasSurvivingVoter, isDynamic)
	return []finding.Finding{f.WithEvidence("voters: "+text.IDList(voters), "pods without data: "+text.And(names))}
}
