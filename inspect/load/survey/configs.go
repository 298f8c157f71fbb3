// This file checks the node's configuration, and the topic and broker configs in the log.

package survey

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// SegmentBytesKey is the only topic config whose valid range has become narrower.
const SegmentBytesKey = "segment.bytes"

// checkConfig adds an obstacle if the release rejects the node's configuration. verdict is nil
// if the configuration is unknown.
func (c *surveyor) checkConfig(verdict *config.Verdict) {
	if verdict == nil || verdict.Refusal == nil {
		return
	}

	o := ConfigRejected.in(verdict.Node.File)
	o.Headline = verdict.Refusal.Headline
	o.Cause = fmt.Sprint(verdict.Refusal)
	o.Type = verdict.Refusal.Rule()
	o.Log = []string{verdict.Refusal.Message}
	c.addObstacles(o)
}

// FindInvalidTopics returns the topics in state whose configs version rejects, or nil.
func FindInvalidTopics(state *image.Image, version release.Release) *InvalidTopics {
	invalid := invalidSegmentBytes(state, version)
	if len(invalid) == 0 {
		return nil
	}
	topics := slices.Sorted(maps.Keys(invalid))
	firstValue := invalid[topics[0]]
	minimum, _ := release.TopicMinimum(version, SegmentBytesKey, firstValue)

	logMessage := fmt.Sprintf("Invalid value %s for configuration %s: Value must be at least %d",
		firstValue, SegmentBytesKey, minimum)
	return &InvalidTopics{Values: invalid, Minimum: minimum, KafkaMessage: logMessage}
}

// invalidSegmentBytes returns the values of segment.bytes that version rejects, by topic.
func invalidSegmentBytes(state *image.Image, version release.Release) map[string]string {
	invalid := map[string]string{}
	for resource, configs := range state.Configs {
		if resource.Type != image.TopicConfig {
			continue
		}
		value := configs[SegmentBytesKey]
		_, isTooLow := release.TopicMinimum(version, SegmentBytesKey, value)
		if isTooLow && state.Topics.ByName(resource.Name) != nil {
			invalid[resource.Name] = strings.TrimSpace(value)
		}
	}
	return invalid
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
func (c *surveyor) checkTopics() {
	if c.prediction.Incomplete {
		return
	}
	invalid := FindInvalidTopics(c.prediction.State, c.rel)
	if invalid == nil {
		return
	}

	c.result.InvalidTopics = invalid
	o := TopicConfig.in(c.dir)
	isControllerOnly := c.node.IsController() && !c.node.IsBroker()
	if isControllerOnly {
		o.Effect = Harms // this node will start, but the brokers will not
	} else {
		o.Log = []string{invalid.KafkaMessage}
	}
	c.addObstacles(o)
}
