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
	secondSegment := metalog.PartitionDir + "/" + metalog.SegmentName(1)
	electedAtOffset1 := lab.NewNode(1).StartAt(1).Elect(1, 1, 1)
	twoSegments.Extra[secondSegment] = electedAtOffset1.Files()["node1/"+secondSegment].Data

	// A file is read in chunks, and the leader change must not be in the first chunk.
	const chunkSize = 256 << 10
	severalChunks := lab.NewNode(1)
	for severalChunks.Size() < 2*chunkSize+chunkSize/2 {
		severalChunks.Append(1, noOp)
	}
	severalChunks.Elect(1, 1, 1)

	missing := []metalog.DamageKind{"no-leader-change"}
	tests := []struct {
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
			node: severalChunks,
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
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if got := problemKinds(verify.Log(test.node.Log(t))); !slices.Equal(got, test.want) {
				t.Errorf("got problems %v, want %v", got, test.want)
			}
		})
	}
}
