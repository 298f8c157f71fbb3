package timeline

import (
	"slices"

	"github.com/kraftctl/kraftctl/inspect/selector"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// This file selects the events of one topic or broker. Changes of partitions are selected
// before they are folded, so that an event neither names nor counts other partitions.
//
// One record can cause events about different brokers. Of the records that a [selector.Broker] selects,
// the timeline shows the events that name the broker.

// unreliableLogKinds are the kinds that show that events may be missing or contradictory, which
// concerns every topic and broker.
var unreliableLogKinds = []Kind{Damage, HistoryDiverged, TwoLeaders}

// controllerKinds are the kinds of events whose nodes are controllers.
var controllerKinds = []Kind{
	ControllerElected, ControllerRegistered, ControllerUnregistered,
	VoterAdded, VoterRemoved, VoterUpdated, TwoLeaders,
}

// wantsTopic reports whether [Options.Topic] selects the topic with the given name.
func (o *Options) wantsTopic(name string) bool {
	return o.Topic == "" || selector.MatchName(o.Topic, name)
}

// newTopicFilter returns a filter for one replay, or nil if the partitions of all topics are needed.
func (t *Timeline) newTopicFilter() *metadata.TopicFilter {
	// The health chart counts the partitions of all topics.
	if t.opts.Topic == "" || t.tracksHealth || t.opts.replaysAllTopics {
		return nil
	}
	return &metadata.TopicFilter{
		Selects: func(topic *metadata.TopicRecord) bool { return t.opts.wantsTopic(topic.Name) },
	}
}

// wantsBrokers reports whether [Options.Broker] selects a change that affects the given brokers.
func (o *Options) wantsBrokers(ids []int32) bool {
	return o.Broker == nil || selector.NamesBroker(*o.Broker, ids)
}

// wantsSubject reports whether e concerns the selected topic and the selected broker.
func (o *Options) wantsSubject(e *Event) bool {
	selectsAll := o.Topic == "" && o.Broker == nil
	isFolded := e.subject != nil
	if selectsAll || isFolded || slices.Contains(unreliableLogKinds, e.Kind) {
		return true
	}

	hasTopic := o.Topic == "" || slices.ContainsFunc(e.Topics, o.wantsTopic) ||
		selector.CoversTopic(e.editOrZero().ACL, o.Topic)
	hasBroker := o.Broker == nil || (e.Kind.concernsBrokers() && o.wantsBrokers(e.Nodes))
	return hasTopic && hasBroker
}

// concernsBrokers reports whether the events of kind k affect their nodes in the role of brokers.
func (k Kind) concernsBrokers() bool {
	// Nodes of both roles take snapshots.
	return k != SnapshotTaken && !slices.Contains(controllerKinds, k)
}
