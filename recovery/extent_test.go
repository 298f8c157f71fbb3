package recovery

import (
	"encoding/binary"
	"fmt"
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// implausibleEpoch is a corrupt leader epoch, far above the epoch of any test node.
const implausibleEpoch = 1 << 20

// overwriteEpoch changes the leader epoch of the batch at byte position pos. The CRC does
// not cover this field.
func (n *node) overwriteEpoch(pos int, epoch uint32) *node {
	n.log = slices.Clone(n.log)
	binary.BigEndian.PutUint32(n.log[pos+batchEpochByte:], epoch)
	return n
}

// split moves the log from byte position pos onward to a second segment with the given
// base offset.
func (n *node) split(pos int, offset int64) *node {
	n.file(fmt.Sprintf("%s/%020d.log", metalog.PartitionDir, offset), n.log[pos:])
	n.log = n.log[:pos:pos]
	return n
}

// usableExtent describes the part of a log that a node can start from.
type usableExtent struct {
	start, end  int64 // offsets; end is exclusive
	epoch       int32 // the epoch at the end
	snapshots   int   // the number of usable snapshots
	isCut       bool  // some bytes of the segments are unusable
	isTruncated bool  // other data follows the usable part
}

// TestUsableExtent checks which part of a damaged log a node can start from.
func TestUsableExtent(t *testing.T) {
	// valid returns a log with offsets 0-4 in epoch 1 and offsets 5-7 in epoch 3.
	valid := func() *node {
		return newNode(1).elect(1, 1, 1, 2, 3).addNoOps(1, 4).elect(3, 1, 1, 2, 3).addNoOps(3, 2)
	}

	// positions[offset] is the byte position of the batch at offset in that log.
	var positions []int
	for batch, err := range valid().open(t).Batches(0) {
		if err != nil {
			t.Fatal(err)
		}

		positions = append(positions, int(batch.Position))
	}

	corruptBatch := func(n *node, offset int) *node {
		n.corruptByte(positions[offset] + batchRecordByte)
		return n
	}

	torn := valid()
	torn.log = torn.log[:len(torn.log)-5] // ends within the last batch
	padded := valid()
	padded.log = append(padded.log, make([]byte, 100)...)
	headerOnly := (&node{}).control(0, &metadata.SnapshotHeaderRecord{}).log

	tests := []struct {
		name string
		node *node
		want usableExtent
	}{
		{
			name: "valid",
			node: valid(),
			want: usableExtent{start: 0, end: 8, epoch: 3},
		},
		{
			name: "two segments",
			node: valid().split(positions[3], 3),
			want: usableExtent{start: 0, end: 8, epoch: 3},
		},
		{
			name: "a torn end",
			node: torn,
			want: usableExtent{start: 0, end: 7, epoch: 3, isCut: true, isTruncated: true},
		},
		{
			name: "zeros at the end",
			node: padded,
			want: usableExtent{start: 0, end: 8, epoch: 3},
		},
		{
			name: "damage in the middle",
			node: corruptBatch(valid(), 2),
			want: usableExtent{start: 0, end: 2, epoch: 1, isCut: true, isTruncated: true},
		},
		{
			name: "damage before a snapshot",
			node: corruptBatch(valid().snapshot(4, 1), 2),
			want: usableExtent{start: 3, end: 8, epoch: 3, snapshots: 1, isCut: true},
		},
		{
			name: "damage after a snapshot",
			node: corruptBatch(valid().snapshot(2, 1), 3),
			want: usableExtent{start: 0, end: 3, epoch: 1, snapshots: 1, isCut: true, isTruncated: true},
		},
		{
			name: "damage right after a snapshot",
			node: corruptBatch(valid().snapshot(2, 1), 2),
			want: usableExtent{start: 0, end: 2, epoch: 1, snapshots: 1, isCut: true, isTruncated: true},
		},
		{
			name: "a snapshot beyond the log",
			node: valid().snapshot(20, 3),
			want: usableExtent{start: 20, end: 20, epoch: 3, snapshots: 1, isCut: true},
		},
		{
			name: "a snapshot without a footer",
			node: valid().file(metalog.PartitionDir+"/"+metalog.SnapshotName(4, 1), headerOnly),
			want: usableExtent{start: 0, end: 8, epoch: 3},
		},
		{
			name: "the snapshot of a dynamic quorum",
			node: valid().snapshot(0, 0).snapshot(4, 1),
			want: usableExtent{start: 0, end: 8, epoch: 3, snapshots: 2},
		},
		{
			name: "an epoch too high in the middle",
			node: valid().overwriteEpoch(positions[2], implausibleEpoch),
			want: usableExtent{start: 0, end: 2, epoch: 1, isCut: true, isTruncated: true},
		},
		{
			name: "an epoch too high at its beginning",
			node: valid().overwriteEpoch(positions[5], implausibleEpoch),
			want: usableExtent{start: 0, end: 5, epoch: 1, isCut: true, isTruncated: true},
		},
		{
			name: "an epoch too high at a voter set",
			node: newNode(1).elect(1, 1, 1, 2).addNoOps(1, 1).addVoterSet(implausibleEpoch, 1, 2),
			want: usableExtent{start: 0, end: 2, epoch: 1, isCut: true, isTruncated: true},
		},
		{
			name: "an epoch that goes back",
			node: valid().overwriteEpoch(positions[6], 1),
			want: usableExtent{start: 0, end: 6, epoch: 3, isCut: true, isTruncated: true},
		},
		{
			name: "an epoch too high at the end",
			node: valid().overwriteEpoch(positions[7], implausibleEpoch),
			want: usableExtent{start: 0, end: 7, epoch: 3, isCut: true, isTruncated: true},
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			log := copiesOf(t, test.node)[0]
			if log.Prefix == nil {
				t.Fatal("the log has no usable prefix")
			}

			got := usableExtent{
				start:       log.Start,
				end:         log.End,
				epoch:       log.LastEpoch,
				snapshots:   len(log.Prefix.Snapshots),
				isCut:       log.Prefix.Cut > 0,
				isTruncated: log.Prefix.Truncated,
			}
			if got != test.want {
				t.Errorf("usable extent = %+v, want %+v", got, test.want)
			}
			checkPiecesAscend(t, log)
			checkReplaysCleanly(t, log)
		})
	}
}

// checkPiecesAscend checks that the readable ranges of log are not empty and are in order.
func checkPiecesAscend(t *testing.T, log *copies.Copy) {
	t.Helper()
	for i, piece := range log.Pieces {
		if piece.From >= piece.To {
			t.Errorf("piece %d = %+v, want a non-empty range", i, piece)
		}
		if i > 0 && piece.Base <= log.Pieces[i-1].Base {
			t.Errorf("pieces = %+v, want ascending order", log.Pieces)
		}
	}
}

// checkReplaysCleanly checks that the usable part of log has no open transaction and no
// undecodable record.
func checkReplaysCleanly(t *testing.T, log *copies.Copy) {
	t.Helper()
	valid, err := log.ValidLog()
	if err != nil {
		t.Fatal(err)
	}
	end, err := replay(valid)
	if err != nil {
		t.Fatal(err)
	}
	if end.openTransaction >= 0 {
		t.Errorf("a transaction is open at offset %d, want none", end.openTransaction)
	}
	if end.fatal != nil {
		t.Errorf("the log has the fatal record %+v, want none", *end.fatal)
	}
}

// TestNoUsableExtent uses logs that have neither a valid first record nor a snapshot that
// replaces it.
func TestNoUsableExtent(t *testing.T) {
	late := newNode(1)
	late.base = 100
	late.next = 100
	late.elect(4, 1, 1, 2, 3).addNoOps(4, 3)
	broken := newNode(1).elect(1, 1, 1, 2, 3)
	broken.corruptByte(batchRecordByte)
	tests := map[string]*node{
		"starts after offset 0": late,
		"corrupt first batch":   broken,
		"only formatted":        newNode(1).snapshot(0, 0),
	}

	for name, n := range tests {
		t.Run(name, func(t *testing.T) {
			if prefix := copiesOf(t, n)[0].Prefix; prefix != nil {
				t.Errorf("usable prefix = %+v, want none", prefix)
			}
		})
	}
}

// TestDoubtfulEpochDoesNotWin checks that a copy is not chosen because of a last epoch
// that exceeds the epoch in its quorum-state.
func TestDoubtfulEpochDoesNotWin(t *testing.T) {
	// Node 1 keeps only its first batch, so the corrupt epoch is the last one in its log.
	nodes := staticQuorumOfThree()
	nodes[0].overwriteEpoch(0, implausibleEpoch)
	firstBatchSize := newNode(1).elect(1, 1, 1, 2, 3).size()
	nodes[0].log = nodes[0].log[:firstBatchSize]
	opts := Options{Dead: []int32{2, 3}, Node: defaultSeedNode}

	t.Run("with the other logs", func(t *testing.T) {
		plan := mustPlan(t, opts, nodes...)
		if plan.Chosen.Name != "node3" {
			t.Errorf("source = %q, want %q", plan.Chosen.Name, "node3")
		}
		if plan.Seed.NodeID != 1 {
			t.Errorf("seed node = %d, want 1", plan.Seed.NodeID)
		}
		if plan.Loss.Safe {
			t.Error("Loss.Safe = true, want false because only dead voters have intact logs")
		}
	})

	t.Run("alone", func(t *testing.T) {
		plan := mustPlan(t, opts, nodes[0])
		if plan.Loss.Safe {
			t.Error("Loss.Safe = true, want false")
		}
		if plan.Loss.CertainEnd != 0 {
			t.Errorf("Loss.CertainEnd = %d, want 0", plan.Loss.CertainEnd)
		}
		if len(plan.Copies[0].Troubles) == 0 {
			t.Error("the log has no problems, want at least one")
		}
	})
}
