package copies

import (
	"path/filepath"
	"testing"

	"github.com/kraftctl/kraftctl/internal/testkit/corpus"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// What is taken to remain of a damaged log is what Kafka kept of it, see TestStartUpOnDamage in package conformance.
func TestKafkaKeepsOfADamagedLog(t *testing.T) {
	files := corpus.Load(t, filepath.Join("..", "verify", "testdata"), "startup-damage")
	for _, c := range corpus.SpoiledDirectories {
		log, err := metalog.OpenLog(c.Spoil(files), "node/"+metalog.PartitionDir, "node/"+metalog.PartitionDir)
		if err != nil {
			t.Fatal(err)
		}
		copies, err := Read([]*metalog.Log{log})
		if err != nil {
			t.Fatal(err)
		}
		if got := copies[0].keeps.Offset; c.Starts && got != c.End {
			t.Errorf("%s: it keeps what is before offset %d; Kafka went on at offset %d", c.Name, got, c.End)
		}
	}
}
