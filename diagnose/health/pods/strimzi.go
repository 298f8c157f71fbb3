// This file diagnoses the resources of a Strimzi cluster.

package pods

import (
	"cmp"
	"fmt"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/source/podstatus"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

var strimziCondition = finding.Register(finding.Rule{
	Slug:      "strimzi-condition",
	Severity:  finding.Warning,
	IsSymptom: true,
	Causes:    finding.Causes{InCluster: []*finding.Rule{clusterrules.StrimziClusterID}},
	What: "The status of a Strimzi Kafka resource has a condition other than Ready=True, such as NotReady, " +
		"Warning or ReconciliationPaused. The finding quotes the condition.",
	Why: "The cluster may differ from what the Kafka resource and its pools specify.",
	Fix: "Fix any other reported problems first.\nIf the condition remains, read the log of the Strimzi operator.",
})

// StrimziCheck reports the conditions, cluster ID and claims of each Strimzi cluster among the pods.
var StrimziCheck = &check.Check{
	Subject: "the Strimzi resources",
	Rules:   []*finding.Rule{strimziCondition, clusterrules.StrimziClusterID},
	Needs:   facts.KindPods,
	Cluster: checkStrimzi,
}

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
			switch {
			case isCurrentFailure(condition):
				p.Report(withOperatorLines(conditionFinding(condition, place), operator))
			case condition.Type != "Ready" || condition.Status != "True":
				p.Report(conditionFinding(condition, place))
			}
		}
		if f, isReported := clusterIDFinding(cluster, pods, place); isReported {
			p.Report(f)
		}
		checkLastMetadataCopy(p, pods)
	}
}

// conditionFinding quotes a condition of a Kafka resource.
func conditionFinding(condition podstatus.Condition, place finding.Place) finding.Finding {
	f := strimziCondition.At(place, "the Kafka resource %s has the condition %s=%s",
		condition.Name, condition.Type, condition.Status)
	if condition.Reason != "" {
		f.Message += " (" + condition.Reason + ")"
	}
	if condition.Message != "" {
		f = f.WithEvidence(condition.Message)
	}
	if condition.IsStale {
		f = f.WithEvidence("the resource has changed since the operator wrote this condition")
	}
	return f
}

// clusterIDMismatch matches the error of kafka-storage, and captures the expected ID and the ID on the volume.
var clusterIDMismatch = text.LazyRegexp(`Invalid cluster\.id in: .* Expected ([\w-]{22}), but read ([\w-]{22})`)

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

	f := clusterrules.StrimziClusterID.At(place, "Strimzi expects cluster ID %s, but the data has %s", expectedID,
		storedID)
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
