package image_test

import (
	"errors"
	"io/fs"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/metalog/rewind"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

// TestEarlierLogs checks rewind.Before, which returns a view of the files with only the
// batches before an offset. The log in that view must end at a batch boundary and replay
// to the state at that boundary.
func TestEarlierLogs(t *testing.T) {
	const sampleInterval = 50 // checking every batch would take too long

	files := corpus.Load(t, corpusDir, "snapshots", "quorum-3c2b")
	for _, node := range corpusNodes(t, files) {
		t.Run(node, func(t *testing.T) {
			log := openLog(t, files, node)

			batches := 0
			for batch, err := range log.Batches(0) {
				if err != nil {
					t.Fatal(err)
				}

				batches++
				if batches%sampleInterval != 0 {
					continue
				}

				// A view includes a batch only if it includes the batch's last record.
				checkEarlier(t, log, files, node, batch.NextOffset(), batch.NextOffset())
				checkEarlier(t, log, files, node, batch.LastOffset(), batch.BaseOffset)
			}
		})
	}
}

// checkEarlier checks that the view of log before end has the log end offset wantEnd.
func checkEarlier(t *testing.T, log *metalog.Log, files fs.FS, node string, end, wantEnd int64) {
	t.Helper()
	view, err := rewind.Before(log, files, end)
	var unknown *metalog.UnknownError
	if errors.As(err, &unknown) && end < unknown.Before {
		// The log no longer reaches back to this offset.
		return
	}
	if err != nil {
		t.Fatalf("Before(%d): %v", end, err)
	}
	defer view.Close()

	earlier := openLog(t, view, node)
	logEnd, err := earlier.End()
	if err != nil {
		t.Fatalf("Before(%d): End: %v", end, err)
	}
	if logEnd.Offset != wantEnd {
		t.Errorf("Before(%d): end offset = %d, want %d", end, logEnd.Offset, wantEnd)
	}

	want := load(t, log, wantEnd)
	got := load(t, earlier, image.End)
	if changes := tree.Diff(want, got); len(changes) > 0 {
		t.Errorf("Before(%d): got %d differences starting at %s, want none", end, len(changes), changes[0].Path)
	}
}
