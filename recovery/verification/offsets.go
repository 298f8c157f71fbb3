package verification

import (
	"github.com/kraftctl/kraftctl/access/collect/online"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/recovery"
)

// ReportedOffsets holds the log start offsets and log end offsets that the partition leaders reported.
type ReportedOffsets struct {
	Starts, Ends online.PartitionOffsets // without the partitions whose query failed
	Failure      string                  // the first error of a query, or empty
}

// offsetQuery identifies a partition whose end offset must be checked.
type offsetQuery struct {
	metadata.TopicPartition
	// NeedsStart is true if the start offset must be checked as well.
	NeedsStart bool
}

// offsetQueries returns the partitions for which the plan expects an end offset, sorted by
// topic. It omits topics that were deleted or recreated after the recovery.
func offsetQueries(p *recovery.Plan, cluster *recovery.Cluster) []offsetQuery {
	if len(p.TopicData.Ends)+len(p.HighWatermarks) == 0 {
		return nil
	}

	// Once the operator has set a topic's retention again, its records are meant to expire.
	isResumed := map[string]bool{}
	for _, topic := range p.Retention.Topics() {
		isResumed[topic] = !recovery.HasUnlimitedRetention(cluster.State, topic)
	}

	var queries []offsetQuery
	for topic, partition := range cluster.State.Topics.All() {
		_, isExpected := expectedEnd(p, topic.Name, partition.ID)
		if !isExpected || p.HasOtherID(topic.Name, topic.ID) {
			continue
		}
		end, wasStopped := p.TopicData.Ends.Find(topic.Name, partition.ID)
		_, hasStart := end.StartOffset()
		queries = append(queries, offsetQuery{
			TopicPartition: metadata.TopicPartition{Topic: topic.Name, Partition: partition.ID},
			NeedsStart:     wasStopped && hasStart && !isResumed[topic.Name],
		})
	}
	return queries
}

// expectedEnd returns the offset that a partition must have reached after the recovery.
func expectedEnd(p *recovery.Plan, topic string, number int32) (offset int64, isKnown bool) {
	if end, exists := p.TopicData.Ends.Find(topic, number); exists {
		return end.Position().EndOffset, true
	}
	return p.HighWatermarks.Find(topic, number)
}

// ShortPartition is a partition that ends before the offset that a surviving disk had.
type ShortPartition struct {
	Partition string `json:"topicPartition"`
	EndOffset int64  `json:"endOffset"`
	Expected  int64  `json:"expectedEndOffset"`
}

// TrimmedPartition is a partition that starts after the offset at which it started on the
// surviving disks.
type TrimmedPartition struct {
	Partition   string `json:"topicPartition"`
	FirstOffset int64  `json:"firstOffset"`
	Expected    int64  `json:"expectedFirstOffset"`
}

// offsetCheck is the result of comparing the leaders' offsets with the plan.
type offsetCheck struct {
	passedCount int // partitions that have the expected offsets
	short       []ShortPartition
	trimmed     []TrimmedPartition
	unchecked   []string // partitions whose query failed, as TOPIC-PARTITION
}

// compareOffsets compares the offsets that the partition leaders reported with those that the
// plan found on the brokers' disks.
func compareOffsets(p *recovery.Plan, queries []offsetQuery, reported *ReportedOffsets) offsetCheck {
	var check offsetCheck
	for _, query := range queries {
		name := query.String()
		planned, _ := p.TopicData.Ends.Find(query.Topic, query.Partition) // exists if NeedsStart is true
		expectedEnd, _ := expectedEnd(p, query.Topic, query.Partition)
		expectedStart, _ := planned.StartOffset()

		end, hasEnd := reported.Ends[query.TopicPartition]
		start, hasStart := reported.Starts[query.TopicPartition]
		switch {
		case hasEnd && end < expectedEnd:
			check.short = append(check.short, ShortPartition{Partition: name, EndOffset: end, Expected: expectedEnd})
		case !hasEnd || query.NeedsStart && !hasStart:
			check.unchecked = append(check.unchecked, name)
		case query.NeedsStart && start > expectedStart:
			trimmed := TrimmedPartition{Partition: name, FirstOffset: start, Expected: expectedStart}
			check.trimmed = append(check.trimmed, trimmed)
		default:
			check.passedCount++
		}
	}
	return check
}
