package recovery

// EndOffsets holds the log end offsets that the partition leaders reported.
type EndOffsets struct {
	// ByPartition is keyed by TOPIC-PARTITION. It lacks the partitions whose query failed.
	ByPartition map[string]int64
	// Failure is the first error of a query, or empty.
	Failure string
}

// OffsetQuery identifies a partition whose end offset must be checked.
type OffsetQuery struct {
	Topic     string
	Partition int32
	Leader    int32 // the broker to query
}

// Name returns TOPIC-PARTITION.
func (q OffsetQuery) Name() string {
	return joinPartitionName(q.Topic, q.Partition)
}

// OffsetQueries returns the partitions for which the plan expects an end offset, sorted by
// topic. It omits topics that were deleted or recreated after the recovery.
func (p *Plan) OffsetQueries(cluster *Cluster) []OffsetQuery {
	if len(p.TopicData.Ends) == 0 {
		return nil
	}

	var queries []OffsetQuery
	for topic, partition := range cluster.State.Topics.All() {
		_, isExpected := p.TopicData.Ends.Find(topic.Name, partition.ID)
		if isExpected && !p.hasOtherID(topic.Name, topic.ID) {
			queries = append(queries, OffsetQuery{Topic: topic.Name, Partition: partition.ID, Leader: partition.Leader})
		}
	}
	return queries
}

// ShortPartition is a partition that ends before the offset that a surviving disk had.
type ShortPartition struct {
	Partition string `json:"topicPartition"`
	EndOffset int64  `json:"endOffset"`
	Expected  int64  `json:"expectedEndOffset"`
}

// offsetCheck is the result of comparing the leaders' end offsets with the plan.
type offsetCheck struct {
	passedCount int // partitions that have reached the expected offset
	short       []ShortPartition
	unchecked   []string // partitions whose query failed, as TOPIC-PARTITION
}

// compareOffsets compares the end offsets that the partition leaders reported with those
// that the plan found on the brokers' disks.
func (p *Plan) compareOffsets(queries []OffsetQuery, reported *EndOffsets) offsetCheck {
	var check offsetCheck
	for _, query := range queries {
		name := query.Name()
		end, _ := p.TopicData.Ends.Find(query.Topic, query.Partition) // every query has an entry
		expected := end.Position().EndOffset

		actual, isReported := reported.ByPartition[name]
		switch {
		case !isReported:
			check.unchecked = append(check.unchecked, name)
		case actual < expected:
			check.short = append(check.short, ShortPartition{Partition: name, EndOffset: actual, Expected: expected})
		default:
			check.passedCount++
		}
	}
	return check
}
