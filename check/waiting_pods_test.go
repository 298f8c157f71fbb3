package check_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/check/start"
	"github.com/kraftctl/kraftctl/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/source/podstatus"
)

func TestWaitingPodIsRemovedFirst(t *testing.T) {
	const (
		kill    = " && kubectl delete pods "
		now     = " --now --ignore-not-found"
		patch   = `kubectl patch statefulset kafka --patch '{"spec":`
		scale   = "kubectl scale statefulset kafka --replicas="
		doctor  = "kraftctl doctor k8s://prod/kafka k8s://prod/pod/"
		stopAll = scale + "0" + kill + "kafka-1 kafka-2 kafka-3" + now
	)
	tests := map[string]struct {
		prohibited    []int32 // the first node is waiting
		needsCopy     bool
		deletesClaims bool
		readyPod      string
		want          []string
	}{
		"first": {prohibited: []int32{1}, want: []string{
			patch + `{"ordinals":{"start":2},"replicas":2}}'` + kill + "kafka-1" + now,
			"own-step", doctor + "kafka-1", patch + `{"ordinals":{"start":1},"replicas":3}}'`,
		}},
		"last, with a policy that deletes claims": {prohibited: []int32{3}, deletesClaims: true, want: []string{
			patch + `{"persistentVolumeClaimRetentionPolicy":{"whenScaled":"Retain"}}}'`,
			scale + "2" + kill + "kafka-3" + now, "own-step", doctor + "kafka-3", scale + "3",
		}},
		"middle":                 {prohibited: []int32{2}, want: []string{stopAll}},
		"middle, next to a peer": {prohibited: []int32{2}, readyPod: "kafka-3"},
		"copy":                   {prohibited: []int32{1, 2, 3}, needsCopy: true, want: []string{stopAll}},
	}
	for name, test := range tests {
		set := &podstatus.StatefulSet{Name: "kafka", FirstOrdinal: 1, Replicas: 3, DeletesClaims: test.deletesClaims}
		var pods []*facts.Pod
		for id := int32(1); id <= 3; id++ {
			podName := set.PodName(int(id))
			pod := &facts.Pod{Status: podstatus.Status{
				Name: podName, Address: "k8s://prod/pod/" + podName, NodeID: new(id),
				Workload: "k8s://prod/kafka", StatefulSet: set, Kubectl: finding.NewCommand("kubectl"),
			}}
			if podName == test.readyPod {
				pod.State = podstatus.Ready
			}
			pods = append(pods, pod)
		}
		index := test.prohibited[0] - 1
		waiting := check.NewPass(doctorFacts(t, "crash-leader-behind")).AllNodes[index]
		waiting.File = pods[index].Address

		fix := finding.Forbidf(finding.Start(test.prohibited...), "Do not start the nodes.").
			Thenf("Keep the records.").Run(finding.NewCommand("own-step"))
		if test.needsCopy {
			fix.Procedures = []string{risky.CopyReplica.Name}
		}
		findings := []finding.Finding{{Fix: fix}}
		start.StopFirst(findings, []*check.Node{waiting}, pods)

		got := sliceutil.Map(findings[0].Commands(), finding.Command.String)
		if !slices.Equal(got, test.want) || !findings[0].Prohibits(finding.Start(waiting.NodeID)) {
			t.Errorf("%s: the fix is %q, want a prohibition and the commands %q", name, findings[0].Fix, test.want)
		}
		for _, step := range findings[0].Steps() {
			if len(strings.Fields(step.Text)) > finding.MaxStepWords {
				t.Errorf("%s: step %q has more than %d words", name, step.Text, finding.MaxStepWords)
			}
		}
	}
}
