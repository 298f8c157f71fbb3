package tree_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

// TestAffectedPaths replays the logs of real clusters, and checks the affected paths of
// each metadata record.
func TestAffectedPaths(t *testing.T) {
	const minRecords = 100 // guards against a test that checks nothing

	files := corpus.Load(t, corpusDir, "combined-1node", "quorum-3c2b")
	nodes := []string{"combined-1node/4.3.1/node1", "quorum-3c2b/4.3.1/controller1"}
	for _, node := range nodes {
		t.Run(node, func(t *testing.T) {
			log := openLog(t, files, node)
			builder := image.NewBuilder(image.Options{})
			checked := 0
			for step, err := range log.Replay(metalog.Since(0), metalog.AllNoOps()) {
				if err != nil {
					t.Fatal(err)
				}
				if step.Control != nil || isTransactionMarker(step.Record.Record) {
					builder.Step(step)
					continue
				}
				applyAndCheckPaths(t, builder, step)
				checked++
			}

			if checked < minRecords {
				t.Errorf("checked %d records, want at least %d", checked, minRecords)
			}
			if changes := tree.Diff(builder.Image(), load(t, log, image.End)); len(changes) > 0 {
				t.Errorf("got differences from Load: %+v, want none", changes)
			}
		})
	}
}

// applyAndCheckPaths applies a metadata record, and checks that one of its affected paths
// exists before or after it is applied.
func applyAndCheckPaths(t *testing.T, builder *image.Builder, step *metalog.Step) {
	t.Helper()
	rec := step.Record.Record

	// Decoded strings alias the read buffer, so keep copies.
	var paths []string
	for _, path := range tree.AffectedPaths(builder.Image(), rec) {
		paths = append(paths, strings.Clone(path))
	}

	existedBefore := anyPathExists(builder.Image(), paths)
	builder.Step(step)

	if len(paths) == 0 {
		if _, isNoOp := rec.(*metadata.NoOpRecord); !isNoOp {
			t.Errorf("offset %d: %T has no paths, want at least one", step.Offset, rec)
		}
		return
	}
	if existedBefore || isDeletion(rec) {
		return
	}
	if !anyPathExists(builder.Image(), paths) {
		t.Errorf("offset %d: none of the paths %q exists before or after %T", step.Offset, paths, rec)
	}
}

// isTransactionMarker reports whether a record begins or ends a transaction.
func isTransactionMarker(rec metadata.Record) bool {
	switch rec.(type) {
	case *metadata.BeginTransactionRecord, *metadata.EndTransactionRecord, *metadata.AbortTransactionRecord:
		return true
	}
	return false
}

// isDeletion reports whether rec is a deletion, which may refer to a missing entry.
func isDeletion(rec metadata.Record) bool {
	switch r := rec.(type) {
	case *metadata.ConfigRecord:
		return !r.Value.Valid
	case *metadata.ClientQuotaRecord:
		return r.Remove
	}
	return false
}

func anyPathExists(img *image.Image, paths []string) bool {
	root := tree.Root(img)
	return slices.ContainsFunc(paths, func(p string) bool { return root.Find(p) != nil })
}
