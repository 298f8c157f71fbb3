package image_test

import (
	"errors"
	"io/fs"
	"testing"

	"github.com/kraftctl/kraftctl/internal/testkit/corpus"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A log as it was before an offset leads to the state at that offset, and ends with a whole batch.
func TestEarlierLogs(t *testing.T) {
	files := corpus.Load(t, archives, "snapshots", "quorum-3c2b")
	for _, node := range nodes(files) {
		log := openLog(t, files, node)
		begun, n := int64(0), 0
		for b, err := range log.Batches(0) {
			if err != nil {
				t.Fatal(err)
			}
			begun, n = b.BaseOffset, n+1
			if n%50 == 0 {
				checkEarlier(t, log, files, node, b.NextOffset(), b.NextOffset())
				checkEarlier(t, log, files, node, b.NextOffset()-1, begun)
			}
		}
	}
}

func checkEarlier(t *testing.T, log *metalog.Log, files fs.FS, node string, end, whole int64) {
	t.Helper()
	view, err := log.Earlier(files, end)
	var unknown *metalog.UnknownError
	if errors.As(err, &unknown) && end < unknown.Before {
		return
	}
	if err != nil {
		t.Fatalf("%s before %d: %v", node, end, err)
	}
	defer view.Close()
	then := openLog(t, view, node)
	logEnd, err := then.End()
	if err != nil || logEnd.Offset != whole {
		t.Errorf("%s before %d: it ends at %d, not %d (%v)", node, end, logEnd.Offset, whole, err)
	}
	if changes := image.Diff(load(t, log, whole), load(t, then, image.End)); len(changes) > 0 {
		t.Errorf("%s before %d: %d changes, %s first", node, end, len(changes), changes[0].Path)
	}
}
