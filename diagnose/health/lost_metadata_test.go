package health

import (
	"testing"

	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/start/election"
	"github.com/kraftctl/kraftctl/internal/finding"
)

// Empty voters that have formed a new cluster elect their own leaders, so their quorum-state files
// can conflict with that of the survivor. This was observed with Strimzi 1.2.0 and Kafka 4.3.1. The
// usual fix for the conflict is a start, which would destroy the last copy of the metadata.
func TestLostMetadataReplacesTheFixOfAQuorumStateConflict(t *testing.T) {
	conflict := election.QuorumStateContradicts.At(finding.Place{File: "quorum-state"}, "conflict")
	loss := clusterrules.MetadataLost.At(finding.Place{File: "pod"}, "loss")

	got := (causeAnalysis{}).group([]finding.Finding{conflict, loss})
	if len(got) != 1 || got[0].Rule != loss.Rule || len(got[0].Related) != 1 {
		t.Errorf("got findings %+v, want only the loss, with the conflict as its symptom", got)
	}
}
