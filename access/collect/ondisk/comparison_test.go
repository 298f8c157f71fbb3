package ondisk

import (
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

// TestVoterThatWillTruncateIsIncomplete uses a log that has all records now, because its snapshot
// covers the corrupt batch. Kafka will still delete the records after that snapshot.
func TestVoterThatWillTruncateIsIncomplete(t *testing.T) {
	const dir = "node/" + metalog.PartitionDir
	const name = "CRC in an old segment"
	i := slices.IndexFunc(corpus.Corruptions, func(c corpus.Corruption) bool { return c.Name == name })
	files := corpus.Corruptions[i].Apply(corpus.Load(t, "../../../inspect/verify/testdata", "startup-damage"))
	log, err := metalog.OpenLog(files, dir, dir)
	if err != nil {
		t.Fatal(err)
	}
	assessment, err := copies.AssessLogs([]*metalog.Log{log})
	if err != nil {
		t.Fatal(err)
	}

	if got := newLogComparison(assessment); !got.HasIncompleteVoter {
		t.Errorf("newLogComparison() = %+v, want an incomplete voter", got)
	}
}
