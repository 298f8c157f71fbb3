package selector

import (
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// A Selection selects what meets all its conditions. A nil or empty field sets no condition, so the
// zero value selects everything.
type Selection struct {
	Topic     *Topic
	Partition *int32
	Broker    *Broker
	User      string // a name, a principal or a glob

	// Removals must have the ACLs and delegation tokens whose removal is to be selected.
	Removals Removals
}

// IsAll reports whether s has no condition.
func (s *Selection) IsAll() bool {
	return s.Topic == nil && s.Partition == nil && s.Broker == nil && s.User == ""
}

// MatchesRecord reports whether s selects rec, which has the given offset in the log. rec is nil for a
// control record. For the records that have only a topic ID, s.Topic and s.Broker must have learned it.
func (s *Selection) MatchesRecord(rec metadata.Record, offset int64) bool {
	return s.matchesExceptBroker(rec, Position{Offset: offset}) &&
		(s.Broker == nil || s.Broker.MatchesRecord(rec, offset))
}

// MatchesInSnapshot is like [Selection.MatchesRecord] for a record of the snapshot with the given end offset.
func (s *Selection) MatchesInSnapshot(rec metadata.Record, endOffset int64) bool {
	return s.matchesExceptBroker(rec, Position{Offset: endOffset, InSnapshot: true}) &&
		(s.Broker == nil || s.Broker.IsNamedBy(rec))
}

func (s *Selection) matchesExceptBroker(rec metadata.Record, at Position) bool {
	rec = s.Removals.Subject(rec)
	if s.Topic != nil && !s.Topic.MatchesRecord(rec, at) {
		return false
	}
	if s.Partition != nil && !concernsPartition(rec, *s.Partition) {
		return false
	}
	return s.User == "" || ConcernsUser(rec, s.User)
}

// AllowsTopic reports whether s can select partitions of the topic with the given name and ID.
func (s *Selection) AllowsTopic(name string, id metadata.UUID) bool {
	return s.User == "" && (s.Topic == nil || s.Topic.Matches(name, id))
}

// MatchesPartition reports whether s selects the records that leave a partition of topic in the state p,
// or that replace that state. A caller that replays the log can use it without any learning.
func (s *Selection) MatchesPartition(topic *image.Topic, p *image.Partition) bool {
	if s.Partition != nil && p.ID != *s.Partition {
		return false
	}
	if s.Broker != nil && !s.Broker.isIn(p.Replicas) {
		return false
	}
	return s.AllowsTopic(topic.Name, topic.ID)
}

// concernsPartition reports whether rec creates or changes a partition with the given number.
func concernsPartition(rec metadata.Record, partition int32) bool {
	switch r := rec.(type) {
	case *metadata.PartitionRecord:
		return r.PartitionId == partition
	case *metadata.PartitionChangeRecord:
		return r.PartitionId == partition
	}
	return false
}
