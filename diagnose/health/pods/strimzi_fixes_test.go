package pods

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/source/podstatus"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/internal/finding"
)

func TestFixNamesFieldOfStrimzi(t *testing.T) {
	pod := &facts.Pod{Status: podstatus.Status{Reason: "OOMKilled", Strimzi: &podstatus.Strimzi{Name: "shop"}}}
	if got, want := explainExit(pod).Fix.Text, "jvmOptions of the KafkaNodePool"; !strings.Contains(got, want) {
		t.Errorf("the fix for the heap is %q, want %q in it", got, want)
	}
}

func TestStrimziPodRepairWaitsForLostMetadata(t *testing.T) {
	pods := []*facts.Pod{{Status: podstatus.Status{Strimzi: &podstatus.Strimzi{Name: "shop"}}}}
	pods[0].State = podstatus.Unscheduled
	place := finding.Place{File: "k8s://kafka/pod/shop-dual-0"}

	for _, isLost := range []bool{false, true} {
		findings := checkPods(pods)
		if isLost {
			loss := clusterrules.MetadataLost.At(place, "the claim may hold the last copy")
			loss.Fix = finding.Forbidf(finding.Start(0), "Do not start node 0.")
			findings = append(findings, loss)
		}
		findings = finding.ApplyProhibitions(findings)
		fix := findings[len(findings)-1].Fix.Text
		if strings.HasPrefix(fix, "Resolve the metadata-lost finding") != isLost {
			t.Errorf("with lost metadata %t, the fix is %q, want a warning only for lost metadata", isLost, fix)
		}
	}
}
