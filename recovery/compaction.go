package recovery

import (
	"math"
	"slices"
	"strconv"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/kafkatool"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/coordinator"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// A stale metadata log can also bring back cleanup.policy=compact, or a shorter compaction lag. The log
// cleaner then keeps only the last record of each key (observed on 3.9.2 and 4.3.1). The recovery
// suspends compaction with an unlimited lag. It keeps the policy, because Kafka Connect does not
// start if its topics are not compacted.

// The topic settings that delay compaction. Both are set, because Kafka rejects every later change
// to a topic whose minimum exceeds its maximum.
const (
	MinCompactionLagKey = "min.compaction.lag.ms"
	MaxCompactionLagKey = "max.compaction.lag.ms"
)

var unlimitedLag = strconv.FormatInt(math.MaxInt64, 10)

// CompactedTopics are topics with the same settings, whose compaction is suspended.
type CompactedTopics struct {
	Topics []string `json:"topics"` // sorted

	// MinLag and MaxLag are the topics' min.compaction.lag.ms and max.compaction.lag.ms in the
	// source log. A value is empty if the topics used the brokers' default.
	MinLag string `json:"minCompactionLagMs,omitzero"`
	MaxLag string `json:"maxCompactionLagMs,omitzero"`
}

// groupCompactedTopics returns the value of [Retention.Compacted]. names are the sorted topics.
func (p *retentionPlanner) groupCompactedTopics(names []string) []CompactedTopics {
	type lags struct{ min, max string }

	var groups []CompactedTopics
	groupIndex := map[lags]int{}
	for _, name := range names {
		topic := p.topics[name]
		if !topic.isCompacted {
			continue
		}
		if topic.isTiered {
			continue // the recovered metadata never compacts a tiered topic
		}
		if coordinator.IsInternalTopic(name) {
			continue // Kafka relies on the compaction of its own topics
		}
		if hasUnlimitedLag(p.state, name) {
			continue // its compaction is already suspended
		}

		configs := facts.TopicConfigs(p.state, name)
		key := lags{min: configs[MinCompactionLagKey], max: configs[MaxCompactionLagKey]}
		index, exists := groupIndex[key]
		if !exists {
			index = len(groups)
			groupIndex[key] = index
			groups = append(groups, CompactedTopics{MinLag: key.min, MaxLag: key.max})
		}
		groups[index].Topics = append(groups[index].Topics, name)
	}
	return groups
}

// CompactedTopicNames returns the names of all topics whose compaction is suspended, sorted.
func (r *Retention) CompactedTopicNames() []string {
	var topics []string
	for _, group := range r.Compacted {
		topics = append(topics, group.Topics...)
	}
	slices.Sort(topics)
	return topics
}

// StillUncompacted is like [Retention.StillSuspended] for compaction.
func (r *Retention) StillUncompacted(state *image.Image) []string {
	return sliceutil.Filter(r.CompactedTopicNames(), func(topic string) bool { return hasUnlimitedLag(state, topic) })
}

func hasUnlimitedLag(state *image.Image, topic string) bool {
	return facts.TopicConfigs(state, topic)[MinCompactionLagKey] == unlimitedLag
}

// ResumeCompactionFix returns the ways to end the suspension, with the commands for one topic. They
// lack the values from the source log, because pasting those could delete the records.
func ResumeCompactionFix(connection kafkatool.Connection, topic string) finding.Fix {
	alter := connection.AlterConfigs(kafkatool.Topic(topic))
	deleteLags := kafkatool.DeleteConfig(MinCompactionLagKey, MaxCompactionLagKey)
	setLags := kafkatool.AddConfig(MinCompactionLagKey+"=MIN_LAG", MaxCompactionLagKey+"=MAX_LAG")

	// The retention in the source log would take effect with the policy.
	setPolicy := kafkatool.AddConfig(facts.CleanupPolicyKey+"=delete",
		facts.RetentionMsKey+"=MILLISECONDS", facts.RetentionBytesKey+"=BYTES")

	return finding.Fix{}.
		Casef("If a topic was compacted with the brokers' default lags").
		Thenf("Resume the compaction of that topic.").Run(alter.With(deleteLags...)).
		Casef("If a topic was compacted with lags of its own").
		Thenf("Set the topic's own compaction lags again.").Run(alter.With(setLags...)).
		Casef("If a topic was no longer compacted").
		Thenf("End the compaction of that topic, and set its retention.").
		Run(alter.With(setPolicy...).With(deleteLags...))
}
