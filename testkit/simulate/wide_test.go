package simulate_test

import (
	"testing"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// TestWideCluster checks the share of under-replicated partitions in a cluster with many
// brokers and small topics. It imitates "biglog --size 16MiB --topics 200000 --brokers 300",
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
	state, damage, err := image.LoadSkippingDamage(log, image.End)
	if len(damage) > 0 {
		t.Errorf("damaged log: %v", damage)
	}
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

	// The simulation shrinks the ISRs of random partitions, so the share is not exact.
	const minPercent, maxPercent = 20, 40
	percent := 100 * underReplicated / state.Topics.Partitions()
	if percent < minPercent || percent > maxPercent {
		t.Errorf("%d%% of the partitions are under-replicated, want %d to %d%%", percent, minPercent, maxPercent)
	}
}
