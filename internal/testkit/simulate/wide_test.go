package simulate_test

import (
	"testing"

	"github.com/kraftctl/kraftctl/internal/testkit/simulate"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// TestWideCluster checks the share of under-replicated partitions in a cluster with many
// brokers and small topics. It uses the options of the biglog example with 300 brokers,
// but scales down both the log and the topics, which keeps that share about the same.
func TestWideCluster(t *testing.T) {
	const (
		brokers   = 300
		scaleDown = 100
	)
	log := writeLog(t, simulate.Options{
		Size:        16 * mib / scaleDown,
		SegmentSize: mib,
		Seed:        1,
		Brokers:     brokers,
		Tenants:     simulate.Tenants{Topics: 200_000 / scaleDown},
	})
	state, err := image.Load(log, image.End, func(damage *metalog.Damage) { t.Errorf("damaged log: %v", damage) })
	if err != nil {
		t.Fatal(err)
	}
	if got := len(state.Brokers); got != brokers {
		t.Errorf("got %d brokers, want %d", got, brokers)
	}

	underReplicated := 0
	for _, partition := range state.Topics.All() {
		if partition.UnderReplicated() {
			underReplicated++
		}
	}
	percent := 100 * underReplicated / state.Topics.Partitions()
	if percent < 20 || percent > 40 {
		t.Errorf("%d%% of the partitions are under-replicated, want 20 to 40%%", percent)
	}
}
