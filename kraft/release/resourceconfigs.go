package release

import (
	"slices"
	"strings"
)

// ResourceConfigs lists, by release, the configuration names or ACL operations of a
// resource type.
type ResourceConfigs []resourceRow

// resourceRow has the space-separated names that exist in a range of releases.
type resourceRow struct {
	Range
	names string
}

// has reports whether name is one of the row's names. It runs for every config of a cluster, so it
// does not allocate.
func (row resourceRow) has(name string) bool {
	for known := range strings.FieldsSeq(row.names) {
		if known == name {
			return true
		}
	}
	return false
}

// Names returns the names that exist in release r.
func (c ResourceConfigs) Names(r Release) []string {
	var names []string
	for _, row := range c {
		if row.Contains(r) {
			names = append(names, strings.Fields(row.names)...)
		}
	}
	return names
}

// Knows reports whether name exists in release r.
func (c ResourceConfigs) Knows(r Release, name string) bool {
	return slices.ContainsFunc(c, func(row resourceRow) bool { return row.Contains(r) && row.has(name) })
}

// KnownToAnyRelease reports whether name exists in at least one release.
func (c ResourceConfigs) KnownToAnyRelease(name string) bool {
	return slices.ContainsFunc(c, func(row resourceRow) bool { return row.has(name) })
}

// Removed returns the names that an older release has, but [Newest] does not.
func (c ResourceConfigs) Removed() []string {
	var names []string
	for _, row := range c {
		if !row.Contains(Newest()) {
			names = append(names, strings.Fields(row.names)...)
		}
	}
	return names
}

// The configurations of resources other than brokers. None of them is a secret. They were
// read by reflection from LogConfig, GroupConfig and ClientMetricsConfigs.
var (
	// TopicConfigs are the configurations of a topic.
	TopicConfigs = ResourceConfigs{
		{Since(V3_3), "cleanup.policy compression.type delete.retention.ms file.delete.delay.ms " +
			"flush.messages flush.ms follower.replication.throttled.replicas index.interval.bytes " +
			"leader.replication.throttled.replicas local.retention.bytes local.retention.ms " +
			"max.compaction.lag.ms max.message.bytes message.timestamp.type " +
			"min.cleanable.dirty.ratio min.compaction.lag.ms min.insync.replicas preallocate " +
			"remote.storage.enable retention.bytes retention.ms segment.bytes segment.index.bytes " +
			"segment.jitter.ms segment.ms unclean.leader.election.enable"},
		{Until(V3_9), "message.downconversion.enable message.format.version " +
			"message.timestamp.difference.max.ms"},
		{Since(V3_6), "message.timestamp.after.max.ms message.timestamp.before.max.ms"},
		{Since(V3_8), "compression.gzip.level compression.lz4.level compression.zstd.level"},
		{Since(V3_9), "remote.log.copy.disable remote.log.delete.on.disable"},
		{Since(V4_1), "internal.segment.bytes"},
		{Since(V4_2), "max.decompressed.message.bytes"},
		{Since(V4_4), "errors.deadletterqueue.group.enable remote.copy.lag.bytes remote.copy.lag.ms"},
	}

	// GroupConfigs are the configurations of a consumer, share or streams group.
	GroupConfigs = ResourceConfigs{
		{Since(V4_0), "consumer.heartbeat.interval.ms consumer.session.timeout.ms share.auto.offset.reset " +
			"share.heartbeat.interval.ms share.record.lock.duration.ms share.session.timeout.ms"},
		{Since(V4_1), "share.isolation.level streams.heartbeat.interval.ms streams.num.standby.replicas " +
			"streams.session.timeout.ms"},
		{Since(V4_2), "streams.initial.rebalance.delay.ms"},
		{Since(V4_3), "consumer.assignment.interval.ms share.assignment.interval.ms " +
			"share.delivery.count.limit share.partition.max.record.locks " +
			"share.renew.acknowledge.enable streams.assignment.interval.ms"},
		{Since(V4_4), "consumer.assignor.offload.enable errors.deadletterqueue.copy.record.enable " +
			"errors.deadletterqueue.topic.name share.assignor.offload.enable " +
			"streams.acceptable.recovery.lag streams.assignor.name " +
			"streams.assignor.offload.enable streams.num.warmup.replicas " +
			"streams.rack.aware.assignment.tags streams.task.offset.interval.ms"},
	}

	// ClientMetricsConfigs are the configurations of a client metrics subscription.
	ClientMetricsConfigs = ResourceConfigs{{Since(V3_7), "interval.ms match metrics"}}
)

// otherBrokerConfigs are the broker configurations outside [ConfigKeys], from
// QuotaConfig.brokerQuotaConfigs() and StandardAuthorizer.
var otherBrokerConfigs = ResourceConfigs{
	{Since(V3_3), "follower.replication.throttled.rate leader.replication.throttled.rate " +
		"replica.alter.log.dirs.io.max.bytes.per.second super.users allow.everyone.if.no.acl.found"},
}

// ACLOperations lists, by resource type, the operations other than ALL that kafka-acls.sh
// accepts (AclEntry.supportedOperations).
var ACLOperations = map[string]ResourceConfigs{
	"TOPIC": {{Since(V3_3), "ALTER ALTER_CONFIGS CREATE DELETE DESCRIBE DESCRIBE_CONFIGS READ WRITE"}},
	"GROUP": {{Since(V3_3), "DELETE DESCRIBE READ"}, {Since(V4_0), "ALTER_CONFIGS DESCRIBE_CONFIGS"}},
	"CLUSTER": {
		{Since(V3_3), "ALTER ALTER_CONFIGS CLUSTER_ACTION CREATE DESCRIBE DESCRIBE_CONFIGS IDEMPOTENT_WRITE"},
	},
	"TRANSACTIONAL_ID": {{Since(V3_3), "DESCRIBE WRITE"}, {Since(V4_1), "TWO_PHASE_COMMIT"}},
	"DELEGATION_TOKEN": {{Since(V3_3), "DESCRIBE"}},
	"USER":             {{Since(V3_3), "CREATE_TOKENS DESCRIBE_TOKENS"}},
}
