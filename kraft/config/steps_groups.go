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
	const prefix = "group.streams"

	// The standby replicas appear twice below, because Kafka 4.2 moved the check.
	only41 := release.Range{Since: release.V4_1, Until: release.V4_1}
	return slices.Concat(
		boundsSteps(since41, prefix, heartbeatSuffix),
		boundsSteps(since41, prefix, sessionSuffix),
		[]step{
			compareStep(only41, "group.streams.num.standby.replicas", atMost, "group.streams.max.standby.replicas"),
			heartbeatStep(since41, prefix),
		},
		boundsSteps(since43, prefix, assignmentSuffix),
		[]step{
			compareStep(since42, "group.streams.num.standby.replicas", atMost, "group.streams.max.standby.replicas"),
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
	c.require(acks >= -1 && acks <= replicas, requiredAcksKey, message,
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

// boundsSteps returns the steps that require PREFIX.NAME to be between PREFIX.min.NAME
// and PREFIX.max.NAME.
func boundsSteps(releases release.Range, prefix, name string) []step {
	key := prefix + "." + name
	minKey := prefix + ".min." + name
	maxKey := prefix + ".max." + name
	return []step{
		compareStep(releases, maxKey, atLeast, minKey),
		compareStep(releases, key, atLeast, minKey),
		compareStep(releases, key, atMost, maxKey),
	}
}

// compareStep returns a step that compares the integer values of two keys and reports a
// violation in Kafka's usual wording.
func compareStep(releases release.Range, leftKey string, op comparison, rightKey string) step {
	run := func(c *checker) {
		if !op.holds(c.integer(leftKey), c.integer(rightKey)) {
			c.failComparison(leftKey, rightKey, fmt.Sprintf("%s must be %s %s", leftKey, op.words(c.Release), rightKey))
		}
	}
	return step{releases: releases, needs: []string{leftKey, rightKey}, run: run}
}

// failComparison reports that the integer values of two keys conflict.
func (c *checker) failComparison(leftKey, rightKey, message string) {
	hint := fmt.Sprintf("change either %s (currently %d) or %s (currently %d)",
		leftKey, c.integer(leftKey), rightKey, c.integer(rightKey))
	c.fail(c.firstSetKey(leftKey, rightKey), message, hint)
}

// A comparison is a required relation between two numbers.
type comparison int

const (
	lessThan comparison = iota
	atMost
	atLeast
)

// holds reports whether left and right satisfy the comparison.
func (op comparison) holds(left, right int64) bool {
	switch op {
	case atLeast:
		return left >= right
	case atMost:
		return left <= right
	default:
		return left < right
	}
}

// words returns the comparison as the given Kafka version words it in error messages.
func (op comparison) words(version release.Release) string {
	orEqual := " or equal to"
	if version <= release.V3_9 {
		orEqual = " or equals to"
	}

	switch op {
	case atLeast:
		return "greater than" + orEqual
	case atMost:
		return "less than" + orEqual
	default:
		return "less than"
	}
}
