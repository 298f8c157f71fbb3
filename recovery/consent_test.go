package recovery

import (
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/recovery/reconcile"
)

func TestAcceptedLosses(t *testing.T) {
	plan := &Plan{
		Seed: Seed{NodeID: 1, Epoch: EpochStep, EndOffset: 110},
		TopicData: TopicData{Losses: []reconcile.Loss{
			{Risk: reconcile.Risk{Cause: reconcile.OutOfSync, RequiresConsent: true}, Partitions: []string{"lost-0"}},
			{Risk: reconcile.Risk{Cause: reconcile.NoReplica}, Partitions: []string{"deleted-0"}},
			{Risk: reconcile.Risk{Cause: reconcile.NotExamined}, Partitions: []string{"unexamined-0"}},
		}},
	}
	if got, want := plan.AcceptedLosses(), []string{"lost-0", "deleted-0"}; !slices.Equal(got, want) {
		t.Errorf("AcceptedLosses() = %v, want %v", got, want)
	}
}
