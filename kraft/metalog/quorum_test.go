package metalog_test

import (
	"path"
	"testing"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/internal/testkit/corpus"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// TestQuorumMarshalMatchesKafka verifies that every quorum-state file in the corpus is
// reproduced byte for byte.
func TestQuorumMarshalMatchesKafka(t *testing.T) {
	filesByVersion := map[int16]int{}
	for name, file := range corpus.Load(t, corpusDir) {
		if path.Base(name) != "quorum-state" {
			continue
		}

		q, err := metalog.ParseQuorum(file.Data)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}

		filesByVersion[q.DataVersion]++
		if got := q.Marshal(); string(got) != string(file.Data) {
			t.Errorf("%s:\n got %s\nwant %s", name, got, file.Data)
		}
	}

	// Make sure that the corpus covers both formats.
	if got := filesByVersion[0]; got < 10 {
		t.Errorf("compared %d files of version 0, want at least 10", got)
	}
	if got := filesByVersion[1]; got < 4 {
		t.Errorf("compared %d files of version 1, want at least 4", got)
	}
}

func TestQuorumRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		number := rapid.Int32Range(-1, 1<<30)
		q := metalog.Quorum{
			LeaderID:    number.Draw(t, "leader"),
			LeaderEpoch: number.Draw(t, "epoch"),
			VotedID:     number.Draw(t, "voted"),
		}
		if rapid.Bool().Draw(t, "dynamic") {
			q.DataVersion = 1
			copy(q.VotedDirectoryID[:], rapid.SliceOfN(rapid.Byte(), 16, 16).Draw(t, "directory"))
		} else {
			q.ClusterID = rapid.StringMatching(`[A-Za-z0-9_-]{0,22}`).Draw(t, "cluster")
			q.AppliedOffset = rapid.Int64Range(0, 1<<40).Draw(t, "applied")
			q.Voters = rapid.SliceOfN(number, 1, 5).Draw(t, "voters")
		}

		encoded := q.Marshal()
		parsed, err := metalog.ParseQuorum(encoded)
		if err != nil {
			t.Fatalf("ParseQuorum(%s): %v", encoded, err)
		}
		if got := parsed.Marshal(); string(got) != string(encoded) {
			t.Fatalf("Marshal() after ParseQuorum = %s, want %s", got, encoded)
		}
	})
}
