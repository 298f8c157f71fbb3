package verify_test

import (
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/internal/testkit/lab"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// Every epoch needs a LeaderChange record, but other records may precede it.
func TestLeaderChangeMayBeAnywhereInItsEpoch(t *testing.T) {
	const nodeID = 1 // the leader and the only voter
	const firstEpoch, secondEpoch = 1, 2
	noOp := &metadata.NoOpRecord{}

	// The first segment has a record at offset 0, and the second has the leader change.
	twoSegments := lab.NewNode(nodeID).Append(firstEpoch, noOp)
	secondSegment := metalog.PartitionDir + "/" + metalog.SegmentName(1)
	electedAtOffset1 := lab.NewNode(nodeID).StartAt(1).Elect(firstEpoch, nodeID, nodeID)
	twoSegments.Extra[secondSegment] = electedAtOffset1.Files()["node1/"+secondSegment].Data

	// A file is read in chunks. This log has its leader change in the third chunk.
	const chunkSize = 256 << 10
	severalChunks := lab.NewNode(nodeID)
	for severalChunks.Size() < 2*chunkSize+chunkSize/2 {
		severalChunks.Append(firstEpoch, noOp)
	}
	severalChunks.Elect(firstEpoch, nodeID, nodeID)

	missing := []metalog.DamageKind{"no-leader-change"}
	tests := []struct {
		name string
		node *lab.Node
		want []metalog.DamageKind
	}{
		{
			name: "second in the first epoch",
			node: lab.NewNode(nodeID).Append(firstEpoch, noOp).Elect(firstEpoch, nodeID, nodeID),
			want: nil,
		},
		{
			name: "third in a later epoch",
			node: lab.NewNode(nodeID).
				Elect(firstEpoch, nodeID, nodeID).
				Append(secondEpoch, noOp).
				Append(secondEpoch, noOp).
				Elect(secondEpoch, nodeID, nodeID),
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
			node: lab.NewNode(nodeID).Append(firstEpoch, noOp).Elect(secondEpoch, nodeID, nodeID),
			want: missing,
		},
		{
			name: "only in the previous epoch",
			node: lab.NewNode(nodeID).Elect(firstEpoch, nodeID, nodeID).Append(secondEpoch, noOp),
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
