// This file checks the node's configuration, and the topic and broker configs in the log.

package preflight

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

var topicConfig = newRule(Stops, AnyRole, atEnd, finding.Rule{
	Slug: "topic-config-invalid",
	What: "A topic's segment.bytes is too low for the Kafka version that you plan to run. Kafka 4.1 raised the " +
		"minimum to 1048576.",
	Why: "On Kafka 4.1 or later, every broker will exit during startup, even if it has no replica of the topic.",
	Fix: "Raise segment.bytes with kafka-configs.sh before you upgrade. If the brokers are already upgraded, they " +
		"cannot start, so roll them back to their previous Kafka version first.",
})

// TopicConfig is the rule of [CheckTopicConfigs].
var TopicConfig = topicConfig.Rule

// maxTopicsInFix limits the length of the command that corrects the topics.
const maxTopicsInFix = 50

// segmentBytesKey is the only topic config whose valid range has become narrower.
const segmentBytesKey = "segment.bytes"

// checkConfig adds a finding if the release rejects the node's configuration. verdict is nil
// if the configuration is unknown.
func (c *checker) checkConfig(verdict *config.Verdict) {
	if verdict == nil || verdict.Refusal == nil {
		return
	}

	f := configRefused.at(verdict.Node.File, "Kafka %s rejects the configuration: %v", c.rel, verdict.Refusal)
	f.Rule = verdict.Refusal.Rule()
	f.Fix = finding.Fixf("Fix the errors reported by: %s",
		finding.NewCommand("kraftctl", "validate", f.File, "--kafka-version", c.rel.String()))
	f.Log = []string{verdict.Refusal.Message}
	c.addFindings(f)
}

// CheckTopicConfigs checks whether a Kafka version accepts the configs of all topics in
// state. If it does, the results are nil and "". Otherwise they are a finding without a file,
// and the message that brokers would log. connection holds the flags with which the command
// that the finding suggests connects to a broker.
func CheckTopicConfigs(state *image.Image, version release.Release, connection []string) (*finding.Finding, string) {
	invalid := invalidSegmentBytes(state, version)
	if len(invalid) == 0 {
		return nil, ""
	}
	topics := slices.Sorted(maps.Keys(invalid))
	firstValue := invalid[topics[0]]
	minimum, _ := release.TopicMinimum(version, segmentBytesKey, firstValue)

	values := text.FormatEach(topics, func(topic string) string {
		return fmt.Sprintf("topic %s has %s=%s", topic, segmentBytesKey, invalid[topic])
	})
	f := TopicConfig.At(finding.Place{}, "Kafka %s requires %s of at least %d, but the value is lower for %s",
		version, segmentBytesKey, minimum, text.Count(len(topics), "topic"))
	f = f.WithEvidence(text.JoinFirstTen(values))
	f.Fix = finding.Fixf("If the brokers are already upgraded, they cannot start, so roll them back first. "+
		"Raise %s with this command, and repeat this check before you upgrade: %s",
		segmentBytesKey, setSegmentBytesCommand(connection, topics, minimum))

	logMessage := fmt.Sprintf("Invalid value %s for configuration %s: Value must be at least %d",
		firstValue, segmentBytesKey, minimum)
	return &f, logMessage
}

// invalidSegmentBytes returns the values of segment.bytes that version rejects, by topic.
func invalidSegmentBytes(state *image.Image, version release.Release) map[string]string {
	invalid := map[string]string{}
	for resource, configs := range state.Configs {
		if resource.Type != image.TopicConfig {
			continue
		}
		value := configs[segmentBytesKey]
		_, isTooLow := release.TopicMinimum(version, segmentBytesKey, value)
		if isTooLow && state.Topics.ByName(resource.Name) != nil {
			invalid[resource.Name] = strings.TrimSpace(value)
		}
	}
	return invalid
}

// setSegmentBytesCommand returns a shell command that sets segment.bytes to value for the
// first maxTopicsInFix topics. There must be at least one topic.
func setSegmentBytesCommand(connection, topics []string, value int64) finding.Command {
	alter := finding.NewCommand("kafka-configs.sh", connection...).
		With("--alter", "--entity-type", "topics", "--entity-name")
	setting := fmt.Sprintf("%s=%d", segmentBytesKey, value)
	if len(topics) == 1 {
		return alter.With(topics[0], "--add-config", setting)
	}

	alter.Loop = &finding.Loop{Index: len(alter.Args), Values: topics[:min(len(topics), maxTopicsInFix)]}
	return alter.With("topic", "--add-config", setting)
}

// noteConfig collects the broker configs of the snapshot. It ignores records that delete a config.
func (s *scanner) noteConfig(r *metalog.Record, record *metadata.ConfigRecord) {
	if !record.Value.Valid || record.ResourceType != image.BrokerConfig || !r.InSnapshot() {
		return
	}

	// The record's strings point into a buffer that the reader reuses.
	configs := s.snapshotConfigs[record.ResourceName]
	if configs == nil {
		configs = map[string]string{}
		s.snapshotConfigs[strings.Clone(record.ResourceName)] = configs
	}
	configs[strings.Clone(record.Name)] = strings.Clone(record.Value.String)
}

// checkTopics reports topic configs that the release rejects. It skips a damaged log, in which
// the record that corrects a value may be unreadable.
func (c *checker) checkTopics() {
	if c.prediction.Incomplete {
		return
	}
	invalid, logMessage := CheckTopicConfigs(c.prediction.State, c.rel, placeholderConnection)
	if invalid == nil {
		return
	}

	f := topicConfig.at(c.dir, "%s", invalid.Message)
	f.Evidence = invalid.Evidence
	f.Fix = invalid.Fix
	isControllerOnly := c.node.IsController() && !c.node.IsBroker()
	if isControllerOnly {
		f.Effect = Harms // this node will start, but the brokers will not
	} else {
		f.Log = []string{logMessage}
	}
	c.addFindings(f)
}
