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
	for _, test := range []struct {
		name    string
		node    *lab.Node
		wantEnd int64
	}{
		{"late LeaderChange", lab.NewNode(1).Elect(1, 1, 1).Append(2, noOp).Elect(2, 1, 1).Append(2, noOp), 4},
		{"no LeaderChange", lab.NewNode(1).Elect(1, 1, 1).Append(2, noOp).Elect(3, 1, 1), 1},
	} {
		read, err := copies.Read([]*metalog.Log{test.node.Log(t)})
		if err != nil {
			t.Fatal(err)
		}
		if got := read[0].End; got != test.wantEnd {
			t.Errorf("%s: the valid part ends at offset %d, want %d", test.name, got, test.wantEnd)
		}
	}
}
