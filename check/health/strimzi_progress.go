// This file decides whether the Strimzi operator has applied its resources, and if not, why.

package health

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/source/podstatus"
)

var strimziNotApplied = finding.Register(finding.Rule{
	Slug:     "strimzi-change-not-applied",
	Severity: finding.Warning,
	Impact:   finding.Degraded,
	What: "The Strimzi operator has ignored or reverted a change, or has not processed it for 2 minutes. " +
		"A change that is in progress, or that waits for another problem, has the severity info.",
	Why: "The change has no effect, even if the Kafka resource has the condition Ready.",
	Fix: "Read the log of the Strimzi operator, and the events of the object that differs.",
})

var strimziWaiting = finding.Register(finding.Rule{
	Slug:     "strimzi-waiting",
	Severity: finding.Error,
	Impact:   finding.Degraded,
	What: "The Strimzi operator is waiting for an object other than a Kafka pod, such as a Service without an " +
		"address, or Kubernetes has refused one of the operator's requests.",
	Why: "The operator stops at this step, so it does not create or update the remaining objects.",
	Fix: "Correct the object, quota or permission that the finding names.",
})

// awaitedObject matches a timeout of the operator, and captures the kind, name and awaited state.
var awaitedObject = text.LazyRegexp(`waiting for (\w+) resource (\w[\w.-]*) in namespace \S+ to be (\w+)`)

// waitingFinding reports that the operator waits for an object to reach a state.
func waitingFinding(cluster *podstatus.Strimzi, kind, name, state string, place finding.Place) finding.Finding {
	f := strimziWaiting.At(place, "Strimzi is waiting for %s %s to be %s", kind, name, state)
	f.Fix = finding.Advice("See the events.").Run(cluster.Kubectl.With("describe", strings.ToLower(kind), name))
	if state == "addressable" {
		f.Message = fmt.Sprintf("Strimzi is waiting for %s %s, which has no address", kind, name)
		f.Fix = f.Fix.Thenf("Install or repair the controller that assigns the address, " +
			"or change the listener's type in spec.kafka.listeners.")
	}
	return f
}

// shrunkClaim matches the error for a request that would shrink a claim, and captures the claim's name.
var shrunkClaim = text.LazyRegexp(`PersistentVolumeClaim "(\w[\w.-]*)" is invalid: .*can ?not be less than`)

// isFailedRequest reports whether a current condition quotes an error from Kubernetes. Such a
// condition has the type Error in a StrimziPodSet.
func isFailedRequest(c podstatus.Condition) bool {
	return (c.Type == "NotReady" || c.Type == "Error") && !c.IsStale && c.Reason == "KubernetesClientException"
}

// failedRequestFinding reports a condition about a request that the operator sent to Kubernetes.
func failedRequestFinding(cluster *podstatus.Strimzi, c podstatus.Condition, place finding.Place) finding.Finding {
	claim := shrunkClaim().FindStringSubmatch(c.Message)
	if claim == nil {
		return strimziWaiting.At(place, "Strimzi cannot apply %s %s, because a request to Kubernetes failed",
			c.Kind, c.Name)
	}

	f := strimziWaiting.At(place, "claim %s is larger than its KafkaNodePool specifies, and cannot shrink", claim[1])
	f.Fix = finding.Advice("Increase the volume's size in spec.storage of the KafkaNodePool to the capacity of " +
		"the volume's largest claim.")
	isSize := func(d podstatus.Difference) bool { return strings.HasSuffix(d.Field, ".size") }
	return f.WithEvidence(describeDifferences(sliceutil.Filter(cluster.Progress.Differences, isSize))...)
}

// A refusal is a condition of the type Warning with which the operator declines a change.
type refusal struct {
	reason, phrase string // the condition's reason, and a part of its message
	field, fix     string
}

const moveReplicasFix = "Move all partition replicas off the brokers that the change removes, or undo the change."

// Source: KafkaPool, PvcReconciler, KafkaClusterCreator, KRaftMetadataManager and KafkaCluster of Strimzi.
var refusals = []refusal{
	{
		reason: "KafkaStorage", phrase: "ignored", field: "spec.storage",
		fix: "Undo any change of a volume's type or class, and any decrease of its size. " +
			"Those need a new KafkaNodePool.",
	},
	{
		reason: "PvcResizingWarning", field: "spec.storage",
		fix: "Allow volume expansion in the storage class if its driver supports that, or restore the previous size.",
	},
	{reason: "ScaleDownPreventionCheck", phrase: "role change", field: "spec.roles", fix: moveReplicasFix},
	{reason: "ScaleDownPreventionCheck", field: "spec.replicas", fix: moveReplicasFix},
	{
		reason: "MetadataUpdateFailed", field: "spec.kafka.metadataVersion",
		fix: "Set the field to the value of status.kafkaMetadataVersion, or find Kafka's error in the operator's log.",
	},
	{
		reason: "QuotasPluginConflict", field: "spec.kafka.config[client.quota.callback.class]",
		fix: "Remove either that key or spec.kafka.quotas.",
	},
}

func refusalOf(c podstatus.Condition) (refusal, bool) {
	return sliceutil.Find(refusals, func(r refusal) bool {
		return c.Type == "Warning" && !c.IsStale && c.Reason == r.reason && strings.Contains(c.Message, r.phrase)
	})
}

func (r refusal) covers(d podstatus.Difference) bool { return strings.HasPrefix(d.Field, r.field) }

// describeDifferences returns a line of evidence for each of the first few differences.
func describeDifferences(differences []podstatus.Difference) []string {
	const maxLines = 5
	return sliceutil.Map(differences[:min(len(differences), maxLines)], func(d podstatus.Difference) string {
		return d.Resource + ": " + d.Field + " " + d.Detail
	})
}

// progressFindings reports what the operator has not done, unless a condition already reports it.
func progressFindings(cluster *podstatus.Strimzi, pods []*facts.Pod, place finding.Place) []finding.Finding {
	var findings []finding.Finding
	progress := cluster.Progress
	for _, pool := range progress.OrphanPools {
		f := strimziNotApplied.At(place, "Strimzi ignores KafkaNodePool %s, which belongs to no cluster", pool)
		f.Fix = finding.Fixf("If the pool is meant for this cluster, set its label strimzi.io/cluster to %s.",
			cluster.Name)
		findings = append(findings, f.WithEvidence("the label strimzi.io/cluster does not name a Kafka resource"))
	}

	var isPaused, hasFailed, namesObject bool
	for _, c := range cluster.Conditions {
		isPaused = isPaused || c.Type == "ReconciliationPaused"
		hasFailed = hasFailed || isFailedRequest(c)
		if c.Type == "NotReady" && !c.IsStale && c.Reason != "Creating" {
			hasFailed = true
			namesObject = namesObject || awaitedObject().MatchString(c.Message)
		}
		if r, isRefusal := refusalOf(c); isRefusal {
			progress.Differences = sliceutil.Reject(progress.Differences, r.covers)
		}
	}
	if services := progress.PendingServices; len(services) > 0 && !namesObject {
		f := waitingFinding(cluster, "Service", services[0], "addressable", place)
		return append(findings, f.WithEvidence("load balancers without an address: "+text.JoinFirstTen(services)))
	}

	f, isReported := pendingChangeFinding(cluster.Kubectl, progress, place)
	isHeldUp := slices.ContainsFunc(pods, func(pod *facts.Pod) bool {
		return pod.State != podstatus.Ready && pod.State != podstatus.Absent
	})
	switch {
	case !isReported || hasFailed:
		return findings
	case isPaused:
		f.Message += ", because the reconciliation is paused"
		f.Fix = resumeFix()
	case progress.IsSettling || isHeldUp:
		f.Severity = finding.Info
		f.Why = "The operator updates the status only after it has finished waiting for the pods."
		f.Fix = finding.Advice("Fix any other reported problems, and check again in a few minutes.")
	}
	return append(findings, f)
}

func resumeFix() finding.Fix {
	return finding.Fixf("When the maintenance or recovery is complete, remove the annotation %s.",
		podstatus.PauseAnnotation)
}

// pendingChangeFinding reports the unobserved generations, or else the fields that have no effect.
func pendingChangeFinding(
	kubectl finding.Command, progress podstatus.Progress, place finding.Place,
) (finding.Finding, bool) {
	if len(progress.Unobserved) == 0 {
		faults := sliceutil.Reject(progress.Differences, func(d podstatus.Difference) bool { return d.MayBeNormal })
		if len(faults) == 0 {
			return finding.Finding{}, false
		}
		f := strimziNotApplied.At(place, "%s of %s has not taken effect", faults[0].Field, faults[0].Resource)
		return f.WithEvidence(describeDifferences(faults)...), true
	}

	f := strimziNotApplied.At(place, "Strimzi has not processed the latest change of %s",
		progress.Unobserved[0].Resource)
	for _, g := range progress.Unobserved {
		f = f.WithEvidence(fmt.Sprintf("%s has generation %d, but its status is about generation %d",
			g.Resource, g.Current, g.Observed))
	}
	f.Fix = finding.Advice("Check that the operator is running.").
		Run(kubectl.With("get", "pods", "--all-namespaces", podstatus.OperatorSelector)).
		Thenf("Check that its STRIMZI_NAMESPACE and STRIMZI_CUSTOM_RESOURCE_SELECTOR include this cluster.").
		Thenf("Read the operator's log to see what it is waiting for.")
	return f.WithEvidence(describeDifferences(progress.Differences)...), true
}
