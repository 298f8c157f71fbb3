// Package selector decides what concerns a topic, a user or a broker, for all inspect commands.
//
// A pattern is a name or a glob; see [MatchName]. A [Topic] can also be a topic ID, and a user can
// be a principal. An ACL concerns every resource and principal to which Kafka applies it, which
// includes prefixes and wildcards. A selection also includes the defaults of its kind: the cluster-wide
// configuration for a topic or a broker, and the quotas of the default user for a user.
//
// Some records have only an ID. To select them from a log without replaying it, first pass the
// creations and deletions of topics to [Topic.LearnRecord], the ACLs and delegation tokens to
// [Removals.Add], and the sightings of partitions to [Broker.Learn].
package selector
