package simulate_test

import (
	"os"
	"testing"

	"github.com/kraftctl/kraftctl/internal/testkit/simulate"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// TestWideCluster writes a hundredth of the wide cluster of the benchmark, which has about
// the same share of under-replicated partitions.
func TestWideCluster(t *testing.T) {
	dir := t.TempDir()
	options := simulate.Options{Size: 16 << 20 / 100, SegmentSize: 1 << 20, Seed: 1, Brokers: 300}
	options.Tenants.Topics = 2000
	if err := simulate.Write(dir, options); err != nil {
		t.Fatal(err)
	}
	log, err := metalog.OpenLog(os.DirFS(dir), metalog.PartitionDir, "log")
	if err != nil {
		t.Fatal(err)
	}
	state, err := image.Load(log, image.End, func(damage *metalog.Damage) { t.Error(damage) })
	if err != nil {
		t.Fatal(err)
	}

	underReplicated := 0
	for _, partition := range state.Topics.All() {
		if partition.UnderReplicated() {
			underReplicated++
		}
	}
	percent := 100 * underReplicated / state.Topics.Partitions()
	if len(state.Brokers) != 300 || percent < 20 || percent > 40 {
		t.Errorf("%+v: got %d brokers and %d%% under-replicated partitions, want 300 and 20 to 40%%",
			options, len(state.Brokers), percent)
	}
}
