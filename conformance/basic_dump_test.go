//go:build conformance

package conformance

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestDumpCheckpoints verifies that Kafka's dump tool accepts every checkpoint that format
// writes, and prints the same text as inspect dump.
func TestDumpCheckpoints(t *testing.T) {
	t.Parallel()
	for _, version := range []string{"3.9.2", "4.3.1", newestVersion} {
		t.Run(version, func(t *testing.T) {
			beginParallel(t)
			n := newNode(t, fetchKafka(t, version), 1, combinedRoles)
			dynamicQuorum(t, n)
			n.format(t, "--standalone")
			for _, checkpoint := range listCheckpoints(t, n.logDir) {
				mustMatchKafkaDump(t, n.kafka, checkpoint)
			}
		})
	}
}

// TestDumpLog verifies that inspect dump prints the same text as Kafka's dump tool for the
// log of a node that has run.
func TestDumpLog(t *testing.T) {
	beginParallel(t)
	n := newNode(t, fetchKafka(t, "4.3.1"), 1, combinedRoles)
	staticQuorum(t, n)
	n.format(t)
	startAll(t, n)
	mustRoundTripRecord(t, n.address())
	n.stop(t)
	mustMatchKafkaDump(t, n.kafka, filepath.Join(n.logDir, "__cluster_metadata-0", "00000000000000000000.log"))
}

// listCheckpoints lists the checkpoint files of a formatted directory.
func listCheckpoints(t *testing.T, dir string) []string {
	t.Helper()
	var found []string
	for _, pattern := range []string{"bootstrap.checkpoint", "__cluster_metadata-0/*.checkpoint"} {
		files, err := filepath.Glob(filepath.Join(dir, pattern))
		if err != nil {
			t.Fatal(err)
		}
		found = append(found, files...)
	}
	if len(found) == 0 {
		t.Fatalf("no checkpoint in %s", dir)
	}
	return found
}

// mustMatchKafkaDump compares the text of Kafka's dump tool with that of kraftctl inspect dump.
func mustMatchKafkaDump(t *testing.T, k *kafkaRelease, file string) {
	t.Helper()
	want := dumpTool(t, k, "--cluster-metadata-decoder", "--files", file).mustSucceed(t, "Kafka's dump").stdout
	if strings.Contains(want, "isvalid: false") || !strings.Contains(want, "isvalid: true") {
		t.Errorf("Kafka's dump does not report %s as valid:\n%s", filepath.Base(file), want)
	}

	// A run that only checks the harness does not use kraftctl.
	if os.Getenv("KRAFTCTL_CONFORMANCE_FORMATTER") == "kafka" {
		return
	}
	got := runCommand(t, t.TempDir(), kraftctl(t), "inspect", "dump", file, "--output", "kafka").
		mustSucceed(t, "inspect dump").stdout
	if got != want {
		t.Errorf("the dumps of %s differ\nkraftctl:\n%s\nKafka's:\n%s", filepath.Base(file), got, want)
	}
}
