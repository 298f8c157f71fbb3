package verify_test

import (
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

// The logs in this file belong to a node that is the leader and the only voter.
const (
	nodeID      = 1
	firstEpoch  = 1
	secondEpoch = 2
)

// electedInSecondSegment returns a node whose first segment has a record at offset 0, and
// whose second segment has the leader change of the same epoch.
func electedInSecondSegment() *lab.Node {
	const baseOffset = 1
	segment := metalog.PartitionDir + "/" + metalog.SegmentName(baseOffset)
	source := lab.NewNode(nodeID).StartAt(baseOffset).Elect(firstEpoch, nodeID, nodeID)

	node := lab.NewNode(nodeID).Append(firstEpoch, &metadata.NoOpRecord{})
	node.Extra[segment] = source.Files()[source.Dir()+"/"+segment].Data
	return node
}

// electedInThirdChunk returns a node whose leader change is in the third of the chunks in
// which a segment is read.
func electedInThirdChunk() *lab.Node {
	const chunkSize = 256 << 10
	node := lab.NewNode(nodeID)
	for node.Size() < 2*chunkSize+chunkSize/2 {
		node.Append(firstEpoch, &metadata.NoOpRecord{})
	}
	return node.Elect(firstEpoch, nodeID, nodeID)
}

// Every epoch needs a LeaderChange record, but other records may precede it.
func TestLeaderChangeMayBeAnywhereInItsEpoch(t *testing.T) {
	noOp := &metadata.NoOpRecord{}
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
			node: electedInSecondSegment(),
			want: nil,
		},
		{
			name: "in a later chunk",
			node: electedInThirdChunk(),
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
