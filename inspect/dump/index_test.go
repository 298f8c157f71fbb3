package dump_test

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/dump"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

// TestIndexLikeKafka compares the dump of each kind of index with the output of
// kafka-dump-log 4.3.1.
func TestIndexLikeKafka(t *testing.T) {
	files := corpus.Load(t, corpusDir, "combined-1node", "edge")
	for _, kind := range []string{"index", "timeindex"} {
		t.Run(kind, func(t *testing.T) {
			// After the entries, Kafka lists mismatches with the segment. In kraftctl,
			// that is the job of inspect verify.
			want := string(files["edge/4.3.1/"+kind+".txt"].Data)
			want, _, _ = strings.Cut(want, "Found ")
			want, _, _ = strings.Cut(want, "Mismatches ")

			heading, _, _ := strings.Cut(want, "\n")
			path := strings.TrimPrefix(heading, "Dumping ")
			if got := dumpText(t, files, dump.Options{}, path); got != want {
				t.Errorf("got:\n%s\nwant:\n%s", got, want)
			}
		})
	}
}

func TestIndexJSON(t *testing.T) {
	files := corpus.Load(t, corpusDir, "combined-1node")
	stem := strings.TrimSuffix(logFile, ".log")

	t.Run("offset index with a limit", func(t *testing.T) {
		got := dumpObjects(t, files, dump.Options{Limit: 2}, stem+".index")
		if len(got) != 2 {
			t.Fatalf("got entries %+v, want the limit of 2", got)
		}

		// This is the first entry of the index that Kafka wrote.
		const (
			wantOffset   = 55
			wantPosition = 4154
		)
		first := got[0]
		if first.Offset != wantOffset {
			t.Errorf("offset of the first entry = %d, want %d", first.Offset, wantOffset)
		}
		if first.Position != wantPosition {
			t.Errorf("position of the first entry = %d, want %d", first.Position, wantPosition)
		}
	})

	t.Run("time index with a range", func(t *testing.T) {
		const (
			from = 100
			to   = 200
		)
		opts := dump.Options{Filter: dump.Filter{Range: offsetRange(from, to)}}
		got := dumpObjects(t, files, opts, stem+".timeindex")
		if len(got) == 0 {
			t.Fatal("got no entries, want at least one")
		}

		first := got[0]
		if first.Offset < from {
			t.Errorf("offset of the first entry = %d, want at least %d", first.Offset, from)
		}
		if first.Time.IsZero() {
			t.Errorf("first entry = %+v, want it to have a time", first)
		}
	})
}
