package verify_test

import (
	"maps"
	"testing"

	"github.com/kraftctl/kraftctl/testkit/corpus"
)

// TestTopicPartition verifies the log of a compacted topic from a real broker. Records that
// compaction or retention has removed are not damage, but corrupt files are.
func TestTopicPartition(t *testing.T) {
	const (
		dir     = "orders-0"
		segment = dir + "/00000000000000000150.log"
		index   = dir + "/00000000000000000150.index"
	)
	original := corpus.Load(t, "testdata", "topic")

	t.Run("compacted", func(t *testing.T) {
		report := verifyDir(t, original, dir)
		if !report.Valid {
			t.Errorf("got problems %v, want none", problemKinds(report))
		}
		const minFiles = 10 // ensures that the log was not valid merely because it was skipped
		if len(report.Files) < minFiles {
			t.Errorf("verified %d files, want at least %d", len(report.Files), minFiles)
		}
	})

	t.Run("first segment deleted by retention", func(t *testing.T) {
		files := maps.Clone(original)
		delete(files, dir+"/00000000000000000000.log")
		if report := verifyDir(t, files, dir); !report.Valid {
			t.Errorf("got problems %v, want none", problemKinds(report))
		}
	})

	const batchByte = 400 // a position that the checksum of a batch covers
	tests := []damageTest{
		{name: "corrupt batch", damage: flipBits(segment, batchByte, 1), wantFile: segment, wantKind: "bad-crc"},
		{
			name:     "corrupt index",
			damage:   flipBits(index, indexPositionByte, 1),
			wantFile: index,
			wantKind: "index-entry",
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			files := maps.Clone(original)
			test.damage(files)

			report := verifyDir(t, files, dir)
			test.check(t, report)
			if len(report.StartUps) > 0 {
				t.Errorf("got startup forecast %+v, want none for a topic", report.StartUps[0])
			}
		})
	}
}
