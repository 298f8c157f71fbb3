package verify_test

import (
	"maps"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/internal/testkit/corpus"
)

// TestTopicPartition checks the log of a compacted topic of a real broker: what is missing in it by design is no damage, what is broken is.
func TestTopicPartition(t *testing.T) {
	const dir = "orders-0"
	original := corpus.Load(t, "testdata", "topic")
	if r := verifyDir(t, original, dir); !r.Valid || len(r.Files) < 10 {
		t.Errorf("%d files, valid: %t", len(r.Files), r.Valid)
	}
	for _, c := range []struct {
		name  string
		spoil func(fstest.MapFS)
		file  string
		kind  string
	}{
		{"CRC", flip(dir+"/00000000000000000150.log", 400, 1), dir + "/00000000000000000150.log", "bad-crc"},
		{"index", flip(dir+"/00000000000000000150.index", 7, 1), dir + "/00000000000000000150.index", "index-entry"},
	} {
		files := maps.Clone(original)
		c.spoil(files)
		r := verifyDir(t, files, dir)
		checkSpoiled(t, c.name, r, c.file, c.kind)
		if len(r.StartUps) > 0 {
			t.Errorf("%s: %v", c.name, r.StartUps[0])
		}
	}
	files := maps.Clone(original)
	delete(files, dir+"/00000000000000000000.log")
	if r := verifyDir(t, files, dir); !r.Valid {
		t.Error("a first segment that retention removed is damage")
	}
}
