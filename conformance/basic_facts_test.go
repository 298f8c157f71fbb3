//go:build conformance

package conformance

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestFacts runs the steps of "make facts" on the newest Kafka release. KafkaFacts.java
// extracts tables, such as the configuration keys, from Kafka's jars, and a generator compares
// them with the tables in kraft/release. The two must already agree.
func TestFacts(t *testing.T) {
	beginParallel(t)
	source, err := filepath.Abs("../cmd/internal/gen/facts/KafkaFacts.java")
	if err != nil {
		t.Fatal(err)
	}
	facts := newestKafka(t).tool(t, source).mustSucceed(t, "KafkaFacts.java").stdout

	table := filepath.Join(t.TempDir(), "table.go")
	generator := exec.Command("go", "run", "../cmd/internal/gen/facts", table, "../kraft/metadata/schema")
	generator.Stdin = strings.NewReader(facts)
	if out, err := generator.CombinedOutput(); err != nil || len(out) > 0 {
		t.Fatalf("the tables differ from the jars (error: %v):\n%s", err, out)
	}
	runCommand(t, "", "diff", "../kraft/release/configkeys_table.go", table).mustSucceed(t,
		"diff of the configuration keys")
}
