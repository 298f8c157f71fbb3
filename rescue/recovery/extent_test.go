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

// overwriteEpoch changes the leader epoch of the batch at byte position pos. The CRC does
// not cover this field.
func (n *node) overwriteEpoch(pos int, epoch uint32) *node {
	n.log = slices.Clone(n.log)
	binary.BigEndian.PutUint32(n.log[pos+12:], epoch)
	return n
}

// split moves the log from byte position pos onward to a second segment with the given
// base offset.
func (n *node) split(pos int, offset int64) *node {
	n.file(fmt.Sprintf("%s/%020d.log", metalog.PartitionDir, offset), n.log[pos:])
	n.log = n.log[:pos:pos]
	return n
}

func extentOf(t *testing.T, n *node) *copies.Prefix { return copiesOf(t, n)[0].Prefix }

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
		const recordByte = 65 // past the batch header, and covered by the CRC
		n.corruptByte(positions[offset] + recordByte)
		return n
	}

	torn := valid()
	torn.log = torn.log[:len(torn.log)-5]
	padded := valid()
	padded.log = append(padded.log, make([]byte, 100)...)
	headerOnly := (&node{}).control(0, &metadata.SnapshotHeaderRecord{}).log

	tests := []struct {
		name       string
		node       *node
		start, end int64
		epoch      int32
		snapshots  int
		cut, torn  bool
	}{
		{name: "valid", node: valid(), start: 0, end: 8, epoch: 3, snapshots: 0},
		{
			name:      "two segments",
			node:      valid().split(positions[3], 3),
			start:     0,
			end:       8,
			epoch:     3,
			snapshots: 0,
		},
		{
			name:      "a torn end",
			node:      torn,
			start:     0,
			end:       7,
			epoch:     3,
			snapshots: 0,
			cut:       true,
			torn:      true,
		},
		{name: "zeros at the end", node: padded, start: 0, end: 8, epoch: 3, snapshots: 0},
		{
			name:      "damage in the middle",
			node:      corruptBatch(valid(), 2),
			start:     0,
			end:       2,
			epoch:     1,
			snapshots: 0,
			cut:       true,
			torn:      true,
		},
		{
			name:      "damage before a snapshot",
			node:      corruptBatch(valid().snapshot(4, 1), 2),
			start:     3,
			end:       8,
			epoch:     3,
			snapshots: 1,
			cut:       true,
		},
		{
			name:      "damage after a snapshot",
			node:      corruptBatch(valid().snapshot(2, 1), 3),
			start:     0,
			end:       3,
			epoch:     1,
			snapshots: 1,
			cut:       true,
			torn:      true,
		},
		{
			name:      "damage right after a snapshot",
			node:      corruptBatch(valid().snapshot(2, 1), 2),
			start:     0,
			end:       2,
			epoch:     1,
			snapshots: 1,
			cut:       true,
			torn:      true,
		},
		{
			name:      "a snapshot beyond the log",
			node:      valid().snapshot(20, 3),
			start:     20,
			end:       20,
			epoch:     3,
			snapshots: 1,
			cut:       true,
		},
		{
			name:      "a snapshot without a footer",
			node:      valid().file(metalog.PartitionDir+"/"+metalog.SnapshotName(4, 1), headerOnly),
			start:     0,
			end:       8,
			epoch:     3,
			snapshots: 0,
		},
		{
			name:      "the snapshot of a dynamic quorum",
			node:      valid().snapshot(0, 0).snapshot(4, 1),
			start:     0,
			end:       8,
			epoch:     3,
			snapshots: 2,
		},
		{
			name:      "an epoch too high in the middle",
			node:      valid().overwriteEpoch(positions[2], 1<<20),
			start:     0,
			end:       2,
			epoch:     1,
			snapshots: 0,
			cut:       true,
			torn:      true,
		},
		{
			name:      "an epoch too high at its beginning",
			node:      valid().overwriteEpoch(positions[5], 1<<20),
			start:     0,
			end:       5,
			epoch:     1,
			snapshots: 0,
			cut:       true,
			torn:      true,
		},
		{
			name:      "an epoch too high at a voter set",
			node:      newNode(1).elect(1, 1, 1, 2).addNoOps(1, 1).addVoterSet(1<<20, 1, 2),
			start:     0,
			end:       2,
			epoch:     1,
			snapshots: 0,
			cut:       true,
			torn:      true,
		},
		{
			name:      "an epoch that goes back",
			node:      valid().overwriteEpoch(positions[6], 1),
			start:     0,
			end:       6,
			epoch:     3,
			snapshots: 0,
			cut:       true,
			torn:      true,
		},
		{
			name:      "an epoch too high at the end",
			node:      valid().overwriteEpoch(positions[7], 1<<20),
			start:     0,
			end:       7,
			epoch:     3,
			snapshots: 0,
			cut:       true,
			torn:      true,
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			c := copiesOf(t, test.node)[0]
			e := c.Prefix
			if e == nil {
				t.Fatal("the log has no usable prefix")
			}

			got := fmt.Sprint(c.Start, c.End, c.LastEpoch, len(e.Snapshots), e.Cut > 0, e.Truncated)
			if want := fmt.Sprint(test.start, test.end, test.epoch, test.snapshots, test.cut, test.torn); got != want {
				t.Errorf("start, end, epoch, snapshots, cut, torn: %s, want %s", got, want)
			}
			for i, p := range c.Pieces {
				if p.From >= p.To || i > 0 && p.Base <= c.Pieces[i-1].Base {
					t.Errorf("pieces = %+v, want non-empty ranges in ascending order", c.Pieces)
				}
			}

			valid, err := c.ValidLog()
			if err != nil {
				t.Fatal(err)
			}
			if r, err := replay(valid); err != nil || r.open >= 0 || r.undecodable > 0 {
				t.Errorf("replay = %+v, %v; want no open transaction and no undecodable record", r, err)
			}
		})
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
	broken.corruptByte(70)
	tests := map[string]*node{
		"late":           late,
		"broken":         broken,
		"only formatted": newNode(1).snapshot(0, 0),
	}

	for name, n := range tests {
		if e := extentOf(t, n); e != nil {
			t.Errorf("%s: usable prefix = %+v, want none", name, e)
		}
	}
}

// TestDoubtfulEpochDoesNotWin checks that a copy is not chosen because of a last epoch
// that exceeds the epoch in its quorum-state.
func TestDoubtfulEpochDoesNotWin(t *testing.T) {
	nodes := staticQuorumOfThree()
	nodes[0].overwriteEpoch(0, 1<<20)
	nodes[0].log = nodes[0].log[:newNode(1).elect(1, 1, 1, 2, 3).size()]
	p := mustPlan(t, Options{Dead: []int32{2, 3}, Node: -1}, nodes...)
	if p.Chosen.Name != "node3" || !p.Loss.Safe || p.Seed.NodeID != 1 {
		t.Errorf("chosen = %+v, loss = %+v; want a seed for node 1 from node3 without loss", p.Chosen, p.Loss)
	}

	alone := mustPlan(t, Options{Dead: []int32{2, 3}, Node: -1}, nodes[0])
	if alone.Loss.Safe || alone.Loss.CertainEnd != 0 || len(alone.Copies[0].Troubles) == 0 {
		t.Errorf("node 1 alone: loss = %+v, copies = %+v; want no certain record and a problem", alone.Loss,
			alone.Copies)
	}
}

// size returns the size of the log in bytes, which is the position of the next batch.
func (n *node) size() int { return len(n.log) }
