//go:build unix

package command_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// TestEnsureAfterCleanShutdown damages the partition.metadata file of one replica on a
// broker that was shut down cleanly. By default, ensure notices only a change that also
// modifies the replica's directory. With --strict, it reads the file regardless.
func TestEnsureAfterCleanShutdown(t *testing.T) {
	// Truncating a file does not change its directory, unlike deleting it.
	truncate := func(name string) error { return os.Truncate(name, 0) }

	const exitConflict = 3

	tests := []struct {
		name     string
		change   func(topicIDFile string) error
		flags    string
		wantCode int
		wantText string
	}{
		{name: "deleted file", change: os.Remove, wantCode: exitConflict, wantText: "[stray-replica]"},
		{name: "truncated file", change: truncate, wantCode: 0, wantText: "already formatted"},
		{name: "strict", change: truncate, flags: "--strict", wantCode: exitConflict, wantText: "is empty"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			broker, err := simulate.WriteBroker(t.TempDir(), simulate.BrokerOptions{
				Log:      simulate.Options{Size: 4 << 10, SegmentSize: 1 << 20, Seed: 1, Partitions: 1000},
				Segments: 2,
			})
			if err != nil {
				t.Fatal(err)
			}
			if err := test.change(filepath.Join(broker.Replicas[0], "partition.metadata")); err != nil {
				t.Fatal(err)
			}

			invocation := fmt.Sprintf("kraftctl ensure --kafka-version 4.3 -c %s -t %s %s",
				broker.ConfigFile, broker.ClusterID, test.flags)
			code, output := runExpanded(t, invocation, nil)
			if code != test.wantCode {
				t.Errorf("%s: exit code = %d, want %d; output:\n%s", invocation, code, test.wantCode, output)
			}
			if !strings.Contains(output, test.wantText) {
				t.Errorf("%s: output = %q, want it to contain %q", invocation, output, test.wantText)
			}
		})
	}
}
