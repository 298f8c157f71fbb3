package preflight

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

var topicConfig = newRule(Stops, AnyRole, atEnd, "topic-config-invalid",
	"A topic has a config value that the Kafka version that you plan to run rejects. Kafka 4.1 raised the minimum "+
		"of segment.bytes to 1048576.",
	"Every broker will exit during startup, even a broker that has no replica of the topic.",
	"Raise the value with kafka-configs.sh while the brokers still run the previous Kafka version.")

// TopicConfig is the rule of [CheckTopicConfigs].
var TopicConfig = topicConfig.Rule

// maxTopicsInFix limits the length of the command that corrects the topics.
const maxTopicsInFix = 50

// CheckTopicConfigs returns a finding without a place if a Kafka version rejects the config of
// a topic, together with the message that brokers log. Otherwise, it returns nil. server is
// the argument of --bootstrap-server in the fix.
func CheckTopicConfigs(state *image.Image, version release.Release, server string) (*finding.Finding, string) {
	const key = "segment.bytes"
	minimum, _ := release.TopicMinimum(version, key, "")

	invalid := map[string]string{}
	for resource, values := range state.Configs {
		_, isBelow := release.TopicMinimum(version, key, values[key])
		if isBelow && resource.Type == image.TopicConfig && state.Topics.ByName(resource.Name) != nil {
			invalid[resource.Name] = strings.TrimSpace(values[key])
		}
	}
	if len(invalid) == 0 {
		return nil, ""
	}
	topics := slices.Sorted(maps.Keys(invalid))

	f := TopicConfig.At(finding.Place{}, "Kafka %s requires %s of at least %d, but %s below that",
		version, key, minimum, text.CountWithVerb("topic", len(topics)))
	f = f.WithEvidence(text.JoinFirstTen(text.FormatEach(topics, func(topic string) string {
		return fmt.Sprintf("topic %s has %s=%s", topic, key, invalid[topic])
	})))

	alter := func(topic string) string {
		return fmt.Sprintf("kafka-configs.sh --bootstrap-server %s --alter --entity-type topics --entity-name %s "+
			"--add-config %s=%d", server, topic, key, minimum)
	}
	command := alter(text.ShellQuote(topics[0]))
	if len(topics) > 1 {
		listed := text.FormatEach(topics[:min(len(topics), maxTopicsInFix)], text.ShellQuote)
		command = fmt.Sprintf("for topic in %s; do %s; done", strings.Join(listed, " "), alter(`"$topic"`))
	}
	f.Fix = "Raise " + key + " while the brokers run Kafka 4.0 or earlier, then repeat this check: " + command

	logMessage := fmt.Sprintf("Invalid value %s for configuration %s: Value must be at least %d",
		invalid[topics[0]], key, minimum)
	return &f, logMessage
}

// noteConfig records what later checks need from a ConfigRecord.
func (s *scanner) noteConfig(r *metalog.Record, record *metadata.ConfigRecord) {
	if !record.Value.Valid {
		return
	}

	switch {
	case record.ResourceType == image.TopicConfig:
		if _, isBelow := release.TopicMinimum(s.rel, record.Name, record.Value.String); isBelow {
			s.sawInvalidTopicConfig = true
		}
	case record.ResourceType == image.BrokerConfig && r.InSnapshot():
		if s.snapshotConfigs == nil {
			s.snapshotConfigs = map[string]map[string]string{}
		}
		if s.snapshotConfigs[record.ResourceName] == nil {
			s.snapshotConfigs[strings.Clone(record.ResourceName)] = map[string]string{}
		}
		s.snapshotConfigs[record.ResourceName][strings.Clone(record.Name)] = strings.Clone(record.Value.String)
	}
}

// checkTopics reports topic configs that the release rejects. It replays the log, but only
// if the scan saw an invalid value. The replay is needed because the value may have been
// corrected since, or the topic deleted.
func (c *checker) checkTopics() error {
	if !c.loaded.sawInvalidTopicConfig || c.loaded.damaged {
		return nil
	}
	states := image.States{Log: c.log, Skip: metadata.IsValidPartitionRecord}
	state, err := states.Before(image.End)
	if err != nil {
		return err
	}

	invalid, logMessage := CheckTopicConfigs(state, c.rel, "HOST:PORT")
	if invalid == nil {
		return nil
	}
	f := topicConfig.at(c.Directory, "%s", invalid.Message)
	f.Evidence = invalid.Evidence
	f.Fix = invalid.Fix
	if c.node.IsController() && !c.node.IsBroker() {
		f.Effect = Harms // the controller itself will start
	} else {
		f.Log = []string{logMessage}
	}
	c.addFindings(f)
	return nil
}
