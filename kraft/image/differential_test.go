package image_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/internal/testkit/lab"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// partitionsPerTopic is small, so that random records often refer to the same partition.
const partitionsPerTopic = 4

// randomRecord returns a record about one of two topics. It often contradicts the state.
func randomRecord(r *rand.Rand, inTransaction bool) metadata.Record {
	topicNumber := byte(1 + r.IntN(2))
	topic := metadata.UUID{0: 9, 15: topicNumber}

	// The 12 values of roll weight the record types, so that half of them are partitions.
	switch roll := r.IntN(12); roll {
	case 0, 1:
		return &metadata.TopicRecord{Name: fmt.Sprint("t", topicNumber), TopicId: topic}
	case 2, 3, 4, 5, 6, 7:
		number := r.Int32N(partitionsPerTopic)
		leader := 1 + r.Int32N(2)
		return partitionRecord(topic, number, leader)
	case 8:
		return &metadata.PartitionChangeRecord{
			TopicId:             topic,
			PartitionId:         r.Int32N(partitionsPerTopic),
			Leader:              2,
			Isr:                 []int32{2},
			LeaderRecoveryState: -1, // unchanged
		}
	case 9:
		if oneIn(r, 3) {
			return &metadata.RemoveTopicRecord{TopicId: topic}
		}
		return &metadata.NoOpRecord{}
	default:
		if !inTransaction {
			return &metadata.BeginTransactionRecord{}
		}
		if roll == 10 {
			return &metadata.EndTransactionRecord{}
		}
		return &metadata.AbortTransactionRecord{}
	}
}

// oneIn returns true with a probability of 1/n.
func oneIn(r *rand.Rand, n int) bool { return r.IntN(n) == 0 }

// partitionRecord returns a partition whose replicas, brokers 1 and 2, are both in sync.
func partitionRecord(topic metadata.UUID, number, leader int32) metadata.Record {
	return &metadata.PartitionRecord{
		TopicId: topic, PartitionId: number, Replicas: []int32{1, 2}, Isr: []int32{1, 2}, Leader: leader,
	}
}

// randomLog returns a node with a short log, which may be damaged, and its log end offset.
func randomLog(r *rand.Rand) (*lab.Node, int64) {
	const (
		nodeID          = 1
		epoch           = 1
		maxBatches      = 8
		maxBatchRecords = 5
	)

	node := lab.NewNode(nodeID).Elect(epoch, nodeID, nodeID)
	endOffset := int64(1) // after the LeaderChange record
	var history []metadata.Record
	inTransaction := false
	for range 1 + r.IntN(maxBatches) {
		var batch []metadata.Record
		for range 1 + r.IntN(maxBatchRecords) {
			rec := randomRecord(r, inTransaction)
			switch rec.(type) {
			case *metadata.BeginTransactionRecord:
				inTransaction = true
			case *metadata.EndTransactionRecord, *metadata.AbortTransactionRecord:
				inTransaction = false
			}
			batch = append(batch, rec)
		}
		node.Append(epoch, batch...)
		history = append(history, batch...)
		endOffset += int64(len(batch))

		// Any records that lead to the same state can serve as a snapshot.
		if !inTransaction && oneIn(r, 6) {
			node.SnapshotOf(history, endOffset, epoch)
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
	for r, err := range log.Records(metalog.Until(end)) {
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
	if changes := image.Diff(want, got); len(changes) > 0 {
		t.Fatalf("%s before offset %d: got differences %v, want none", label, end, changes)
	}
	if got.Provenance.Offset != want.Provenance.Offset {
		t.Fatalf("%s before offset %d: last offset = %d, want %d",
			label, end, got.Provenance.Offset, want.Provenance.Offset)
	}
}

// TestOptimizedReplayEqualsPlainReplay checks on random logs that the shortcuts of States
// and Builder.IsRepeatedPartition do not change the resulting image.
func TestOptimizedReplayEqualsPlainReplay(t *testing.T) {
	for seed := range uint64(1000) {
		r := rand.New(rand.NewPCG(seed, 1))
		node, logEnd := randomLog(r)
		log := node.Log(t)

		// Load the states at three random offsets and at the end, in increasing order.
		ends := []int64{1 + r.Int64N(logEnd), 1 + r.Int64N(logEnd), 1 + r.Int64N(logEnd), image.End}
		slices.Sort(ends)
		states := image.States{Log: log}
		var images []*image.Image
		for _, end := range ends {
			img, err := states.Before(end)
			if err != nil {
				t.Fatalf("seed %d: Before(%d): %v", seed, end, err)
			}
			images = append(images, img)
		}

		// Loading a later state must not have changed an earlier one.
		for i, end := range ends {
			checkEqualsPlainReplay(t, fmt.Sprintf("seed %d: States", seed), images[i], log, end)
		}

		b := image.NewBuilder(image.Options{})
		span := metalog.Span{From: metalog.End, To: metalog.End, AsKafka: true, LeaveEncoded: b.IsRepeatedPartition}
		for step, err := range log.Replay(span) {
			if err == nil {
				b.Step(step)
			}
		}
		checkEqualsPlainReplay(t, fmt.Sprintf("seed %d: IsRepeatedPartition", seed), b.Image(), log, image.End)
	}
}

func TestIsRepeatedPartitionDoesNotChangeTheImage(t *testing.T) {
	topic := metadata.UUID{0: 9}
	node := lab.NewNode(1).Append(1, &metadata.TopicRecord{Name: "t", TopicId: topic}, partitionRecord(topic, 0, 1))
	b := image.NewBuilder(image.Options{})
	for r, err := range node.Log(t).Records(metalog.Span{To: metalog.End, LeaveEncoded: b.IsRepeatedPartition}) {
		if err != nil {
			t.Fatal(err)
		}
		b.Apply(r)
	}

	// Partition 1 differs from partition 0 only in its number.
	encoded := metadata.AppendFramed(nil, partitionRecord(topic, 1, 1), 0)
	if !b.IsRepeatedPartition(encoded) {
		t.Error("IsRepeatedPartition(partition 1) = false, want true")
	}
	if got := b.Image().Topics.Partitions(); got != 1 {
		t.Errorf("got %d partitions, want 1", got)
	}
}

// TestStatesContinueWhereTheLogEnded requests a state beyond the end of the log, and checks
// that the next state includes the records that were appended before that offset.
func TestStatesContinueWhereTheLogEnded(t *testing.T) {
	topic := metadata.UUID{0: 9}
	node := lab.NewNode(1).Append(1, &metadata.TopicRecord{Name: "t", TopicId: topic})
	states := image.States{Log: node.Log(t)}
	if _, err := states.Before(3); err != nil {
		t.Fatal(err)
	}

	// The topic is at offset 0, so the partitions get offsets 1 to 4.
	for number := range int32(4) {
		node.Append(1, partitionRecord(topic, number, 1))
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
