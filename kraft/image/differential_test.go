package image_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

// partitionsPerTopic is small, so that random records often refer to the same partition.
const partitionsPerTopic = 4

// Each log in this file is written by one node, in a single leader epoch.
const (
	logNodeID = 1
	logEpoch  = 1
)

// randomRecord returns a record about one of two topics. It often contradicts the state.
func randomRecord(r *rand.Rand, inTransaction bool) metadata.Record {
	topicNumber := byte(1 + r.IntN(2))
	topic := metadata.UUID{0: 9, 15: topicNumber} // the first byte is arbitrary

	// The width of each range is the relative frequency of its record type.
	const (
		topicLimit     = 2
		partitionLimit = topicLimit + 6
		changeLimit    = partitionLimit + 5
		removalLimit   = changeLimit + 1
		clearLimit     = removalLimit + 1
		commitLimit    = clearLimit + 1
		abortLimit     = commitLimit + 1
	)
	switch roll := r.IntN(abortLimit); {
	case roll < topicLimit:
		return &metadata.TopicRecord{Name: fmt.Sprint("t", topicNumber), TopicId: topic}
	case roll < partitionLimit:
		return randomPartition(r, topic)
	case roll < changeLimit:
		return randomChange(r, topic)
	case roll < removalLimit:
		if oneIn(r, 3) {
			return &metadata.RemoveTopicRecord{TopicId: topic}
		}
		return &metadata.NoOpRecord{}
	case roll < clearLimit:
		return &metadata.ClearElrRecord{}
	case !inTransaction: // there is no transaction to commit or abort
		return &metadata.BeginTransactionRecord{}
	case roll < commitLimit:
		return &metadata.EndTransactionRecord{}
	default:
		return &metadata.AbortTransactionRecord{}
	}
}

// randomPartition returns a PartitionRecord, which is sometimes invalid.
func randomPartition(r *rand.Rand, topic metadata.UUID) *metadata.PartitionRecord {
	number := r.Int32N(partitionsPerTopic)
	leader := 1 + r.Int32N(2)
	partition := partitionRecord(topic, number, leader)

	switch r.IntN(10) {
	case 0:
		partition.LeaderRecoveryState = 7
	case 1:
		partition.Directories = []metadata.UUID{{0: 1}} // for only one of the two replicas
	}
	return partition
}

// randomChange returns one of a few changes, so that a log often repeats them. Some are invalid.
func randomChange(r *rand.Rand, topic metadata.UUID) *metadata.PartitionChangeRecord {
	change := metadata.NewPartitionChangeRecord()
	change.TopicId = topic
	change.PartitionId = r.Int32N(partitionsPerTopic)

	switch r.IntN(8) {
	case 0:
		change.Leader = 3 // not a replica, unless the replicas have been changed
	case 1:
		change.Replicas = []int32{2, 3}
		change.AddingReplicas = []int32{3}
	case 2:
		change.Isr = []int32{}
		change.EligibleLeaderReplicas = []int32{1}
	case 3:
		change.LeaderRecoveryState = 7 // invalid
	case 4:
		change.Directories = []metadata.UUID{{0: 1}, {0: 2}}
	case 5:
		change.Replicas = []int32{1, 2}
		change.Directories = []metadata.UUID{{0: 1}} // invalid, because a directory is missing
	default:
		change.Leader = 2
		change.Isr = []int32{2}
	}
	return change
}

// oneIn returns true with a probability of 1/n.
func oneIn(r *rand.Rand, n int) bool { return r.IntN(n) == 0 }

// partitionRecord returns a partition whose replicas, brokers 1 and 2, are both in sync.
func partitionRecord(topic metadata.UUID, number, leader int32) *metadata.PartitionRecord {
	return &metadata.PartitionRecord{
		TopicId: topic, PartitionId: number, Replicas: []int32{1, 2}, Isr: []int32{1, 2}, Leader: leader,
	}
}

// isInTransactionAfter reports whether a transaction is open after rec.
func isInTransactionAfter(rec metadata.Record, wasInTransaction bool) bool {
	switch rec.(type) {
	case *metadata.BeginTransactionRecord:
		return true
	case *metadata.EndTransactionRecord, *metadata.AbortTransactionRecord:
		return false
	default:
		return wasInTransaction
	}
}

// randomLog returns a node with a short log, which may be damaged, and its log end offset.
func randomLog(r *rand.Rand) (*lab.Node, int64) {
	const (
		maxBatches      = 8
		maxBatchRecords = 5
	)

	node := lab.NewNode(logNodeID).Elect(logEpoch, logNodeID, logNodeID) // the only voter is the leader
	endOffset := int64(1)                                                // after the LeaderChange record
	var history []metadata.Record
	inTransaction := false
	for range 1 + r.IntN(maxBatches) {
		var batch []metadata.Record
		for range 1 + r.IntN(maxBatchRecords) {
			rec := randomRecord(r, inTransaction)
			inTransaction = isInTransactionAfter(rec, inTransaction)
			batch = append(batch, rec)
		}
		node.Append(logEpoch, batch...)
		history = append(history, batch...)
		endOffset += int64(len(batch))

		// Any records that lead to the same state can serve as a snapshot.
		if !inTransaction && oneIn(r, 6) {
			node.SnapshotOf(history, endOffset, logEpoch)
		}
	}

	if oneIn(r, 4) {
		node.FlipBit(1 + r.IntN(node.Size()))
	}
	return node, endOffset
}

// plainReplay decodes and applies every record before an offset, and skips damage.
func plainReplay(log *metalog.Log, end int64) *image.Image {
	b := image.NewBuilder(image.Options{})
	for r, err := range log.Records(metalog.Until(end), metalog.AllNoOps()) {
		if err == nil {
			b.Apply(r)
		}
	}
	return b.Image()
}

// checkEqualsPlainReplay stops the test unless got equals the plain replay of log before
// offset end.
func checkEqualsPlainReplay(t *testing.T, label string, got *image.Image, log *metalog.Log, end int64) {
	t.Helper()
	want := plainReplay(log, end)
	if changes := tree.Diff(want, got); len(changes) > 0 {
		t.Fatalf("%s before offset %d: got differences %v, want none", label, end, changes)
	}
	if got.Provenance.Offset != want.Provenance.Offset {
		t.Fatalf("%s before offset %d: last offset = %d, want %d",
			label, end, got.Provenance.Offset, want.Provenance.Offset)
	}
}

// TestOptimizedReplayEqualsPlainReplay checks on random logs that the shortcuts of States
// do not change the resulting image.
func TestOptimizedReplayEqualsPlainReplay(t *testing.T) {
	for seed := range uint64(1000) {
		r := rand.New(rand.NewPCG(seed, 1))
		node, logEnd := randomLog(r)
		log := node.Log(t)

		// Load the states at three random offsets and at the end, in increasing order.
		ends := []int64{1 + r.Int64N(logEnd), 1 + r.Int64N(logEnd), 1 + r.Int64N(logEnd), image.End}
		slices.Sort(ends)
		checkStates(t, fmt.Sprintf("seed %d: States", seed), log, ends)
	}
}

// checkStates loads the state before each offset in ends from one States value, and
// compares it with a plain replay.
func checkStates(t *testing.T, label string, log *metalog.Log, ends []int64) {
	t.Helper()
	states := image.States{Log: log}
	states.Damaged = func(*metalog.Damage) {} // random logs have corrupt batches
	var images []*image.Image
	for _, end := range ends {
		img, err := states.Before(end)
		if err != nil {
			t.Fatalf("%s: Before(%d): %v", label, end, err)
		}
		images = append(images, img)
	}

	// Compare only now, because loading a later state must not change an earlier one.
	for i, end := range ends {
		checkEqualsPlainReplay(t, label, images[i], log, end)
	}
}

// TestStatesContinueWhereTheLogEnded requests a state beyond the end of the log, and checks
// that the next state includes the records that were appended before that offset.
func TestStatesContinueWhereTheLogEnded(t *testing.T) {
	const leader = 1
	topic := metadata.UUID{0: 9}
	node := lab.NewNode(logNodeID).Append(logEpoch, &metadata.TopicRecord{Name: "t", TopicId: topic})
	states := image.States{Log: node.Log(t)}
	if _, err := states.Before(3); err != nil {
		t.Fatal(err)
	}

	// The topic is at offset 0, so the partitions get offsets 1 to 4.
	for number := range int32(4) {
		node.Append(logEpoch, partitionRecord(topic, number, leader))
	}
	states.Log = node.Log(t)
	img, err := states.Before(4)
	if err != nil {
		t.Fatal(err)
	}
	if got := img.Topics.Partitions(); got != 3 {
		t.Errorf("got %d partitions before offset 4, want 3", got)
	}
}
