// This file diagnoses the resources of a Strimzi cluster.

package health

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/source/podstatus"
)

var strimziRejected = finding.Register(finding.Rule{
	Slug:     "strimzi-resource-rejected",
	Severity: finding.Error,
	What:     "The Strimzi operator has rejected a Kafka or KafkaNodePool resource. The finding quotes its reason.",
	Why: "The running pods keep their old settings. The operator applies no further changes until the resource is " +
		"valid.",
	Fix: "Correct the resource that the finding names.",
})

var strimziCondition = finding.Register(finding.Rule{
	Slug:      "strimzi-resource-not-ready",
	Severity:  finding.Warning,
	IsSymptom: true,
	Causes:    finding.Causes{InCluster: []*finding.Rule{strimziClusterID}},
	What: "The status of a Strimzi resource has the condition NotReady. The operator's own warnings, a paused " +
		"reconciliation and a condition about an earlier generation are reported with the severity info.",
	Why: "The operator could not bring the cluster into the state that the resource describes.",
	Fix: "Fix any other reported problems first.\nRead the log of the Strimzi operator.",
})

// clusterIDKey is the key of a finding about a pod that has exited because of its cluster ID.
const clusterIDKey = "cluster.id"

var strimziClusterID = finding.Register(finding.Rule{
	Slug:     "strimzi-cluster-id-differs",
	Severity: finding.Error,
	Effects:  finding.Effects{Keys: []string{clusterIDKey}},
	What: "The volume of a Strimzi node has a different cluster ID than the operator expects. This happens when the " +
		"Kafka resource and its pools are created again over their old claims, because the operator generates a " +
		"new cluster ID without reading the volumes.",
	Why: "Kafka does not start with another ID, and does not change the volume.",
	Fix: "Run 'kraftctl doctor' on the cluster. If all volumes have the same ID, and the pools include all the " +
		"old controllers, it prints the commands that restore that ID.",
})

var strimziCheck = &check.Check{
	Subject: "the Strimzi resources",
	Rules: []*finding.Rule{
		strimziRejected, strimziCondition, strimziClusterID, strimziNotApplied, strimziWaiting,
	},
	Needs: facts.KindPods,
	Optional: facts.KindConfig | facts.KindMetadataLog | facts.KindLeaderComparison |
		facts.KindLiveMetadata,
	Cluster: checkStrimzi,
}

// checkStrimzi reports the conditions, cluster ID and claims of each Strimzi cluster among the pods.
func checkStrimzi(p *check.Pass) {
	managed := sliceutil.Filter(p.Cluster.Pods, func(pod *facts.Pod) bool { return pod.Strimzi != nil })
	byWorkload := map[string][]*facts.Pod{}
	for _, pod := range managed {
		byWorkload[pod.Workload] = append(byWorkload[pod.Workload], pod)
	}

	for _, workload := range sliceutil.SortedKeys(byWorkload) {
		pods := byWorkload[workload]
		cluster := pods[0].Strimzi
		place := finding.Place{File: workload}

		if cluster.Unknown != "" {
			p.Skip("the Strimzi resources of "+workload, cluster.Unknown)
		}
		operator := cmp.Or(pods[0].Operator, &facts.ContainerLog{})
		checkOperatorLog(p, operator, pods)
		for _, condition := range cluster.Conditions {
			if f, isReported := conditionFinding(cluster, condition, place); isReported {
				p.Report(withOperatorLines(f, operator))
			}
		}
		for _, f := range progressFindings(cluster, pods, place) {
			p.Report(withOperatorLines(f, operator))
		}
		if f, isReported := clusterIDFinding(cluster, pods, place); isReported {
			p.Report(f)
		}
		checkLastMetadataCopy(p, pods)
	}
}

// conditionFinding returns the finding for a condition, or false if the condition is normal.
func conditionFinding(
	cluster *podstatus.Strimzi, condition podstatus.Condition, place finding.Place,
) (finding.Finding, bool) {
	resource := condition.Kind + " " + condition.Name
	object := strings.ToLower(condition.Kind) + "s.kafka.strimzi.io/" + condition.Name
	isNotReady := condition.Type == "NotReady"
	awaited := awaitedObject().FindStringSubmatch(condition.Message)
	refused, isRefusal := refusalOf(condition)

	var f finding.Finding
	switch {
	case isNotReady && condition.Reason == "Creating":
		return finding.Finding{}, false
	case isNotReady && condition.IsStale:
		f = strimziCondition.At(place, "the Strimzi resource %s was not ready before the latest change (%s)",
			resource, condition.Reason)
		f.Severity = finding.Info
		f.Why = "The condition is about an earlier specification, and may no longer apply."
	case isNotReady && awaited != nil && !strings.Contains(awaited[1], "Pod"): // pods have their own findings
		f = waitingFinding(cluster, awaited[1], awaited[2], awaited[3], place)
	case isFailedRequest(condition):
		f = failedRequestFinding(cluster, condition, place)
	case isRefusal:
		f = strimziNotApplied.At(place, "Strimzi did not apply the change of %s (%s)", refused.field, condition.Reason)
		f.Fix = finding.Advice(refused.fix)
		f = f.WithEvidence(describeDifferences(sliceutil.Filter(cluster.Progress.Differences, refused.covers))...)
	case isNotReady && rejectionReason().MatchString(condition.Reason):
		f = strimziRejected.At(place, "Strimzi rejected the resource %s (%s)", resource, condition.Reason)
		f.Fix = finding.Advice("Correct the resource in your manifests, or edit it.").
			Run(cluster.Kubectl.With("edit", object))
	case isNotReady:
		f = strimziCondition.At(place, "the Strimzi resource %s is not ready (%s)", resource, condition.Reason)
	case condition.Type == "ReconciliationPaused":
		f = strimziCondition.At(place, "the reconciliation of the Strimzi resource %s is paused", resource)
		f.Severity = finding.Info
		f.Why = "The operator does not apply changes or renew certificates while the resource is paused."
		f.Fix = resumeFix()
	case condition.Type == "Warning":
		f = strimziCondition.At(place, "Strimzi has a warning about the resource %s (%s)", resource, condition.Reason)
		f.Severity = finding.Info
		f.Why = "The warning does not stop the reconciliation."
		f.Fix = finding.Advice("Change the resource if the warning applies to your use of the cluster.")
	default:
		return finding.Finding{}, false
	}

	if condition.Message != "" {
		f = f.WithEvidence(condition.Message)
	}
	return f, true
}

var (
	// rejectionReason matches the exceptions with which the operator rejects a resource, such as
	// InvalidResourceException and UnsupportedKafkaVersionException.
	rejectionReason = text.LazyRegexp(`^(Invalid|Unsupported|KafkaUpgrade)\w*Exception$`)

	// clusterIDMismatch matches the error of kafka-storage, and captures the expected ID and the
	// ID on the volume.
	clusterIDMismatch = text.LazyRegexp(`Invalid cluster\.id in: .* Expected ([\w-]{22}), but read ([\w-]{22})`)
)

// loggedClusterIDs returns the match of [clusterIDMismatch] if a pod exited with that error, or nil.
func loggedClusterIDs(pod *facts.Pod) []string {
	logged := firstLogError(pod)
	if pod.State != podstatus.Exited || logged == nil {
		return nil
	}
	return clusterIDMismatch().FindStringSubmatch(logged.Message)
}

// clusterIDFinding returns the finding for pods that exit because of their cluster ID, or false.
func clusterIDFinding(cluster *podstatus.Strimzi, pods []*facts.Pod, place finding.Place) (finding.Finding, bool) {
	// The result is about the pods that report the same ID as the first one.
	var expectedID, storedID string
	var names []string
	for _, pod := range pods {
		ids := loggedClusterIDs(pod)
		if ids == nil || storedID != "" && ids[2] != storedID {
			continue
		}
		expectedID = ids[1]
		storedID = ids[2]
		names = append(names, pod.Name)
	}
	if len(names) == 0 {
		return finding.Finding{}, false
	}

	f := strimziClusterID.At(place, "Strimzi expects cluster ID %s, but the data has %s", expectedID, storedID)
	f = f.WithEvidence(fmt.Sprintf("%d of %s reported that ID: %s",
		len(names), text.Count(len(pods), "pod"), text.JoinFirstTen(names)))

	if unused := cluster.UnusedControllerClaims; len(unused) > 0 {
		f = f.WithEvidence("unused claims that may belong to controllers: " + text.JoinFirstTen(unused))
	}
	if cluster.AreClaimsUnknown && !cluster.IsPartial {
		f = f.WithEvidence("the claims could not be listed, so the cluster may have had more controllers")
	}

	// If only some volumes have the other ID, they belong to another cluster, or the other nodes
	// have already formed a new one. A change of the ID would then stop those nodes.
	observed := risky.Observed{
		risky.AllVolumesHaveOneClusterID:  len(names) == len(pods) && !cluster.IsPartial,
		risky.AllControllerClaimsAreInUse: !cluster.AreClaimsUnknown && len(cluster.UnusedControllerClaims) == 0,
	}
	f.Fix = finding.Advice("Pause the reconciliation, restore status.clusterId of the Kafka resource, and resume. "+
		"The first wait can take 5 minutes, and must not be skipped.").
		Run(restoreClusterIDCommand(cluster, storedID, names)).Does(finding.Restart()).
		Risky(risky.RestoreStrimziClusterID, observed)
	return f, true
}

// restoreClusterIDCommand returns the command line that makes the operator use clusterID, and then
// restarts the pods.
func restoreClusterIDCommand(cluster *podstatus.Strimzi, clusterID string, pods []string) finding.Command {
	kubectl := cluster.Kubectl
	kafka := "kafkas.kafka.strimzi.io/" + cluster.Name

	// Each pod has a ConfigMap with its own name.
	configMaps := sliceutil.Map(pods, func(pod string) string { return "configmap/" + pod })

	return finding.Sequence(
		kubectl.With("annotate", kafka, podstatus.PauseAnnotation+"=true", "--overwrite"),

		// A reconciliation that waits for a crashing pod runs for 5 minutes. When it ends, it
		// erases an ID that was set in the meantime.
		kubectl.With("wait", kafka, "--for=condition=ReconciliationPaused", "--timeout=10m"),

		kubectl.With("patch", kafka, "--subresource=status", "--type=merge",
			`--patch={"status":{"clusterId":"`+clusterID+`"}}`),
		kubectl.With("annotate", kafka, podstatus.PauseAnnotation+"-"),

		// Deleting the pods skips the kubelet's back-off.
		kubectl.With("wait", `--for=jsonpath={.data.cluster\.id}=`+clusterID, "--timeout=5m").With(configMaps...),
		kubectl.With("delete", "pods", "--ignore-not-found").With(pods...),
	)
}
