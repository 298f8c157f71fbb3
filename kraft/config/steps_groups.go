package config

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/kraft/release"
)

// Suffixes of the keys that exist for each type of group, as in
// group.consumer.session.timeout.ms.
const (
	heartbeatSuffix  = "heartbeat.interval.ms"
	sessionSuffix    = "session.timeout.ms"
	assignmentSuffix = "assignment.interval.ms"
)

// groupSteps returns the checks of GroupCoordinatorConfig and ShareGroupConfig, in Kafka's
// order. Versions up to 3.8 make their consumer group checks elsewhere; see allSteps and
// fieldSteps.
func groupSteps() []step {
	return slices.Concat(
		coordinatorSteps(),
		consumerGroupSteps(),
		shareGroupSteps(),
		streamsGroupSteps(),
		shareDeliverySteps(),
	)
}

// coordinatorSteps returns the checks of the assignors and the offsets topic.
func coordinatorSteps() []step {
	only39 := release.Range{Since: release.V3_9, Until: release.V3_9}
	return []step{
		{releases: since39, needs: []string{consumerAssignorsKey}, run: consumerAssignors.check},
		codecStep(since39, offsetsCodecKey),
		{releases: since41, needs: []string{shareAssignorsKey}, run: shareAssignors.check},
		{releases: since44, needs: []string{streamsAssignorsKey}, run: streamsAssignors.check},
		{releases: only39, needs: []string{requiredAcksKey, offsetsReplicasKey}, run: (*checker).checkRequiredAcks},
	}
}

func consumerGroupSteps() []step {
	const prefix = "group.consumer"
	return slices.Concat(
		boundsSteps(since39, prefix, heartbeatSuffix),
		boundsSteps(since39, prefix, sessionSuffix),
		[]step{heartbeatStep(since40, prefix)},
		boundsSteps(since43, prefix, assignmentSuffix),
	)
}

func shareGroupSteps() []step {
	const prefix = "group.share"
	return slices.Concat(
		boundsSteps(since39, prefix, heartbeatSuffix),
		boundsSteps(since39, prefix, sessionSuffix),
		[]step{
			heartbeatStep(since40, prefix),
			{releases: since41, needs: []string{shareAssignorsKey}, run: (*checker).checkSingleShareAssignor},
		},
		boundsSteps(since43, prefix, assignmentSuffix),
	)
}

func streamsGroupSteps() []step {
	const (
		prefix        = "group.streams"
		standbyKey    = "group.streams.num.standby.replicas"
		maxStandbyKey = "group.streams.max.standby.replicas"
	)

	// The standby replicas are checked in two places, because Kafka 4.2 changed the order.
	only41 := release.Range{Since: release.V4_1, Until: release.V4_1}
	return slices.Concat(
		boundsSteps(since41, prefix, heartbeatSuffix),
		boundsSteps(since41, prefix, sessionSuffix),
		[]step{
			compareStep(only41, standbyKey, atMost, maxStandbyKey),
			heartbeatStep(since41, prefix),
		},
		boundsSteps(since43, prefix, assignmentSuffix),
		[]step{
			compareStep(since42, standbyKey, atMost, maxStandbyKey),
			compareStep(since44,
				"group.streams.task.offset.interval.ms", atLeast, "group.streams.min.task.offset.interval.ms"),
			compareStep(since44, "group.streams.num.warmup.replicas", atMost, "group.streams.max.warmup.replicas"),
			{releases: since44, needs: []string{streamsTagsKey}, run: (*checker).checkStreamsTags},
		},
	)
}

// shareDeliverySteps returns the checks of the delivery limits, record locks, sessions and
// state topic of share groups.
func shareDeliverySteps() []step {
	const (
		deliveryCountKey = "group.share.delivery.count.limit"
		lockCountKey     = "group.share.partition.max.record.locks"
		lockDurationKey  = "group.share.record.lock.duration.ms"
	)
	return []step{
		compareStep(since43, "group.share.max.delivery.count.limit", atLeast, deliveryCountKey),
		compareStep(since43, deliveryCountKey, atLeast, "group.share.min.delivery.count.limit"),
		compareStep(since43, "group.share.max.partition.max.record.locks", atLeast, lockCountKey),
		compareStep(since43, lockCountKey, atLeast, "group.share.min.partition.max.record.locks"),
		compareStep(since39, lockDurationKey, atLeast, "group.share.min.record.lock.duration.ms"),
		compareStep(since39, "group.share.max.record.lock.duration.ms", atLeast, lockDurationKey),
		compareStep(since41, "group.share.max.share.sessions", atLeast, "group.share.max.size"),
		codecStep(since40, shareCodecKey),
	}
}

// heartbeatStep returns a step that requires the heartbeat interval of a type of group to
// be shorter than its session timeout.
func heartbeatStep(releases release.Range, prefix string) step {
	return compareStep(releases, prefix+"."+heartbeatSuffix, lessThan, prefix+"."+sessionSuffix)
}

func (c *checker) checkSingleShareAssignor() {
	count := len(c.List(shareAssignorsKey))
	c.require(count == 1, shareAssignorsKey,
		fmt.Sprintf("%s must contain exactly one assignor, but found %d", shareAssignorsKey, count),
		"keep only one assignor in "+shareAssignorsKey)
}

// checkStreamsTags forbids duplicates among the tags for rack-aware assignment.
func (c *checker) checkStreamsTags() {
	// Split the value here, because Node.List would remove the duplicates.
	tags := itemTexts(splitOnCommas(c.value(streamsTagsKey)))
	c.require(len(unique(tags)) == len(tags), streamsTagsKey,
		streamsTagsKey+" must not contain duplicate tag keys.",
		"remove the duplicate tags from "+streamsTagsKey)
}

// checkRequiredAcks requires offsets.commit.required.acks to be between -1 and the
// replication factor of the offsets topic.
func (c *checker) checkRequiredAcks() {
	acks := c.integer(requiredAcksKey)
	replicas := c.integer(offsetsReplicasKey)

	// Kafka 3.9 added a "to" to the message.
	message := "offsets.commit.required.acks must be greater or equal to -1 and less or equal to " +
		"offsets.topic.replication.factor"
	if c.until(release.V3_8) {
		message = "offsets.commit.required.acks must be greater or equal -1 and less or equal to " +
			"offsets.topic.replication.factor"
	}

	const allInSyncReplicas = -1
	c.require(acks >= allInSyncReplicas && acks <= replicas, requiredAcksKey, message,
		fmt.Sprintf("remove offsets.commit.required.acks; the default of -1 waits for all in-sync replicas (the "+
			"replication factor is %d)", replicas))
}

// codecStep returns a step that requires key to be the ID of a compression codec.
func codecStep(releases release.Range, key string) step {
	const maxCodecID = 4 // zstd

	run := func(c *checker) {
		id := c.integer(key)
		message := fmt.Sprintf("Unknown compression type id: %d", id)
		if c.until(release.V3_4) {
			message = fmt.Sprintf("%d is an unknown compression codec", id)
		}
		c.require(id >= 0 && id <= maxCodecID, key, message, "use 0 (none), 1 (gzip), 2 (snappy), 3 (lz4) or 4 (zstd)")
	}
	return step{releases: releases, needs: []string{key}, run: run}
}
