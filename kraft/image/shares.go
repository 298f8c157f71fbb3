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

// share is one of the builders of a parallel replay.
type share struct {
	*Builder
	index int

	// The share owns the topics whose bucket is in [firstBucket, endBucket).
	firstBucket, endBucket int

	tail *metalog.Damage // an incomplete write at the end of the log, if any
}

// has reports whether the share owns a topic. Topic IDs are random, so two of their bytes
// spread the topics evenly over 256 buckets.
func (s *share) has(topic metadata.UUID) bool {
	bucket := int(topic[7] ^ topic[15])
	return bucket >= s.firstBucket && bucket < s.endBucket
}

// boundary returns the first of the 256 buckets that belongs to share i. The first share
// gets fewer buckets: in a busy cluster, its extra records take as long as 3/8 of the
// topics of another share.
func boundary(i, shares int) int { return 256 * max(0, 8*i-3) / (8*shares - 3) }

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
		return !s.has(topic)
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
		if !d.Tail {
			s.failed = true
		}
	}

	if s.index == 0 {
		*s.img = *b.img
	}
	s.img.Topics = b.img.Topics
	s.img = s.img.clone(s.has)
}

// replayInShares replays r with one goroutine per share. The skip function is used only
// if there is a single share. After any fault, it returns false and leaves b unchanged.
// The caller must then replay sequentially, so that problems are reported in log order.
func (b *Builder) replayInShares(r *metalog.Reader, shares []share, skip func([]byte) bool) bool {
	var wg sync.WaitGroup
	for i := range shares {
		s := &shares[i]
		s.index = i
		s.firstBucket = boundary(i, len(shares))
		s.endBucket = boundary(i+1, len(shares))

		skip := skip
		if len(shares) > 1 {
			skip = s.skip
		}
		wg.Go(func() {
			s.begin(b)
			if _, err := s.load(r.Records(skip, s.IsRepeatedPartition), End); err != nil {
				s.failed = true
			}
		})
	}
	wg.Wait()

	// A running node may have replaced records during the replay, so check that all
	// shares saw the same log.
	merged := shares[0].img
	for i := range shares {
		s := &shares[i]
		diverged := s.img.Provenance != merged.Provenance || s.img.Topics.created != merged.Topics.created
		if s.failed || s.inTransaction || diverged {
			return false
		}
	}

	for i := 1; i < len(shares); i++ {
		merged.Topics.take(&shares[i])
	}
	b.img = merged
	if shares[0].tail != nil && b.opts.Damaged != nil {
		b.opts.Damaged(shares[0].tail)
	}
	return true
}

// take moves the partitions of the topics that s owns into t.
func (t *Topics) take(s *share) {
	t.lists.forgetUnsettled()
	for id, topic := range t.byID {
		if s.has(id) {
			applied := s.img.Topics.byID[id]
			topic.dense = applied.dense
			topic.sparse = applied.sparse
			for _, number := range topic.IDs() {
				t.lists.adopt(topic.find(number), applied.lists)
			}
		}
	}
}
