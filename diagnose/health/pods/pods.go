// This file diagnoses Kubernetes pods.

package pods

import (
	"cmp"
	"fmt"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/source/podstatus"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

var podFailed = finding.Register(finding.Rule{
	Slug:     "pod-failed",
	Severity: finding.Error,
	What: "A Kubernetes pod cannot be scheduled, or one of its containers cannot be created or has exited. " +
		"The finding quotes the container's error.",
	Why: "The pod's Kafka node will not run until the cause is fixed.",
	Fix: "Fix the error that the finding quotes. For more details, run 'kubectl describe pod' and 'kubectl logs'.",
})

// ServiceMissing is the rule for a workload whose Service does not exist.
var ServiceMissing = finding.Register(finding.Rule{
	Slug:     "service-missing",
	Severity: finding.Error,
	What: "The headless Kubernetes Service of a Kafka StatefulSet does not exist. " +
		"The Kafka nodes are configured with DNS names that this Service provides.",
	Why: "Without the headless Service, the pods have no DNS names, so the nodes cannot connect to each other.",
	Fix: "Create the Service with clusterIP: None and publishNotReadyAddresses: true.",
})

// PodNotReady is the rule for a pod that runs but is not ready.
var PodNotReady = finding.Register(finding.Rule{
	Slug:      "pod-not-ready",
	Severity:  finding.Warning,
	IsSymptom: true,
	Causes:    finding.Causes{InCluster: []*finding.Rule{clusterrules.MetadataLost, clusterrules.StrimziClusterID}},
	What:      "A Kubernetes pod is missing, starting, terminating, or waiting for other Kafka nodes.",
	Why:       "The pod's Kafka node is not serving clients. This is normal during a restart.",
	Fix: "Fix any other reported problems first.\n" +
		"If the pod still does not become ready, run 'kubectl describe pod'.",
})

// PodStatesCheck reports the pods that are not ready, and the faults in their logs.
var PodStatesCheck = &check.Check{
	Subject: "the pods",
	Needs:   facts.KindPods,
	Cluster: checkPodStates,
}

func checkPodStates(p *check.Pass) {
	if len(p.Cluster.Pods) == 0 {
		return
	}

	for _, f := range checkPods(p.Cluster.Pods) {
		p.Report(f)
	}
	for _, pod := range p.Cluster.Pods {
		if pod.Failure != nil {
			p.SkipUnknown("the log or the events of pod "+pod.Name, *pod.Failure)
		}
		checkRunningPodLog(p, pod)
	}
	p.MarkChecked(check.AreaPods)
}

// podProblem is a finding without the names of the pods that it applies to.
type podProblem struct {
	rule     *finding.Rule
	summary  string // completes "pod kafka-0: "
	evidence []string
	why      string // empty if the rule's text applies
	Fix      finding.Fix
}

// checkPods returns one finding for each group of pods that have the same problem.
func checkPods(pods []*facts.Pod) []finding.Finding {
	var findings []finding.Finding
	lacksService := func(pod *facts.Pod) bool { return pod.MissingService != "" }
	if pod, found := sliceutil.Find(pods, lacksService); found {
		place := finding.Place{File: pod.Workload}
		findings = append(findings, ServiceMissing.At(place, "Service %s does not exist", pod.MissingService))
	}

	unready := sliceutil.Reject(pods, func(pod *facts.Pod) bool { return pod.State == podstatus.Ready })
	problemOf := func(pod *facts.Pod) [2]string {
		problem := explainPod(pod)
		return [2]string{problem.summary, problem.why}
	}
	for _, group := range sliceutil.GroupBy(unready, problemOf) {
		findings = append(findings, unreadyPodsFinding(group))
	}
	return findings
}

// unreadyPodsFinding describes pods that have the same problem. It quotes the evidence of the first pod,
// from which that of the others differs only in node IDs and times.
func unreadyPodsFinding(pods []*facts.Pod) finding.Finding {
	var names []string
	var nodeIDs []int32
	for _, pod := range pods {
		names = append(names, pod.Name)
		if pod.NodeID != nil {
			nodeIDs = append(nodeIDs, *pod.NodeID)
		}
	}
	subject := "pod " + names[0]
	if len(names) > 1 {
		subject = "pods " + text.JoinFirstTen(names)
	}

	problem := explainPod(pods[0])
	f := problem.rule.At(finding.Place{File: pods[0].Address}, "%s: %s", subject, problem.summary)
	f.Why = cmp.Or(problem.why, f.Why)
	f.Fix = problem.Fix
	if loggedClusterIDs(pods[0]) != nil {
		f.Key = clusterrules.ClusterIDKey
	}
	if problem.rule != PodNotReady {
		// A repaired pod starts by itself, so every step toward the repair counts as a start.
		f.Fix = f.Fix.MapSteps(func(step finding.Step) finding.Step {
			step.Action = finding.Start(nodeIDs...)
			return step
		})
	}
	return f.WithEvidence(problem.evidence...)
}

// explainPod describes why a pod is not ready.
func explainPod(pod *facts.Pod) podProblem {
	describe := finding.Advice("See the events.").Run(pod.DescribeCommand)

	switch pod.State {
	case podstatus.Exited:
		return explainExit(pod)
	case podstatus.Unscheduled:
		return podProblem{rule: podFailed, summary: "scheduling failed", evidence: []string{pod.Message}, Fix: describe}
	case podstatus.Blocked:
		summary := fmt.Sprintf("container %s cannot be created (%s)", pod.Container, pod.Reason)
		if pod.Container == "" {
			summary = fmt.Sprintf("Kubernetes cannot create the containers (%s)", pod.Reason)
		}
		return podProblem{rule: podFailed, summary: summary, evidence: []string{pod.Message}, Fix: describe}
	case podstatus.Absent:
		return explainAbsence(pod)
	case podstatus.Terminating:
		wait := finding.Advice("Wait until the pod has been replaced.")
		return podProblem{rule: PodNotReady, summary: "terminating", Fix: wait}
	default:
		return explainSlowStart(pod)
	}
}

// explainAbsence describes a pod that does not exist.
func explainAbsence(pod *facts.Pod) podProblem {
	problem := podProblem{
		rule:    PodNotReady,
		summary: "not found",
		why:     "The StatefulSet may be scaled down, may be waiting for another pod, or may be unable to create pods.",
		Fix:     finding.Advice("See the StatefulSet's replica count and the events.").Run(pod.DescribeCommand),
	}
	if pod.Strimzi != nil {
		problem.why = "The Strimzi operator may not be running or may be unable to create pods, " +
			"or the cluster may have been stopped."
		problem.Fix = finding.Advice("See the conditions of the Kafka resource.").Run(pod.DescribeCommand)
	}
	return problem
}

// explainSlowStart describes a pod in which nothing has failed yet.
func explainSlowStart(pod *facts.Pod) podProblem {
	problem := podProblem{
		rule:    PodNotReady,
		summary: fmt.Sprintf("container %s is not ready", pod.Container),
		Fix:     finding.Advice("See the events.").Run(pod.DescribeCommand),
	}
	if pod.IsInit {
		problem.summary = fmt.Sprintf("init container %s has not finished", pod.Container)
	}
	if pod.HasEmptyVolume {
		problem.summary += ", and the volume is empty"
		problem.why = whyEmptyVolumeWaits
	}
	return problem
}

const whyEmptyVolumeWaits = "A node with an empty volume can start only while the controller quorum has a leader. " +
	"If a majority of the controllers have lost their volumes, no leader can be elected. " +
	"In that case, see 'kraftctl recover --help'."
