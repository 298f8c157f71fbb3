package rules

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/model"
)

// This file has the rules about settings that should agree between nodes.

// retentionTimeKeys are the keys of the retention time, in order of precedence.
var retentionTimeKeys = []string{"log.retention.ms", "log.retention.minutes", "log.retention.hours"}

const (
	retentionBytesKey = "log.retention.bytes"
	cleanupPolicyKey  = "log.cleanup.policy"
)

// uniformBrokerSettings lists the settings that should be equal on all brokers, except for the
// retention time. Each setting is a list of alternative keys, in order of precedence.
var uniformBrokerSettings = [][]string{
	{"min.insync.replicas"},
	{uncleanKey},
	{autoCreateKey},
	{"message.max.bytes"},
	{"compression.type"},
	{retentionBytesKey},
	{cleanupPolicyKey},
	{"offsets.topic.num.partitions"},
	{"offsets.topic.replication.factor"},
	{"transaction.state.log.num.partitions"},
	{"transaction.state.log.replication.factor"},
}

// quorumTimeouts lists the settings that should be equal on all controllers.
var quorumTimeouts = [][]string{
	{"controller.quorum.election.timeout.ms"},
	{"controller.quorum.fetch.timeout.ms"},
	{"controller.quorum.election.backoff.max.ms"},
	{"controller.quorum.request.timeout.ms"},
}

var brokerDefaultsDifferRule = &model.Rule{
	Rule:         warning("broker-defaults-differ"),
	CheckCluster: checkBrokerDefaultsDiffer,
}

// checkBrokerDefaultsDiffer reports brokers that disagree on the retention time, or on one of
// [uniformBrokerSettings].
func checkBrokerDefaultsDiffer(c *model.Cluster, r *model.Rule) {
	compareSettings(r, c.Brokers, uniformBrokerSettings, "brokers")
	others := reportDefaultRetention(r, c.Brokers)
	compareSettings(r, others, [][]string{retentionTimeKeys}, "brokers")
}

// reportDefaultRetention reports the brokers whose default retention deletes the records that another
// broker is configured to keep, and returns the remaining brokers. Followers adopt the log start offset
// of the leader, so such records are lost on all replicas (seen on 4.4.0).
func reportDefaultRetention(r *model.Rule, brokers []*model.Node) (others []*model.Node) {
	if len(brokers) == 0 {
		return nil
	}
	valueOf := func(n *model.Node) string { return normalizedValue(n, retentionTimeKeys) }
	isLongest := retainsMost(brokers, retentionTimeKeys[0], valueOf)
	ref, _ := sliceutil.Find(brokers, isLongest)
	refKey := ref.FirstSetKey(retentionTimeKeys...)

	for _, n := range brokers {
		deletesByTime := slices.Contains(n.KnownList(cleanupPolicyKey), "delete")
		if isLongest(n) || !keepsDefault(n, retentionTimeKeys) || !deletesByTime {
			others = append(others, n)
			continue
		}

		key := n.FirstSetKey(retentionTimeKeys...)
		f := r.Report(n, key, "this broker keeps the default retention time, but another broker sets a longer time").
			AddEvidence("this node: %s", describeSetting(n, key)).
			AddEvidence("other broker: %s", describeSetting(ref, refKey)).
			ErrorUnless("dynamic configs set the retention time of every topic").
			Because("While this broker leads a partition, it deletes the older records, and so do its followers.").
			Advise("Set %s=%s.", refKey, ref.KnownText(refKey))
		f.NeedsNoCaution = true // a longer retention deletes nothing
		f.CompareWith(ref, refKey, "the broker with the longest retention time")
	}
	return others
}

// keepsDefault reports whether the node leaves a setting at Kafka's default. keys are the setting's
// alternative keys, in order of precedence.
func keepsDefault(n *model.Node, keys []string) bool {
	key := n.FirstSetKey(keys...)
	return !n.IsUnknown(key) && (!n.IsSet(key) || restatesDefault(n, key))
}

var quorumTimeoutsDifferRule = &model.Rule{
	Rule:         warning("quorum-timeouts-differ"),
	CheckCluster: checkQuorumTimeoutsDiffer,
}

// checkQuorumTimeoutsDiffer reports controllers that disagree on one of [quorumTimeouts].
func checkQuorumTimeoutsDiffer(c *model.Cluster, r *model.Rule) {
	compareSettings(r, c.Controllers, quorumTimeouts, "controllers")
}

// compareSettings reports the nodes that disagree with the majority on a setting that at
// least one node sets. role is the plural noun for the nodes in messages.
func compareSettings(r *model.Rule, nodes []*model.Node, settings [][]string, role string) {
	for _, keys := range settings {
		// The keys are in order of precedence, so a fix that named a later key would not change every node.
		overridingKey, isSet := firstKeySetOnAny(nodes, keys)
		if !isSet {
			continue
		}

		valueOf := func(n *model.Node) string { return normalizedValue(n, keys) }
		isPreferred := retainsMost(nodes, overridingKey, valueOf)
		forEachDeviating(nodes, nodes, valueOf, isPreferred, func(n, ref *model.Node) {
			// A node that relies on the default is reported with the key that the majority uses.
			refKey := ref.FirstSetKey(keys...)
			key := refKey
			if slices.ContainsFunc(keys, n.IsSet) {
				key = n.FirstSetKey(keys...)
			}
			r.Report(n, key, "%s differs from other %s", key, role).
				AddEvidence("this node: %s", describeSetting(n, key)).
				AddEvidence("other %s: %s", role, describeSetting(ref, refKey)).
				Because(effectOfDifference(r, key)).
				Advise("Set %s to the same value on all %s.", overridingKey, role).
				CompareWith(ref, refKey, "one of the other %s, for comparison", role)
		})
	}
}

// firstKeySetOnAny returns the first of keys that at least one node sets.
func firstKeySetOnAny(nodes []*model.Node, keys []string) (key string, isSet bool) {
	for _, key := range keys {
		if slices.ContainsFunc(nodes, func(n *model.Node) bool { return n.IsSet(key) }) {
			return key, true
		}
	}
	return "", false
}

// retainsMost returns a function that reports whether a node has the highest limit among nodes, or nil
// if key is not a retention limit. In a tie, the other nodes should adopt the limit that deletes no records.
func retainsMost(nodes []*model.Node, key string, valueOf model.Trait) func(*model.Node) bool {
	if !strings.HasPrefix(key, "log.retention.") {
		return nil
	}

	limitOf := func(n *model.Node) int64 {
		limit, _ := strconv.ParseInt(valueOf(n), 10, 64) // 0 if the value is unknown
		if limit < 0 {
			return math.MaxInt64 // unlimited
		}
		return limit
	}
	highest := slices.Max(sliceutil.Map(nodes, limitOf))
	return func(n *model.Node) bool { return limitOf(n) == highest }
}

// normalizedValue returns the effective value of a setting as a [model.Trait], so that different
// spellings and units of one value are equal. keys are the setting's alternative keys.
func normalizedValue(n *model.Node, keys []string) string {
	key := n.FirstSetKey(keys...)
	value, ok := n.Text(key)
	if !ok || n.IsUnknown(key) {
		return ""
	}

	if retention := n.Retention(); slices.Contains(keys, retention.Key) {
		if !retention.IsKnown {
			return ""
		}
		return strconv.FormatInt(retention.Milliseconds, 10)
	}

	definition, _ := release.LookupConfigKey(n.Release, key) // an unknown key is not a list
	if definition.Type == release.TypeList {
		return cmp.Or(model.AsSet(java.List(value, ",")), none)
	}
	return cmp.Or(strings.ToLower(value), none)
}

// describeSetting returns a phrase that states the configured or default value of key.
func describeSetting(n *model.Node, key string) string {
	if !n.IsSet(key) {
		return key + " defaults to " + cmp.Or(n.KnownText(key), none)
	}
	if key == java.KeyHiddenByBOM(n.Source.Text) {
		return key + " will be " + n.KnownText(key) + " once the byte order mark is removed"
	}
	return key + " is " + n.KnownText(key)
}

// effectOfDifference describes what happens when nodes disagree on key. For most keys, that
// is the rule's general explanation.
func effectOfDifference(r *model.Rule, key string) string {
	if key == autoCreateKey {
		return "Whether a topic is created automatically depends on which broker the client contacts."
	}
	if strings.HasPrefix(key, "offsets.topic.") || strings.HasPrefix(key, "transaction.state.log.") {
		return "The internal topic gets the value of whichever broker happens to create it."
	}
	return r.Why
}

// A controller fences a broker whose heartbeats are missing for the session timeout.
const (
	sessionKey   = "broker.session.timeout.ms"
	heartbeatKey = "broker.heartbeat.interval.ms"
)

var sessionTimeoutTooShortRule = &model.Rule{
	Rule:         warning("session-timeout-too-short"),
	CheckCluster: checkSessionTimeoutTooShort,
}

// checkSessionTimeoutTooShort reports a session timeout that is shorter than two heartbeat
// intervals. Any controller can become the leader, so the worst pair of nodes counts.
func checkSessionTimeoutTooShort(c *model.Cluster, r *model.Rule) {
	intervals := knownValues(c.Brokers, heartbeatKey)
	timeouts := knownValues(c.Controllers, sessionKey)
	if len(intervals) == 0 || len(timeouts) == 0 {
		return
	}

	byValue := func(a, b nodeValue) int { return cmp.Compare(a.value, b.value) }
	interval := slices.MaxFunc(intervals, byValue)
	timeout := slices.MinFunc(timeouts, byValue)
	if !isSessionTooShort(timeout.value, interval.value) {
		return
	}

	r.Report(interval.node, heartbeatKey,
		"broker.heartbeat.interval.ms=%d is too long for broker.session.timeout.ms=%d",
		interval.value, timeout.value).
		SeverityIf(timeout.value <= interval.value, finding.Error).
		CompareWith(timeout.node, sessionKey, "the controller with the shortest session timeout")
}

// isSessionTooShort reports whether one late heartbeat can end a broker's session.
func isSessionTooShort(timeout, interval int64) bool { return timeout < 2*interval }

// nodeValue is the value of a numeric key on one node.
type nodeValue struct {
	node  *model.Node
	value int64
}

// knownValues returns the value of a numeric key on each node where it is known.
func knownValues(nodes []*model.Node, key string) []nodeValue {
	var values []nodeValue
	for _, n := range nodes {
		if value, ok := n.Int(key); ok {
			values = append(values, nodeValue{node: n, value: value})
		}
	}
	return values
}
