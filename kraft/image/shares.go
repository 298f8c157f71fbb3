package image

import (
	"sync"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// This file replays a long log in parallel. Nearly all records change a single partition,
// so the topics are divided into shares. Each share reads the whole log but applies only
// the partition records of its own topics. The first share also applies all other
// records, and the results are merged into its image.

// maxShares limits the number of parallel builders. Each one reads the whole log, so more
// would gain little.
const maxShares = 8

// bucketCount is the number of groups into which topics are divided by their IDs. A
// bucket number is one byte.
const bucketCount = 256

// share is one of the builders of a parallel replay.
type share struct {
	*Builder
	index int // the position among the shares; 0 for the first share

	// The share owns the topics whose bucket is in [firstBucket, endBucket).
	firstBucket, endBucket int

	tail *metalog.Damage // an incomplete write at the end of the log, if any
}

// owns reports whether the share owns a topic.
func (s *share) owns(topic metadata.UUID) bool {
	// Topic IDs are random, so combining the last byte of each 64-bit half spreads the
	// topics evenly over the buckets.
	bucket := int(topic[7] ^ topic[15])
	return bucket >= s.firstBucket && bucket < s.endBucket
}

// firstBucketOf returns the first bucket that belongs to share i of shareCount shares.
//
// Each share gets 8 units of work. In a busy cluster, the records that only the first
// share applies take about 3 units, so that share gets fewer buckets.
func firstBucketOf(i, shareCount int) int {
	const (
		unitsPerShare      = 8
		firstShareOverhead = 3
	)
	unitsBefore := max(0, i*unitsPerShare-firstShareOverhead)
	totalUnits := shareCount*unitsPerShare - firstShareOverhead
	return bucketCount * unitsBefore / totalUnits
}

// isOnlyForFirstShare reports whether the other shares can skip an encoded record. They
// need only the records that affect whole topics, and the transaction markers.
var isOnlyForFirstShare = metadata.SkipAllExcept(
	(*metadata.TopicRecord)(nil),
	(*metadata.RemoveTopicRecord)(nil),
	(*metadata.ClearElrRecord)(nil),
	(*metadata.BeginTransactionRecord)(nil),
	(*metadata.EndTransactionRecord)(nil),
	(*metadata.AbortTransactionRecord)(nil),
)

// skip reports whether an encoded record belongs to another share.
func (s *share) skip(value []byte) bool {
	if topic, _, ok := metadata.PartitionOf(value); ok {
		return !s.owns(topic)
	}
	return s.index > 0 && isOnlyForFirstShare(value)
}

// begin initializes the share with a copy of its part of the state of b. Faults are not
// reported but only mark the share as failed.
func (s *share) begin(b *Builder) {
	s.Builder = NewBuilder(b.opts)
	if s.opts.OnProblem != nil {
		s.opts.OnProblem = func(Problem) { s.failed = true }
	}
	s.opts.Damaged = func(d *metalog.Damage) {
		s.tail = d
		if !d.Tail { // only an incomplete write at the end of the log is tolerated
			s.failed = true
		}
	}

	// The first share starts with the whole state, and the others with only the topics.
	// Each share gets only the partitions that it owns.
	if s.index == 0 {
		s.img = b.img.clone(s.owns)
	} else {
		s.img.Topics = b.img.Topics.clone(s.owns)
	}
}

// replayInShares replays r with one goroutine per share. The skip function is used only
// if there is a single share. After any fault, it returns false and leaves b unchanged.
// The caller must then replay sequentially, so that problems are reported in log order.
func (b *Builder) replayInShares(r *metalog.Reader, shares []share, skip func([]byte) bool) bool {
	var wg sync.WaitGroup
	for i := range shares {
		s := &shares[i]
		s.index = i
		s.firstBucket = firstBucketOf(i, len(shares))
		s.endBucket = firstBucketOf(i+1, len(shares))

		shareSkip := skip
		if len(shares) > 1 {
			shareSkip = s.skip
		}
		wg.Go(func() {
			s.begin(b)
			records := r.Records(shareSkip, s.Consume)
			if _, err := s.load(records, End); err != nil {
				s.failed = true
			}
		})
	}
	wg.Wait()

	if !canMerge(shares) {
		return false
	}
	merged := shares[0].img
	for i := 1; i < len(shares); i++ {
		merged.Topics.takePartitions(&shares[i])
	}
	b.img = merged

	// An incomplete write at the end does not fail the replay, but must still be reported.
	if tail := shares[0].tail; tail != nil && b.opts.Damaged != nil {
		b.opts.Damaged(tail)
	}
	return true
}

// canMerge reports whether all shares ended without a fault, outside a transaction, and
// after reading the same log. A running node may have replaced records during the replay.
func canMerge(shares []share) bool {
	first := shares[0].img
	for i := range shares {
		s := &shares[i]
		if s.failed || s.inTransaction {
			return false
		}
		if s.img.Provenance != first.Provenance || s.img.Topics.created != first.Topics.created {
			return false
		}
	}
	return true
}

// takePartitions moves the partitions of the topics that s owns into t.
func (t *Topics) takePartitions(s *share) {
	t.lists.forgetUnsettled()
	for id, topic := range t.byID {
		if !s.owns(id) {
			continue
		}

		source := s.img.Topics.byID[id]
		topic.dense = source.dense
		topic.sparse = source.sparse

		// The partitions still refer to the lists in the pool of the share.
		for _, partitionID := range topic.IDs() {
			t.lists.adopt(topic.find(partitionID), source.lists)
		}
	}
}
