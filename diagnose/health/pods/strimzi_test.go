package pods

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/source/podstatus"
	"github.com/kraftctl/kraftctl/internal/finding"
)

const InvalidClusterID = "Invalid cluster.id in: /d/meta.properties. " +
	"Expected kzPKGEBwSBu7gCCbZEHLOg, but read qDqzrcbRTjCHkFNvHviFDA"

// StrimziVoter returns the absent pod of a controller whose claim does not exist.
func StrimziVoter(cluster *podstatus.Strimzi, id int32) *facts.Pod {
	name := fmt.Sprintf("shop-dual-%d", id)
	return &facts.Pod{Status: podstatus.Status{
		Name:       name,
		Address:    "k8s://kafka/pod/" + name,
		Workload:   "k8s://kafka/shop",
		NodeID:     &id,
		State:      podstatus.Absent,
		Strimzi:    cluster,
		VoterClaim: &podstatus.Claim{Name: "data-" + name, IsMissing: true},
	}}
}

// ExitedStrimziVoter returns the pod of controller 0, which has a claim and has exited with an error.
func ExitedStrimziVoter(cluster *podstatus.Strimzi, message string) *facts.Pod {
	pod := StrimziVoter(cluster, 0)
	pod.State = podstatus.Exited
	pod.ExitCode = 1
	pod.VoterClaim.IsMissing = false
	pod.VoterClaim.IsBound = true
	pod.Log = &facts.ServerLog{Errors: facts.Observe([]facts.LogError{{Message: message}})}
	return pod
}

func TestClusterIDRepairNeedsAllControllerClaims(t *testing.T) {
	tests := []struct {
		name         string
		cluster      podstatus.Strimzi
		wantRepair   bool
		wantEvidence string
	}{
		{name: "all claims in use", wantRepair: true},
		{
			name:         "fewer controllers than claims",
			cluster:      podstatus.Strimzi{UnusedControllerClaims: []string{"data-shop-dual-1", "data-shop-dual-2"}},
			wantEvidence: "data-shop-dual-1, data-shop-dual-2",
		},
		{
			name:         "unknown claims",
			cluster:      podstatus.Strimzi{AreClaimsUnknown: true},
			wantEvidence: "could not be listed",
		},
	}
	for _, test := range tests {
		pods := []*facts.Pod{ExitedStrimziVoter(&test.cluster, InvalidClusterID)}
		f, _ := clusterIDFinding(&test.cluster, pods, finding.Place{})

		if hasRepair := len(f.Fix.Commands()) > 0; hasRepair != test.wantRepair {
			t.Errorf("%s: the fix is %q, want commands: %t", test.name, f.Fix.Text, test.wantRepair)
		}
		if got := f.MessageWithEvidence(); !strings.Contains(got, test.wantEvidence) {
			t.Errorf("%s: the finding is %q, want %q in it", test.name, got, test.wantEvidence)
		}
	}
}
