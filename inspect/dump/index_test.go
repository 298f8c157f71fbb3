package dump_test

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/dump"
	"github.com/kraftctl/kraftctl/internal/testkit/corpus"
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
		if len(got) != 2 || got[0].Offset != 55 || got[0].Position != 4154 {
			t.Errorf("got %+v, want 2 entries, the first with offset 55 and position 4154", got)
		}
	})

	t.Run("time index with a range", func(t *testing.T) {
		opts := dump.Options{Filter: dump.Filter{Range: offsetRange(100, 200)}}
		got := dumpObjects(t, files, opts, stem+".timeindex")
		if len(got) == 0 || got[0].Offset < 100 || got[0].Time.IsZero() {
			t.Errorf("got %+v, want entries with a time, from offset 100 on", got)
		}
	})
}
