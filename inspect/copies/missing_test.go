package copies_test

import (
	"testing"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

// The log of the node ends before offset 2. A leftover file can show that a later segment
// once existed, in which case the copy of the log must be reported as incomplete.
func TestCopyWithDeletedSegmentIsIncomplete(t *testing.T) {
	tests := []struct {
		name         string
		leftover     string
		wantComplete bool
	}{
		{name: "producer snapshot at the log end", leftover: "00000000000000000002.snapshot", wantComplete: true},
		{name: "producer snapshot after the log end", leftover: "00000000000000000009.snapshot", wantComplete: false},
		{name: "index without its segment", leftover: "00000000000000000002.index", wantComplete: false},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			const (
				id    = 1 // the only voter, and therefore the leader
				epoch = 1
			)
			node := lab.NewNode(id).Elect(epoch, id, id).Append(epoch, &metadata.NoOpRecord{})
			node.Extra[metalog.PartitionDir+"/"+test.leftover] = nil // an empty file

			assessment, err := copies.AssessLogs([]*metalog.Log{node.Log(t)})
			if err != nil {
				t.Fatal(err)
			}
			best := assessment.Best()
			if got := best.IsComplete(); got != test.wantComplete {
				t.Errorf("IsComplete() = %t, want %t; findings: %v", got, test.wantComplete, best.Findings)
			}
		})
	}
}
