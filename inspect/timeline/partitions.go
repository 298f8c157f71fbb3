package timeline

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"

	"github.com/kraftctl/kraftctl/internal/text"
)

// fewTopics is how many topics that are created one after the other have an event each; those after them share one.
const fewTopics = 10

func (o *observer) topic(r *metadata.TopicRecord) {
	row := 1
	if c := o.created; c != nil && c.goesOn(o.at.Timestamp, o.at.Epoch) {
		if row = c.row + 1; c.row > fewTopics && o.opts.Fold > 0 {
			c.Topics, c.last, c.LastOffset, c.LastTime = append(c.Topics, strings.Clone(r.Name)), 0, o.at.Offset, o.at.Timestamp
			return
		}
	}
	e := o.begin(new(Event), TopicCreated)
	e.Topics, e.Count, e.open, e.window = []string{strings.Clone(r.Name)}, 0, true, max(o.opts.Fold, time.Second).Milliseconds()
	o.created, e.row = e, row
}

// partition looks at a PartitionRecord, which may still be encoded.
func (o *observer) partition(topicID metadata.UUID, number int32) {
	topic := o.image().Topics.ByID(topicID)
	if _, exists := topic.Partition(number); exists {
		// The record replaces the state of the partition, as after recover and restore.
		o.partitionChange(&metadata.PartitionChangeRecord{TopicId: topicID, PartitionId: number})
		return
	}
	o.apply()
	p, ok := topic.Partition(number)
	if !ok {
		return
	}
	if o.onPage {
		o.health.count(&p, 1)
		o.sample()
	}
	c := o.created
	isNextOfNewTopic := c != nil && c.Topics[len(c.Topics)-1] == topic.Name && number == c.last
	if isNextOfNewTopic && c.goesOn(o.at.Timestamp, o.at.Epoch) {
		c.Count++
		c.last++
		c.LastOffset, c.LastTime = o.at.Offset, o.at.Timestamp
		return
	}
	o.affects(topic, number, about{PartitionsAdded, "added %s to topic %s", topic.Name}, topic.Name, nil)
}

// affects makes the record that is being looked at part of an event about partitions, or begins one.
func (o *observer) affects(topic *image.Topic, partition int32, a about, detail string, nodes []int32) {
	if !o.wants(a.kind) {
		return
	}
	s := o.subject(a)
	if s.event == nil || !s.event.goesOn(o.at.Timestamp, o.at.Epoch) {
		s.event = o.begin(o.spare(), a.kind)
		s.event.subject, s.event.open, s.event.window = s, true, o.opts.Fold.Milliseconds()
	}
	s.event.join(o.at, affected{topic.Name, partition, detail}, nodes)
}

func (o *observer) removeTopic(r *metadata.RemoveTopicRecord) {
	topic := o.image().Topics.ByID(r.TopicId)
	if topic == nil {
		return
	}
	if o.onPage {
		for p := range topic.Partitions() {
			o.health.count(&p, -1)
		}
		o.sample()
	}
	e := o.begin(new(Event), TopicDeleted)
	e.Topics = []string{topic.Name}
	e.Count = topic.Len()
	e.Text = fmt.Sprintf("topic %s was deleted (%s)", topic.Name, text.Count(topic.Len(), "partition"))
}

func (o *observer) partitionChange(r *metadata.PartitionChangeRecord) {
	if !o.wanted && !o.onPage {
		o.apply()
		return
	}

	topic := o.image().Topics.ByID(r.TopicId)
	old, ok := topic.Partition(r.PartitionId)
	o.apply()
	if !ok {
		return
	}
	p, _ := topic.Partition(r.PartitionId)
	if o.onPage {
		o.health.count(&old, -1)
		o.health.count(&p, 1)
		o.sample()
	}
	if !o.wanted {
		return
	}
	o.inSync(topic, &old, &p)
	if old.Leader != p.Leader {
		o.leader(topic, &old, &p)
	}
	if r.Replicas != nil || r.AddingReplicas != nil || r.RemovingReplicas != nil || r.Directories != nil {
		o.reassignment(topic, &old, &p)
		o.moved(topic, &old, &p)
	}
}

func (o *observer) inSync(topic *image.Topic, old, p *image.Partition) {
	if o.ids = appendWithout(o.ids[:0], old.ISR, p.ISR); len(o.ids) > 0 {
		o.affects(topic, p.ID, about{ISRShrunk, brokerNames(o.ids) + " left the ISR of %s%s", ""}, "", o.ids)
	}
	if o.ids = appendWithout(o.ids[:0], p.ISR, old.ISR); len(o.ids) > 0 && o.wants(ISRExpanded) {
		o.affects(topic, p.ID, about{ISRExpanded, brokerNames(o.ids) + " joined the ISR of %s%s", ""}, "", o.ids)
	}
}

// brokerNames returns "broker 1" or "brokers 1 and 2". The single ID, which can occur in
// millions of records, avoids the cost of fmt.
func brokerNames(ids []int32) string {
	if len(ids) == 1 {
		return "broker " + strconv.Itoa(int(ids[0]))
	}
	return text.Nodes("broker", ids)
}

// without returns the elements of a that are not in b.
func without[T comparable](a, b []T) []T { return appendWithout(nil, a, b) }

func appendWithout[T comparable](list, a, b []T) []T {
	for _, id := range a {
		if !slices.Contains(b, id) {
			list = append(list, id)
		}
	}
	return list
}

// leader shows a change of leader. It is unclean when the new one was neither in sync nor eligible.
func (o *observer) leader(topic *image.Topic, old, p *image.Partition) {
	// Clean elections are frequent, so their words are built only if they will be shown.
	if p.Leader >= 0 && !o.wants(LeaderMoved) && !unclean(old, p) {
		return
	}

	nodes, to := []int32{old.Leader, p.Leader}, "to broker "+strconv.Itoa(int(p.Leader))
	from := "from none"
	if old.Leader >= 0 {
		from = "from broker " + strconv.Itoa(int(old.Leader))
	}
	switch {
	case p.Leader < 0:
		was := brokerNames(nodes[:1])
		o.affects(topic, p.ID, about{PartitionOffline, "%s went offline (no leader; previous leader: %s)", was}, was, nodes)
	case unclean(old, p):
		was := "which was not an in-sync replica"
		if slices.Contains(old.LastKnownELR, p.Leader) {
			was = "the last known leader, which had shut down uncleanly"
		}
		words := "UNCLEAN election: the leader of %s changed " + from + " %s, " + was + "; topic records may be lost"
		o.affects(topic, p.ID, about{LeaderUnclean, words, ""}, to, nodes)
	default:
		o.affects(topic, p.ID, about{LeaderMoved, "the leader of %s changed " + from + " %s", ""}, to, nodes)
	}
}

func unclean(old, p *image.Partition) bool {
	if p.Recovery == image.Recovering && old.Recovery != image.Recovering {
		return true
	}
	return !slices.Contains(old.ISR, p.Leader) && !slices.Contains(old.ELR, p.Leader)
}

// reassignment shows one that begins or ends. It was cancelled when the replicas that were to come are not there.
func (o *observer) reassignment(topic *image.Topic, old, p *image.Partition) {
	switch {
	case p.Reassigning() && !(slices.Equal(old.Adding, p.Adding) && slices.Equal(old.Removing, p.Removing)):
		from, to := text.IDList(without(p.Replicas, p.Adding)), text.IDList(without(p.Replicas, p.Removing))
		o.affects(topic, p.ID, about{ReassignmentBegun, "reassignment of %s started %s", ""},
			"from replicas "+from+" to "+to, slices.Concat(p.Adding, p.Removing))
	case old.Reassigning() && !p.Reassigning():
		a := about{ReassignmentEnded, "reassignment of %s completed %s", ""}
		if len(without(old.Adding, p.Replicas)) > 0 || len(without(old.Removing, p.Replicas)) < len(old.Removing) {
			a = about{ReassignmentCancelled, "reassignment of %s was canceled %s", ""}
		}
		o.affects(topic, p.ID, a, "with replicas "+text.IDList(p.Replicas), slices.Concat(old.Adding, old.Removing))
	case !old.Reassigning() && !slices.Equal(old.Replicas, p.Replicas):
		detail := "from " + text.IDList(old.Replicas) + " to " + text.IDList(p.Replicas)
		o.affects(topic, p.ID, about{ReassignmentEnded, "the replicas of %s changed %s", ""}, detail, without(p.Replicas, old.Replicas))
	}
}

// moved shows replicas that move between the directories of a broker.
func (o *observer) moved(topic *image.Topic, old, p *image.Partition) {
	if !slices.Equal(old.Replicas, p.Replicas) {
		return
	}
	for i, id := range p.Directories {
		if i >= len(old.Directories) || old.Directories[i] == id || old.Directories[i].ReservedDirectory() || id.ReservedDirectory() {
			continue
		}
		words := fmt.Sprintf("broker %d moved %%s %%s", p.Replicas[i])
		o.affects(topic, p.ID, about{ReplicaMoved, words, ""}, "to log directory "+id.String(), p.Replicas[i:i+1])
	}
}
