package verify_test

import (
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/internal/testkit/lab"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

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
	twoSegments.Extra[second] = lab.NewNode(1).From(1).Elect(1, 1, 1).Files()["node1/"+second].Data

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
		{"second in the first epoch", lab.NewNode(1).Append(1, noOp).Elect(1, 1, 1), nil},
		{"third in a later epoch", lab.NewNode(1).Elect(1, 1, 1).Append(2, noOp).Append(2, noOp).Elect(2, 1, 1), nil},
		{"in the next segment", twoSegments, nil},
		{"in a later chunk", twoChunks, nil},
		{"only in the next epoch", lab.NewNode(1).Append(1, noOp).Elect(2, 1, 1), missing},
		{"only in the previous epoch", lab.NewNode(1).Elect(1, 1, 1).Append(2, noOp), missing},
	} {
		if got := problemKinds(verify.Log(test.node.Log(t))); !slices.Equal(got, test.want) {
			t.Errorf("LeaderChange %s: got problems %v, want %v", test.name, got, test.want)
		}
	}
}
