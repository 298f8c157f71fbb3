package command_test

import (
	"io"
	"path/filepath"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/cmd/internal/command"
	"github.com/kraftctl/kraftctl/testkit/backups"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// writeClusterBackups writes the backups of a stopped cluster, and returns their paths. The first
// one has the metadata log.
func writeClusterBackups(t *testing.T, partitions int) []string {
	t.Helper()

	// The log is long enough to contain an election, which names the voters.
	log := t.TempDir()
	opts := simulate.Options{Size: 4 << 20, SegmentSize: 1 << 30, Seed: 1, Partitions: partitions, Brokers: 8}
	if err := simulate.Write(log, opts); err != nil {
		t.Fatal(err)
	}

	dir := t.TempDir()
	if err := backups.Write(log, backups.Options{Dir: dir, Time: time.Now(), LogCount: 1}); err != nil {
		t.Fatal(err)
	}
	files, err := filepath.Glob(filepath.Join(dir, "*"))
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// allocationsOf runs a command, and returns the number and the total size of its allocations.
func allocationsOf(t *testing.T, args []string) (count, bytes float64) {
	t.Helper()
	app, _, stderr := newCapturingApp()
	app.Out = io.Discard

	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	code := command.Main(append([]string{"kraftctl"}, args...), app)
	runtime.ReadMemStats(&after)
	if code > 1 {
		t.Fatalf("%q exited with code %d: %s", args, code, stderr)
	}
	return float64(after.Mallocs - before.Mallocs), float64(after.TotalAlloc - before.TotalAlloc)
}

// TestCostOfEachReplicaIsSmall compares two sizes of a cluster, so that the fixed costs cancel out.
// Allocations stand in for the time, which is too noisy to test.
func TestCostOfEachReplicaIsSmall(t *testing.T) {
	const (
		fewPartitions  = 5_000
		manyPartitions = 20_000
		addedReplicas  = 3 * (manyPartitions - fewPartitions)
	)
	small := writeClusterBackups(t, fewPartitions)
	large := writeClusterBackups(t, manyPartitions)

	tests := []struct {
		args               []string
		maxCount, maxBytes float64 // for each replica
	}{
		{args: []string{"recover", "plan", "--dead", "100,101,102", "--as-node", "100"}, maxCount: 6, maxBytes: 1500},
		{args: []string{"doctor"}, maxCount: 5, maxBytes: 1000},
	}
	for _, test := range tests {
		smallCount, smallBytes := allocationsOf(t, slices.Concat(test.args, small))
		largeCount, largeBytes := allocationsOf(t, slices.Concat(test.args, large))
		count := (largeCount - smallCount) / addedReplicas
		bytes := (largeBytes - smallBytes) / addedReplicas
		if count > test.maxCount || bytes > test.maxBytes {
			t.Errorf("%q makes %.1f allocations of %.0f bytes in total for each replica, want at most %.1f and %.0f",
				test.args, count, bytes, test.maxCount, test.maxBytes)
		}
	}
}
