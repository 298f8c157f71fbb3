package copies

import (
	"path/filepath"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

// TestEndAfterStartupMatchesKafka compares the predicted end of a damaged log with the offset
// at which Kafka continued. See TestStartUpOnDamage in package conformance.
func TestEndAfterStartupMatchesKafka(t *testing.T) {
	const dir = "node/" + metalog.PartitionDir
	files := corpus.Load(t, filepath.Join("..", "verify", "testdata"), "startup-damage")

	for _, corruption := range corpus.Corruptions {
		t.Run(corruption.Name, func(t *testing.T) {
			log, err := metalog.OpenLog(corruption.Apply(files), dir, dir)
			if err != nil {
				t.Fatal(err)
			}
			all, err := Read([]*metalog.Log{log})
			if err != nil {
				t.Fatal(err)
			}

			if !corruption.Starts {
				return // Kafka fails to start, so there is no offset to compare with
			}
			if got := all[0].endAfterStartup.Offset; got != corruption.EndOffset {
				t.Errorf("end offset after startup = %d, want %d", got, corruption.EndOffset)
			}
		})
	}
}
