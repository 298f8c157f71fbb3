package kafka

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// debuggingReplicaID makes a broker answer ListOffsets from its own replica, even if it is not the leader.
const debuggingReplicaID = -2

// ReplicaQuery identifies a partition for [Cluster.ReplicaEnds].
type ReplicaQuery struct {
	metadata.TopicPartition
	TopicID     metadata.UUID
	LeaderEpoch int32 // the partition's current epoch
}

// ReplicaEnds asks a broker for the offsets and leader epochs at which its replicas end. The broker
// need not lead the partitions, but their logs must not be growing. The result omits the replicas that
// remain unknown, and has no times. The query requires the Read permission, but transfers no records.
func (c *Cluster) ReplicaEnds(
	ctx context.Context, server string, queries []ReplicaQuery,
) (map[metadata.TopicPartition]metalog.OffsetAndEpoch, error) {
	partitions := sliceutil.Map(queries, func(q ReplicaQuery) metadata.TopicPartition { return q.TopicPartition })
	offsets, listErr := c.listOffsets(ctx, server, debuggingReplicaID, partitions, latestTimestamp)

	ends := map[metadata.TopicPartition]metalog.OffsetAndEpoch{}
	var searches []*epochSearch
	for _, query := range queries {
		if offset, isKnown := offsets[query.TopicPartition]; offset > 0 {
			searches = append(searches, &epochSearch{ReplicaQuery: query, endOffset: offset, high: query.LeaderEpoch})
		} else if isKnown && offset == 0 {
			ends[query.TopicPartition] = metalog.OffsetAndEpoch{Epoch: -1}
		}
	}

	for pending := range slices.Chunk(searches, partitionsPerRequest) {
		for len(pending) > 0 {
			response, err := newEpochProbe(pending).RequestWith(ctx, c.At(server))
			if err != nil {
				return ends, WorstError(listErr, err)
			}
			if isAnyTopicDenied(response) {
				listErr = WorstError(listErr, fmt.Errorf("%s: %w", server, kerr.TopicAuthorizationFailed))
			}
			pending = narrowSearches(pending, response, ends)
		}
	}
	return ends, listErr
}

// An epochSearch is a binary search for the leader epoch of a replica's last record. No request returns that
// epoch: ListOffsets has the partition's current epoch, and only a leader answers OffsetForLeaderEpoch.
// However, any replica answers a fetch beyond its end with the end of the fetcher's last epoch, or with
// OFFSET_OUT_OF_RANGE if the log has not reached that epoch (Partition.readRecords).
type epochSearch struct {
	ReplicaQuery
	endOffset int64
	low, high int32  // the range of the remaining epochs, inclusive
	found     *int32 // the earliest epoch so far that reaches endOffset
}

func (s *epochSearch) guess() int32 { return s.low + (s.high-s.low)/2 }

// newEpochProbe returns a request that tests the next guess of each search.
func newEpochProbe(searches []*epochSearch) *kmsg.FetchRequest {
	queries := sliceutil.Map(searches, func(search *epochSearch) ReplicaQuery { return search.ReplicaQuery })
	return newConsumerFetch(queries, func(i int, partition *kmsg.FetchRequestTopicPartition) {
		partition.FetchOffset = searches[i].endOffset + 1
		partition.LastFetchedEpoch = searches[i].guess()
	})
}

// narrowSearches applies the response to [newEpochProbe]. It adds the completed searches to ends, drops
// those that have failed, and returns the rest.
func narrowSearches(
	searches []*epochSearch, response *kmsg.FetchResponse, ends map[metadata.TopicPartition]metalog.OffsetAndEpoch,
) []*epochSearch {
	answers := answersOf(response)
	var pending []*epochSearch
	for _, search := range searches {
		answer, isAnswered := answers[metadata.TopicIDPartition{TopicID: search.TopicID, Partition: search.Partition}]
		epoch := answer.DivergingEpoch
		switch {
		case answer.ErrorCode == kerr.OffsetOutOfRange.Code:
			search.high = search.guess() - 1
		case !isAnswered || answer.ErrorCode != 0 || epoch.EndOffset < 0:
			continue
		case epoch.EndOffset < search.endOffset:
			search.low = search.guess() + 1
		default:
			// This epoch may have no records, in which case an earlier one ends at the same offset.
			search.found = &epoch.Epoch
			search.high = min(epoch.Epoch, search.guess()) - 1
		}

		if search.low <= search.high {
			pending = append(pending, search)
		} else if search.found != nil {
			ends[search.TopicPartition] = metalog.OffsetAndEpoch{Offset: search.endOffset, Epoch: *search.found}
		}
	}
	return pending
}

// HighWatermarks asks a broker up to which offsets it knows its replicas to be committed. ends is its
// answer to [Cluster.ReplicaEnds]. The result omits the replicas that remain unknown.
func (c *Cluster) HighWatermarks(
	ctx context.Context, server string, queries []ReplicaQuery, ends map[metadata.TopicPartition]metalog.OffsetAndEpoch,
) (map[metadata.TopicIDPartition]int64, error) {
	// A follower reports its high watermark only in the response to a fetch. One at the end has no records.
	watermarks := map[metadata.TopicIDPartition]int64{}
	hasRecords := func(q ReplicaQuery) bool { return ends[q.TopicPartition].Offset > 0 }
	for chunk := range slices.Chunk(sliceutil.Filter(queries, hasRecords), partitionsPerRequest) {
		request := newConsumerFetch(chunk, func(i int, partition *kmsg.FetchRequestTopicPartition) {
			partition.FetchOffset = ends[chunk[i].TopicPartition].Offset
		})
		response, err := request.RequestWith(ctx, c.At(server))
		if err != nil {
			return watermarks, err
		}
		for id, answer := range answersOf(response) {
			if answer.ErrorCode == 0 {
				watermarks[id] = answer.HighWatermark
			}
		}
	}
	return watermarks, nil
}

// newConsumerFetch returns a fetch of the partitions in queries. position completes the entry of queries[i].
func newConsumerFetch(
	queries []ReplicaQuery, position func(i int, partition *kmsg.FetchRequestTopicPartition),
) *kmsg.FetchRequest {
	topics := map[metadata.UUID]kmsg.FetchRequestTopic{}
	for i, query := range queries {
		partition := kmsg.NewFetchRequestTopicPartition()
		partition.Partition = query.Partition
		position(i, &partition)
		topics[query.TopicID] = kmsg.FetchRequestTopic{
			Topic:      query.Topic,
			TopicID:    query.TopicID,
			Partitions: append(topics[query.TopicID].Partitions, partition),
		}
	}

	request := kmsg.NewPtrFetchRequest()
	request.ReplicaID = consumerReplicaID
	request.Topics = slices.Collect(maps.Values(topics))
	return request
}

func isAnyTopicDenied(response *kmsg.FetchResponse) bool {
	for _, topic := range response.Topics {
		for _, answer := range topic.Partitions {
			if answer.ErrorCode == kerr.TopicAuthorizationFailed.Code {
				return true
			}
		}
	}
	return false
}

func answersOf(response *kmsg.FetchResponse) map[metadata.TopicIDPartition]kmsg.FetchResponseTopicPartition {
	answers := map[metadata.TopicIDPartition]kmsg.FetchResponseTopicPartition{}
	for _, topic := range response.Topics {
		for _, answer := range topic.Partitions {
			answers[metadata.TopicIDPartition{TopicID: topic.TopicID, Partition: answer.Partition}] = answer
		}
	}
	return answers
}
