//go:build conformance

package conformance

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/testkit/sampling"
)

// TestBigLog verifies that Kafka's dump tool reads a generated large log without errors,
// and that kraftctl prints the same text. It logs the time that each tool takes.
func TestBigLog(t *testing.T) {
	beginParallel(t)
	const version = "4.3.1"
	dir := t.TempDir()
	segment := filepath.Join(dir, "00000000000000000000.log")
	size := "16MiB"
	if sampling.IsFullSuite() {
		size = "64MiB"
	}
	runCommand(t, "..", "go", "run", "./cmd/internal/gen/biglog", "--size", size, "--seed", "1", segment).
		mustSucceed(t, "biglog")
	args := []string{"--cluster-metadata-decoder", "--files", segment}

	kafkaStart := time.Now()
	want := dumpTool(t, fetchKafka(t, version), args...).mustSucceed(t, "Kafka's dump")
	t.Logf("Kafka's dump took %v", time.Since(kafkaStart).Round(time.Millisecond))
	for _, complaint := range []string{"isvalid: false", "Error at", "Non-consecutive", "invalid bytes"} {
		if strings.Contains(want.stdout, complaint) || strings.Contains(want.stderr, complaint) {
			t.Errorf("Kafka's dump of the generated log contains %q", complaint)
		}
	}

	// kraftctl acts as the Kafka tool under whose name it is run.
	link := filepath.Join(dir, "kafka-dump-log")
	if err := os.Symlink(kraftctl(t), link); err != nil {
		t.Fatal(err)
	}
	command := append([]string{"KRAFTCTL_KAFKA_VERSION=" + version, link}, args...)

	kraftctlStart := time.Now()
	got := runCommand(t, dir, "env", command...).mustSucceed(t, "kraftctl's dump")
	t.Logf("kraftctl's dump took %v", time.Since(kraftctlStart).Round(time.Millisecond))

	// The dumps are too large to print.
	if got.stdout != want.stdout {
		t.Errorf("kraftctl's dump (%d bytes) differs from Kafka's (%d bytes)", len(got.stdout), len(want.stdout))
	}
}
