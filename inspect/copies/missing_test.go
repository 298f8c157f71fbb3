package copies_test

import (
	"testing"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/testkit/lab"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

func TestCopyWithDeletedSegmentIsIncomplete(t *testing.T) {
	// The log of the node ends before offset 2. A leftover file can show that a later
	// segment once existed.
	wantCompleteByLeftover := map[string]bool{
		"00000000000000000002.snapshot": true,
		"00000000000000000009.snapshot": false,
		"00000000000000000002.index":    false,
	}

	for leftover, wantComplete := range wantCompleteByLeftover {
		node := lab.NewNode(1).Elect(1, 1, 1).Append(1, &metadata.NoOpRecord{})
		node.Extra[metalog.PartitionDir+"/"+leftover] = nil

		assessment, err := copies.AssessLogs([]*metalog.Log{node.Log(t)})
		if err != nil {
			t.Fatal(err)
		}
		if c := assessment.Best(); c.IsComplete() != wantComplete {
			t.Errorf("with %s: got findings %v, want a complete copy: %t", leftover, c.Findings, wantComplete)
		}
	}
}
