package copies_test

import (
	"testing"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/testkit/lab"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

func TestValidPartIncludesEpochWithLateLeaderChange(t *testing.T) {
	noOp := &metadata.NoOpRecord{}
	tests := []struct {
		name    string
		node    *lab.Node
		wantEnd int64
	}{
		{
			name:    "late LeaderChange",
			node:    lab.NewNode(1).Elect(1, 1, 1).Append(2, noOp).Elect(2, 1, 1).Append(2, noOp),
			wantEnd: 4,
		},
		{
			name:    "no LeaderChange",
			node:    lab.NewNode(1).Elect(1, 1, 1).Append(2, noOp).Elect(3, 1, 1),
			wantEnd: 1,
		},
	}

	for _, test := range tests {
		read, err := copies.Read([]*metalog.Log{test.node.Log(t)})
		if err != nil {
			t.Fatal(err)
		}
		if got := read[0].End; got != test.wantEnd {
			t.Errorf("%s: the valid part ends at offset %d, want %d", test.name, got, test.wantEnd)
		}
	}
}
