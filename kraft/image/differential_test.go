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

// randomRecord returns a record about one of two topics. It often contradicts the state.
func randomRecord(r *rand.Rand, inTransaction bool) metadata.Record {
	topic := metadata.UUID{0: 9, 15: byte(1 + r.IntN(2))}

	// The ranges of k weight the record types, so that half of the records are partitions.
	k := r.IntN(12)
	switch {
	case k < 2:
		return &metadata.TopicRecord{Name: fmt.Sprint("t", topic[15]), TopicId: topic}
	case k < 8:
		return partitionRecord(topic, r.Int32N(4), 1+r.Int32N(2))
	case k == 8:
		return &metadata.PartitionChangeRecord{
			TopicId: topic, PartitionId: r.Int32N(4), Leader: 2, Isr: []int32{2}, LeaderRecoveryState: -1,
		}
	case k == 9 && r.IntN(3) == 0:
		return &metadata.RemoveTopicRecord{TopicId: topic}
	case k == 9:
		return &metadata.NoOpRecord{}
	case !inTransaction:
		return &metadata.BeginTransactionRecord{}
	case k == 10:
		return &metadata.EndTransactionRecord{}
	}
	return &metadata.AbortTransactionRecord{}
}

// partitionRecord returns a partition whose replicas, brokers 1 and 2, are both in sync.
func partitionRecord(topic metadata.UUID, number, leader int32) metadata.Record {
	return &metadata.PartitionRecord{
		TopicId: topic, PartitionId: number, Replicas: []int32{1, 2}, Isr: []int32{1, 2}, Leader: leader,
	}
}

// randomLog returns a node with a short log, which may be damaged, and its log end offset.
func randomLog(r *rand.Rand) (*lab.Node, int64) {
	node := lab.NewNode(1).Elect(1, 1, 1)
	var history []metadata.Record
	inTransaction := false
	for range 1 + r.IntN(8) {
		first := len(history)
		for range 1 + r.IntN(5) {
			rec := randomRecord(r, inTransaction)
			switch rec.(type) {
			case *metadata.BeginTransactionRecord:
				inTransaction = true
			case *metadata.EndTransactionRecord, *metadata.AbortTransactionRecord:
				inTransaction = false
			}
			history = append(history, rec)
		}
		node.Append(1, history[first:]...)

		// Any records that lead to the same state can serve as a snapshot.
		if !inTransaction && r.IntN(6) == 0 {
			node.SnapshotOf(history, int64(1+len(history)), 1)
		}
	}
	if r.IntN(4) == 0 {
		node.FlipBit(1 + r.IntN(node.Size()))
	}
	return node, int64(1 + len(history))
}

// plainReplay decodes and applies every record before an offset.
func plainReplay(log *metalog.Log, end int64) *image.Image {
	b := image.NewBuilder(image.Options{})
	for r, err := range log.Records(metalog.Until(end)) {
		if err == nil {
			b.Apply(r)
		}
	}
	return b.Image()
}

// TestOptimizedReplayEqualsPlainReplay checks on random logs that the shortcuts of States
// and Builder.IsRepeatedPartition do not change the resulting image.
func TestOptimizedReplayEqualsPlainReplay(t *testing.T) {
	for seed := range uint64(1000) {
		r := rand.New(rand.NewPCG(seed, 1))
		node, logEnd := randomLog(r)
		log := node.Log(t)
		check := func(method string, end int64, got *image.Image) {
			want := plainReplay(log, end)
			if changes := image.Diff(want, got); len(changes) > 0 || got.Provenance.Offset != want.Provenance.Offset {
				t.Fatalf("seed %d: %s before offset %d: got %+v, want %+v; differences: %v",
					seed, method, end, got.Provenance, want.Provenance, changes)
			}
		}

		ends := []int64{1 + r.Int64N(logEnd), 1 + r.Int64N(logEnd), 1 + r.Int64N(logEnd), image.End}
		slices.Sort(ends)
		states := image.States{Log: log}
		var images []*image.Image
		for _, end := range ends {
			img, err := states.Before(end)
			if err != nil {
				t.Fatal(err)
			}
			images = append(images, img)
		}
		// Loading a later state must not have changed an earlier one.
		for i, end := range ends {
			check("States", end, images[i])
		}

		b := image.NewBuilder(image.Options{})
		span := metalog.Span{From: metalog.End, To: metalog.End, AsKafka: true, LeaveEncoded: b.IsRepeatedPartition}
		for step, err := range log.Replay(span) {
			if err == nil {
				b.Step(step)
			}
		}
		check("Repeated", image.End, b.Image())
	}
}

func TestRepeatedDoesNotChangeTheImage(t *testing.T) {
	topic := metadata.UUID{0: 9}
	node := lab.NewNode(1).Append(1, &metadata.TopicRecord{Name: "t", TopicId: topic}, partitionRecord(topic, 0, 1))
	b := image.NewBuilder(image.Options{})
	for r, err := range node.Log(t).Records(metalog.Span{To: metalog.End, LeaveEncoded: b.IsRepeatedPartition}) {
		if err != nil {
			t.Fatal(err)
		}
		b.Apply(r)
	}

	if !b.IsRepeatedPartition(metadata.AppendFramed(nil, partitionRecord(topic, 1, 1), 0)) {
		t.Error("Repeated(partition 1) = false, want true")
	}
	if got := b.Image().Topics.Partitions(); got != 1 {
		t.Errorf("got %d partitions, want 1", got)
	}
}

func TestStatesContinueWhereTheLogEnded(t *testing.T) {
	topic := metadata.UUID{0: 9}
	node := lab.NewNode(1).Append(1, &metadata.TopicRecord{Name: "t", TopicId: topic})
	states := image.States{Log: node.Log(t)}
	if _, err := states.Before(3); err != nil {
		t.Fatal(err)
	}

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
