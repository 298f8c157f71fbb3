package timeline

// This file adds the details that only the timeline of a selected partition has: the leader epoch, and
// an event for each minor change. For a whole cluster, they would keep similar changes from being folded.

import (
	"slices"
	"strconv"

	"github.com/kraftctl/kraftctl/inspect/early"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// followsPartition reports whether the timeline has the details of a partition.
func (o *Options) followsPartition() bool { return o.Partition != nil }

// partitionFields returns the fields of a partition that [Event.Changes] lists.
func (o *Options) partitionFields() early.Fields {
	if o.followsPartition() {
		return early.PartitionFields | early.LeaderEpoch
	}
	return early.PartitionFields
}

// showsLeaderEpoch reports whether the leader changes in topic state the leader epoch. A
// PartitionChangeRecord does not contain that epoch, so it is unknown for an older topic.
func (o *observer) showsLeaderEpoch(topic *image.Topic) bool {
	return o.opts.followsPartition() && !o.isOlderTopic(topic)
}

func describeLeaderEpoch(p *image.Partition) string {
	return "leader epoch " + strconv.Itoa(int(p.LeaderEpoch))
}

// minorLists are the lists of a partition whose changes have no kind of their own.
var minorLists = []struct {
	name  string
	field early.Fields
	of    func(*image.Partition) []int32
}{
	{"the eligible leader replicas", early.ELR, func(p *image.Partition) []int32 { return p.ELR }},
	{"the last known ELR", early.LastKnownELR, func(p *image.Partition) []int32 { return p.LastKnownELR }},
}

// reportMinorChange reports a record that keeps the leader. If the record changes the members of the
// ISR, the event for that change is enough. Otherwise, the event names the first field that changes.
func (o *observer) reportMinorChange(topic *image.Topic, before, after *image.Partition) {
	if len(differingBrokers(before.ISR, after.ISR)) > 0 {
		return
	}
	report := func(field, from, to string, nodes []int32) {
		o.fold(topic, after.ID, changedKey(field+" of %s changed %s"), "from "+from+" to "+to, nodes)
	}

	for _, list := range minorLists {
		from := list.of(before)
		to := list.of(after)
		if !slices.Equal(from, to) {
			report(list.name, text.IDList(from), text.IDList(to), differingBrokers(from, to))
			return
		}
	}
	switch {
	case before.Recovery != after.Recovery:
		report("the leader recovery state", image.EnumName(image.RecoveryStates, before.Recovery),
			image.EnumName(image.RecoveryStates, after.Recovery), []int32{after.Leader})
	case before.LeaderEpoch != after.LeaderEpoch:
		report("the leader epoch", strconv.Itoa(int(before.LeaderEpoch)), strconv.Itoa(int(after.LeaderEpoch)),
			[]int32{after.Leader})
	}
}

// reportOlderMinorChange is like [observer.reportMinorChange] for a partition of an older topic.
func (o *observer) reportOlderMinorChange(c *early.PartitionChange) {
	if !o.opts.followsPartition() || c.Set&(early.Leader|early.ISR) != 0 {
		return
	}
	if c.Before.Known.Has(c.Set) {
		o.reportMinorChange(&c.Topic.Topic, &c.Before.Partition, &c.After.Partition)
		return
	}

	for _, list := range minorLists {
		if c.Set.Has(list.field) {
			to := list.of(&c.After.Partition)
			o.foldOlder(c, PartitionChanged, "a record set "+list.name+" of %s %s; the previous value is unknown",
				"to "+text.IDList(to), to)
			return
		}
	}
}

// observeELRClearing applies a ClearElrRecord, and reports each selected partition that it changes.
// Kafka writes the record when min.insync.replicas changes (KIP-966).
func (o *observer) observeELRClearing(r *metadata.ClearElrRecord) {
	if !o.opts.followsPartition() {
		o.apply()
		return
	}

	names := []string{r.TopicName}
	if r.TopicName == "" {
		names = o.state().Topics.Names()
	}
	var transitions []image.Transition
	for _, name := range names {
		topic := o.state().Topics.ByName(name)
		before, _ := topic.Partition(*o.opts.Partition) // a missing partition has no replicas
		if len(before.ELR)+len(before.LastKnownELR) > 0 {
			transitions = append(transitions, image.Transition{Topic: topic, Before: before})
		}
	}

	o.apply()
	for _, t := range transitions {
		t.After, _ = t.Topic.Partition(t.Before.ID) // the record removes no partition
		o.reportTransition(&t)
	}
}

// differingBrokers returns the brokers that are in only one of two lists.
func differingBrokers(a, b []int32) []int32 { return appendWithout(without(a, b), b, a) }
