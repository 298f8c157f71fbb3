// This file adapts the findings of the general checks to nodes that run in Kubernetes pods.

package health

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/check/start"
	"github.com/kraftctl/kraftctl/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/source/podstatus"
	"github.com/kraftctl/kraftctl/validate"
	"github.com/kraftctl/kraftctl/validate/manifest"
)

// removeStoredSymptoms removes the findings about brokers and partitions that were derived
// from the metadata on a volume. They are outdated if the quorum has failed. If it has not,
// the running cluster reports the same problems.
func removeStoredSymptoms(report *check.Report) {
	report.Findings = slices.DeleteFunc(report.Findings, func(f finding.Finding) bool {
		return check.HasRule(f, brokerDown, brokerUnregistered, ReplicasNotInSync, partitionUnavailable)
	})
	report.Checked = slices.DeleteFunc(report.Checked, func(area finding.Area) bool {
		return area == check.AreaPartitions
	})
}

// ephemeralDataRules report that Kafka's data is not on a volume.
var ephemeralDataRules = []string{manifest.DataNotOnVolume, validate.DataInPod.Slug, validate.LogDirInTmp.Slug}

// warnAboutEphemeralData amends advice that is harmless for a manifest, but destroys the only
// copy of the data when it is applied to running pods.
func warnAboutEphemeralData(findings []finding.Finding, lint facts.Lint, pods []*facts.Pod) {
	if !slices.ContainsFunc(pods, func(pod *facts.Pod) bool { return pod.State == podstatus.Ready }) {
		return
	}
	for i, f := range findings {
		if slices.Contains(ephemeralDataRules, f.Rule) && slices.Contains(lint.FromKubernetes, f.File) {
			findings[i].Fix = finding.Forbidf(finding.Action{},
				"Do not change the pod template yet. Any change replaces the running pods and deletes their data.").
				Thenf("Save the data first, for example by mirroring the topics to another cluster.").Then(f.Fix)
		}
	}
}

// adviseForPods makes the fixes of findings refer to the pods' workloads.
// The paths inside the pods do not exist on the user's machine.
func adviseForPods(findings []finding.Finding, pods []*facts.Pod) {
	if len(pods) == 0 {
		return
	}

	var sources []string
	for _, pod := range pods {
		if !slices.Contains(sources, pod.Workload) {
			sources = append(sources, pod.Workload)
		}
	}
	sources = append(sources, pods[0].ClusterFlags...)

	for i := range findings {
		findings[i].Fix = start.WithRecoverySources(findings[i].Fix, sources)
		for _, pod := range pods {
			findings[i].Fix = withoutGeneratedFile(findings[i].Fix, pod)
		}
	}
}

// withoutGeneratedFile rewrites the steps that edit or check a pod's configuration file. kraftctl
// derives that file and names it after the pod, so the user cannot open it.
func withoutGeneratedFile(fix finding.Fix, pod *facts.Pod) finding.Fix {
	if pod.Address == "" {
		return fix
	}
	origin := "the manifests of " + pod.Workload
	if pod.Strimzi != nil {
		origin = "the resources of Strimzi cluster " + pod.Strimzi.Name
	}
	fix = fix.MapText(strings.NewReplacer(
		" in "+pod.Address+".", " in "+origin+".",
		" to "+pod.Address+".", " to "+origin+".",
	).Replace)

	doctor := finding.NewCommand("kraftctl", "doctor", pod.Workload).With(pod.ClusterFlags...)
	return fix.MapCommands(func(command finding.Command) finding.Command {
		file := slices.Index(command.Args, pod.Address)
		isCheck := file > 1 && command.Args[0] == "kraftctl" &&
			slices.Contains([]string{"doctor", "validate", "ready"}, command.Args[1])
		if !isCheck {
			return command
		}
		return doctor.With(command.Args[file+1:]...)
	})
}
