package verify_test

import (
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/internal/testkit/lab"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// problemKinds returns the kinds of all problems in r, in order.
func problemKinds(r *verify.Report) []metalog.DamageKind {
	var kinds []metalog.DamageKind
	for _, f := range r.Files {
		for _, p := range f.Problems {
			kinds = append(kinds, p.Kind)
		}
	}
	return kinds
}

func TestLeaderChangeMayBeAnywhereInItsEpoch(t *testing.T) {
	noOp := &metadata.NoOpRecord{}

	twoSegments := lab.NewNode(1).Append(1, noOp)
	second := metalog.PartitionDir + "/" + metalog.SegmentName(1)
	twoSegments.Extra[second] = lab.NewNode(1).StartAt(1).Elect(1, 1, 1).Files()["node1/"+second].Data

	// A file is read in chunks of 256 KiB.
	twoChunks := lab.NewNode(1)
	for twoChunks.Size() < 600<<10 {
		twoChunks.Append(1, noOp)
	}
	twoChunks.Elect(1, 1, 1)

	missing := []metalog.DamageKind{"no-leader-change"}
	for _, test := range []struct {
		name string
		node *lab.Node
		want []metalog.DamageKind
	}{
		{
			name: "second in the first epoch",
			node: lab.NewNode(1).Append(1, noOp).Elect(1, 1, 1),
			want: nil,
		},
		{
			name: "third in a later epoch",
			node: lab.NewNode(1).Elect(1, 1, 1).Append(2, noOp).Append(2, noOp).Elect(2, 1, 1),
			want: nil,
		},
		{
			name: "in the next segment",
			node: twoSegments,
			want: nil,
		},
		{
			name: "in a later chunk",
			node: twoChunks,
			want: nil,
		},
		{
			name: "only in the next epoch",
			node: lab.NewNode(1).Append(1, noOp).Elect(2, 1, 1),
			want: missing,
		},
		{
			name: "only in the previous epoch",
			node: lab.NewNode(1).Elect(1, 1, 1).Append(2, noOp),
			want: missing,
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			if got := problemKinds(verify.Log(test.node.Log(t))); !slices.Equal(got, test.want) {
				t.Errorf("got problems %v, want %v", got, test.want)
			}
		})
	}
}
