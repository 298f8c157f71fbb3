package timeline

// This file finds the minimum ISR while the state changes, and notes where that fails.

import (
	"math"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/inspect/outage"
	"github.com/kraftctl/kraftctl/inspect/topicconfig"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// brokerSettings are the settings of the brokers that the log does not have. All passes share them.
type brokerSettings struct {
	values topicconfig.StaticConfigs
	query  func() map[int32]map[string]string // see [Options.QueryBrokers]; nil once it has been called
}

// A minISRJudge applies [outage.Judge] to the state of one replay.
type minISRJudge struct {
	settings  *brokerSettings
	isPartial bool // the state lacks everything that precedes the first record

	configs        *topicconfig.Resolver // nil after a record that can change its answers
	hasTopicMinISR bool                  // a record has set the minimum of a topic
}

// resolver returns the resolver for state.
func (j *minISRJudge) resolver(state *image.Image) *topicconfig.Resolver {
	if j.configs == nil {
		j.configs = new(topicconfig.NewResolver(state, j.settings.values))
	}
	return j.configs
}

// judge returns the availability of p. required is the minimum ISR if p is below it.
func (j *minISRJudge) judge(
	state *image.Image, topic string, p *image.Partition,
) (_ outage.Availability, required int) {
	if !j.hasTopicMinISR {
		topic = "" // saves a lookup for nearly every record of a busy log
	}
	if j.isPartial {
		return outage.JudgePartial(j.resolver(state), topic, p)
	}
	return outage.Judge(j.resolver(state), topic, p)
}

// queryBrokers adds the values of the running brokers. It returns false if there is nothing left to ask.
func (j *minISRJudge) queryBrokers() bool {
	if j.settings.query == nil {
		return false
	}
	j.settings.values.UseBrokerValues(j.settings.query())
	j.settings.query = nil
	j.configs = nil
	return true
}

// observe notes a record that has been applied.
func (j *minISRJudge) observe(record metadata.Record) {
	switch r := record.(type) {
	case *metadata.ConfigRecord:
		if r.Name == minISRKey {
			j.configs = nil
			j.hasTopicMinISR = j.hasTopicMinISR || r.ResourceType == image.TopicConfig
		}
	case *metadata.TopicRecord, *metadata.RemoveTopicRecord:
		if j.hasTopicMinISR {
			j.configs = nil // the name now stands for another topic
		}
	case *metadata.RegisterBrokerRecord, *metadata.UnregisterBrokerRecord, *metadata.FeatureLevelRecord:
		j.configs = nil
	}
}

// lacksValueBefore reports whether the minimum that r will replace in state is unknown.
func (j *minISRJudge) lacksValueBefore(state *image.Image, r *metadata.ConfigRecord) bool {
	const anyBroker = math.MaxInt32 // has no configuration of its own
	topic := ""
	if r.ResourceType == image.TopicConfig {
		topic = r.ResourceName
	}
	_, isAssumed := j.resolver(state).MinISR(topic, &image.Partition{Leader: anyBroker})
	return isAssumed || j.isPartial
}

// unknownMinISRs has the selected partitions that lacked a replica while their minimum was unknown.
type unknownMinISRs struct {
	topics  []string // the first topics that have no value in a complete state
	isEarly bool     // the records that no snapshot precedes have changed an ISR
}

// add records that a partition of topic may be below a minimum that is unknown.
func (u *unknownMinISRs) add(topic string, isEarly bool) {
	switch {
	case len(u.topics) > maxExamples:
	case isEarly:
		u.isEarly = true
	case !slices.Contains(u.topics, topic):
		u.topics = append(u.topics, topic)
	}
}

// note returns the note that outages may be missing, or "".
func (u *unknownMinISRs) note() string {
	var scopes []string
	switch {
	case len(u.topics) > maxExamples:
		scopes = append(scopes, "for some topics ("+strings.Join(u.topics[:maxExamples], ", ")+", ...)")
	case len(u.topics) > 1:
		scopes = append(scopes, "for topics "+text.And(u.topics))
	case len(u.topics) == 1:
		scopes = append(scopes, "for topic "+u.topics[0])
	}
	if u.isEarly {
		scopes = append(scopes, "for the records that no snapshot precedes")
	}

	if len(scopes) == 0 {
		return ""
	}
	note := "the log does not show " + minISRKey + " " + text.Or(scopes) +
		", so outages below that minimum are not listed"
	if len(u.topics) > 0 {
		note += "; to list them, pass a broker's server.properties to 'kraftctl inspect timeline --broker-config'"
	}
	return note
}
