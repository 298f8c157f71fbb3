package copies_test

import (
	"testing"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

// Some Kafka versions write the first records of an epoch before its LeaderChange record.
// Such records are valid, but an epoch without any LeaderChange record is corrupt and ends
// the valid part of the log.
func TestValidPartIncludesEpochWithLateLeaderChange(t *testing.T) {
	const id = 1 // the only voter, which wins every election
	noOp := &metadata.NoOpRecord{}
	tests := []struct {
		name    string
		node    *lab.Node
		wantEnd int64
	}{
		{
			name:    "late LeaderChange in epoch 2",
			node:    lab.NewNode(id).Elect(1, id, id).Append(2, noOp).Elect(2, id, id).Append(2, noOp),
			wantEnd: 4, // all records
		},
		{
			name:    "no LeaderChange in epoch 2",
			node:    lab.NewNode(id).Elect(1, id, id).Append(2, noOp).Elect(3, id, id),
			wantEnd: 1, // only the first election
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			all, err := copies.Read([]*metalog.Log{test.node.Log(t)})
			if err != nil {
				t.Fatal(err)
			}
			if got := all[0].End; got != test.wantEnd {
				t.Errorf("the valid part ends at offset %d, want %d", got, test.wantEnd)
			}
		})
	}
}
