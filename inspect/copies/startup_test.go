package copies

import (
	"path/filepath"
	"testing"

	"github.com/kraftctl/kraftctl/internal/testkit/corpus"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// TestEndAfterStartupMatchesKafka compares the predicted end of a damaged log with the offset
// at which Kafka continued. See TestStartUpOnDamage in package conformance.
func TestEndAfterStartupMatchesKafka(t *testing.T) {
	files := corpus.Load(t, filepath.Join("..", "verify", "testdata"), "startup-damage")
	for _, c := range corpus.Corruptions {
		log, err := metalog.OpenLog(c.Apply(files), "node/"+metalog.PartitionDir, "node/"+metalog.PartitionDir)
		if err != nil {
			t.Fatal(err)
		}
		copies, err := Read([]*metalog.Log{log})
		if err != nil {
			t.Fatal(err)
		}

		if got := copies[0].endAfterStartup.Offset; c.Starts && got != c.EndOffset {
			t.Errorf("%s: end offset after startup = %d, want %d", c.Name, got, c.EndOffset)
		}
	}
}
