package image_test

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

// TestRecordsWithoutPartitions encodes the states that real clusters have written, and replays the
// result.
func TestRecordsWithoutPartitions(t *testing.T) {
	files := corpus.Load(t, corpusDir)
	for name := range files {
		dir, isLog := strings.CutSuffix(name, "/quorum-state")
		if !isLog {
			continue
		}
		log, err := metalog.OpenLog(files, dir, dir)
		if err != nil {
			t.Fatal(err)
		}
		states := image.States{Log: log, Skip: metadata.IsValidPartitionRecord}
		want, err := states.Before(image.End)
		if err != nil {
			t.Fatal(err)
		}

		builder := image.NewBuilder(image.Options{})
		for record, version := range want.RecordsWithoutPartitions() {
			decoded, _, err := metadata.Decode(metadata.AppendFramed(nil, record, version))
			if err != nil {
				t.Fatalf("%s: cannot decode %T: %v", dir, record, err)
			}
			builder.Apply(&metalog.Record{Record: decoded, Version: version})
		}

		got := builder.Image()
		got.Leader = want.Leader
		got.Voters = want.Voters
		got.KRaftVersion = want.KRaftVersion
		if changes := tree.Diff(want, got); len(changes) > 0 {
			t.Errorf("%s: the replayed records differ from the state: %+v", dir, changes)
		}
	}
}
