// This file explains why a container of a Kubernetes pod has exited.

package pods

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/source/podstatus"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/health/internal/logfindings"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/finding"
)

// A process that is stopped by a signal exits with signalExitCodes plus the signal's number.
const signalExitCodes = 128

// explainExit describes why a container exited. The reason is in its log, unless Kubernetes killed
// the container or the pod's specification is at fault.
func explainExit(pod *facts.Pod) podProblem {
	problem := problemFromLog(pod)
	reported := strings.Join(problem.evidence, "\n")

	heapSetting := "KAFKA_HEAP_OPTS"
	groupSetting := "securityContext.fsGroup in the pod's spec"
	if pod.Strimzi != nil {
		heapSetting = "jvmOptions of the KafkaNodePool"
		groupSetting = "template.pod.securityContext.fsGroup in the KafkaNodePool"
	}

	switch {
	case pod.Reason == "OOMKilled":
		problem = podProblem{rule: podFailed}
		problem.summary = fmt.Sprintf("container %s was killed because it exceeded its memory limit", pod.Container)
		problem.why = "The limit must cover the Java heap and the memory that the JVM uses outside of the heap."
		problem.Fix = finding.Fixf("Increase resources.limits.memory, or decrease -Xmx in %s.", heapSetting)

	case !pod.HasFSGroup && isDeniedOnClaim(reported, pod.ClaimMounts):
		problem.rule = podFailed
		problem.summary = "the volume is not writable, and securityContext.fsGroup is missing"
		problem.why = "A new volume usually belongs to root. Without fsGroup, Kafka's user cannot write to it."
		problem.Fix = finding.Fixf("Set %s to the group ID of the user that runs Kafka, such as 1000.", groupSetting).
			Thenf("Delete the failing pods, so that Kubernetes recreates them.")

	case pod.PassedCheck && strings.Contains(reported, "No readable meta.properties"):
		problem.rule = podFailed
		problem.summary = "Kafka does not see the log directory that the init container formatted"
		problem.why = "The init container and the Kafka container may use different paths. " +
			"Or the Kafka image declares a VOLUME, which is mounted over the data on the persistent volume."
		problem.Fix = finding.Advice("Use the same log.dirs and volumeMounts in the init container and the Kafka "+
			"container.", "Mount the persistent volume exactly at the image's VOLUME path (usually "+
			"/var/lib/kafka/data), not at a parent directory.")
	}
	return problem
}

// problemFromLog describes the exit of a container by an error of "kraftctl ensure", else by the
// error that stopped Kafka, else by the last lines.
func problemFromLog(pod *facts.Pod) podProblem {
	if message := findEnsureError(pod); message != nil {
		return explainEnsureError(pod, message)
	}

	readLog := finding.Advice("Read the container's log.").Run(pod.LogCommand)
	logged := firstLogError(pod)
	if logged != nil {
		if problem, isOnClaim := explainStorageFault(pod, *logged); isOnClaim {
			return problem
		}
	}
	if logged != nil && !logged.NonFatal {
		f := logfindings.Explain(finding.Finding{}, *logged)
		problem := podProblem{
			rule: clusterrules.NodeStopped, summary: "Kafka exited with an unrecognized error",
			evidence: f.Evidence, why: f.Why, Fix: logged.Fix.Or(readLog),
		}
		if logged.Headline != "" {
			problem.summary = logged.Headline
			problem.why = strings.TrimSpace("Kafka exited with this error. " + logged.Details)
		}
		return problem
	}

	const quotedLines = 3
	problem := podProblem{
		rule:     podFailed,
		summary:  fmt.Sprintf("container %s exited with code %d", pod.Container, pod.ExitCode),
		evidence: pod.LastOutput[max(0, len(pod.LastOutput)-quotedLines):],
		Fix:      readLog,
	}

	// The events show a failed probe, after which Kubernetes stops the container with a signal.
	if pod.ExitCode > signalExitCodes || pod.LogCommand.IsZero() {
		problem.Fix = finding.Advice("See the events, which show whether a liveness or startup probe failed.").
			Run(pod.DescribeCommand)
	}
	if logged != nil {
		problem.evidence = []string{logged.Message}
		problem.why = logfindings.WhyNoFatalError
		if logged.Cause != "" {
			problem.why += " Possible cause: " + logged.Cause
		}
	}
	return problem
}

// explainEnsureError describes the exit of "kraftctl ensure" with a message.
func explainEnsureError(pod *facts.Pod, message []string) podProblem {
	// ensure exits with fault.Findings while it waits, and with another code if it refuses.
	if pod.ExitCode != int(fault.Findings) {
		return podProblem{
			rule:     podFailed,
			summary:  "'kraftctl ensure' does not allow the node to start",
			evidence: message,
			Fix:      finding.Advice("Follow the advice in the complete message.").Run(pod.LogCommand),
		}
	}

	problem := podProblem{
		rule:     PodNotReady,
		summary:  "'kraftctl ensure' is waiting for other nodes",
		evidence: message,
		Fix: finding.Advice("Fix the problems of the other Kafka pods. " +
			"Kubernetes keeps retrying this pod, so it will then start automatically."),
	}
	if pod.HasEmptyVolume {
		problem.summary = "the volume is empty, and " + problem.summary
		problem.why = whyEmptyVolumeWaits
	}
	return problem
}

// findEnsureError returns the lines of the error with which "kraftctl ensure" exited,
// without its notes. It returns nil if the container failed for another reason.
func findEnsureError(pod *facts.Pod) []string {
	// Errors in the server log of a main container show that Kafka was started.
	hasKafkaRun := !pod.IsInit && firstLogError(pod) != nil
	if !pod.RunsEnsure || hasKafkaRun {
		return nil
	}

	isFromKraftctl := func(line string) bool { return strings.HasPrefix(line, "kraftctl: ") }
	if !slices.ContainsFunc(pod.LastOutput, isFromKraftctl) {
		return nil
	}
	isNote := func(line string) bool { return strings.HasPrefix(line, "kraftctl: note: ") }
	return slices.DeleteFunc(slices.Clone(pod.LastOutput), isNote)
}

// isDeniedOnClaim reports whether an error is about the permissions of a path at which a
// PersistentVolumeClaim is mounted.
func isDeniedOnClaim(message string, claimMounts []podstatus.ClaimMount) bool {
	isDenied := strings.Contains(strings.ToLower(message), "permission denied") ||
		strings.Contains(message, "AccessDeniedException") ||
		strings.Contains(message, "not writable")
	isMentioned := func(mount podstatus.ClaimMount) bool { return strings.Contains(message, mount.Path) }
	return isDenied && slices.ContainsFunc(claimMounts, isMentioned)
}
