// This file gives each fix the form that works under the Strimzi operator. The checks write their
// fixes for a plain host, and do not know the platform.

package health

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/check/start"
	"github.com/kraftctl/kraftctl/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/source/podstatus"
	"github.com/kraftctl/kraftctl/validate/manifest"
)

// strimziPhrases translates the places in a pod's specification to the fields from which the
// operator generates them.
var strimziPhrases = strings.NewReplacer(
	" in server.properties", " in the Kafka resource",
	"-Xmx in KAFKA_HEAP_OPTS", "-Xmx in jvmOptions of the KafkaNodePool",
	"securityContext.fsGroup in the pod's spec", "template.pod.securityContext.fsGroup in the KafkaNodePool",
)

// strimziRules are the rules whose fixes already refer to the resources of Strimzi.
var strimziRules = []string{
	strimziCondition.Slug, strimziClusterID.Slug,
	manifest.StrimziNoController, manifest.StrimziNoBroker, manifest.StrimziMetadataVersion,
	manifest.StrimziKafkaVersion, manifest.StrimziAPIVersion, manifest.StrimziIgnoredKey, manifest.StrimziReference,
}

// adviseForStrimzi rewrites the fixes for a cluster, if all pods belong to one Strimzi cluster.
func adviseForStrimzi(findings []finding.Finding, pods []*facts.Pod) {
	isOfOtherCluster := func(pod *facts.Pod) bool { return pod.Strimzi == nil || pod.Workload != pods[0].Workload }
	if len(pods) == 0 || slices.ContainsFunc(pods, isOfOtherCluster) {
		return
	}

	for i, f := range findings {
		isAboutCluster := facts.IsClusterAddress(f.File)
		hasStrimziFix := slices.Contains(strimziRules, f.Rule)
		if isAboutCluster && !hasStrimziFix && !f.Fix.IsEmpty() {
			findings[i].Fix = strimziFix(f, pods)
		}

		if check.HasRule(f, start.MetadataLost) {
			findings[i].Fix = stopBeforeRecovery(findings[i], pods[0].Strimzi)
		}

		// Strimzi's pods have no kraftctl image with which a helper could read their volumes.
		if start.PlansRecovery(findings[i]) {
			findings[i].Fix = start.WithRecoveryImage(findings[i].Fix)
		}
	}
}

// stopBeforeRecovery puts the commands that stop the cluster in front of a fix that plans a recovery.
// The plan has them too, but it needs the survivor's volume, and the pod starts when that returns.
func stopBeforeRecovery(f finding.Finding, cluster *podstatus.Strimzi) finding.Fix {
	fix := f.Fix
	if !start.PlansRecovery(f) || fix.HasCommand(cluster.StopCommands()[0].String()) {
		return fix
	}
	return finding.Casef("Stop the cluster now, because its pods start by themselves").
		Then(cluster.StopAdvice()).Finally().Then(fix)
}

// strimziFix returns the fix of a finding about the nodes in pods.
func strimziFix(f finding.Finding, pods []*facts.Pod) finding.Fix {
	cluster := pods[0].Strimzi
	fix := f.Fix.MapText(strimziPhrases.Replace)

	_, isKafkaKey := release.LookupConfigKey(release.Newest(), f.Key)
	isInGeneratedFile := strings.Contains(f.File, "/configmap/")
	isServerSetting := (isKafkaKey || isInGeneratedFile || strings.HasPrefix(f.Key, "listener.name.")) &&
		!changesOnlyTopics(fix)
	switch {
	case isServerSetting && manifest.StrimziDropsKey(f.Key, "", nil):
		fix = finding.Fixf("Make the following change through the listeners, storage or other fields of the Kafka "+
			"and KafkaNodePool resources, because Strimzi generates %s.", f.Key).Then(fix)
	case isServerSetting || slices.ContainsFunc(fix.Commands(), changesBrokerConfig):
		fix = finding.Fixf("Make the following change in spec.kafka.config of the Kafka resource %s, because Strimzi "+
			"can undo edits elsewhere.", cluster.Name).Then(fix)
	}

	return fix.MapSteps(func(step finding.Step) finding.Step { return restartThroughOperator(step, pods) })
}

// restartThroughOperator adds the command for a rolling update to a step that restarts known nodes.
func restartThroughOperator(step finding.Step, pods []*facts.Pod) finding.Step {
	restarted := sliceutil.Filter(pods, func(pod *facts.Pod) bool {
		return pod.NodeID != nil && slices.Contains(step.Action.NodeIDs, *pod.NodeID)
	})
	if step.Action.Verb != finding.VerbRestart || len(restarted) == 0 || !step.Command.IsZero() {
		return step
	}

	names := sliceutil.Map(restarted, func(pod *facts.Pod) string { return pod.Name })
	step.Command = pods[0].Strimzi.Kubectl.With("annotate", "pod").With(names...).
		With("strimzi.io/manual-rolling-update=true")
	return step
}

// changesBrokerConfig reports whether a command alters the dynamic configuration of brokers.
func changesBrokerConfig(command finding.Command) bool {
	return slices.Contains(command.Args, "--alter") && slices.Contains(command.Args, "brokers")
}

// changesOnlyTopics reports whether a fix has commands for topics, and none for brokers. Topics and
// brokers have some keys in common, such as min.insync.replicas.
func changesOnlyTopics(fix finding.Fix) bool {
	isForTopics := func(command finding.Command) bool { return slices.Contains(command.Args, "topics") }
	return slices.ContainsFunc(fix.Commands(), isForTopics) && !slices.ContainsFunc(fix.Commands(), changesBrokerConfig)
}
