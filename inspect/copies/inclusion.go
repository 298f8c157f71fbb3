// This file determines whether the leader's log contains the history of another node.

package copies

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A Coverage states how much of a node's history the leader's log contains.
type Coverage string

// The coverages, from the best to the worst.
const (
	// AllRecords means that the node's log is an undamaged prefix of the leader's log.
	AllRecords Coverage = "all-records"
	// AllTopics means that the logs have a common origin, and that the leader has, or has
	// deleted, every topic of the node. The node may have other records that the leader lacks.
	AllTopics Coverage = "all-topics"
	// Unproven means that too little of one log is left to compare it with the other.
	Unproven Coverage = "unproven"
	// LacksTopics means that the logs have a common origin, but that the leader has never had
	// some of the node's topics.
	LacksTopics Coverage = "lacks-topics"
	// OtherHistory means that the logs have nothing in common, as when voters with empty
	// disks have elected a leader among themselves.
	OtherHistory Coverage = "other-history"
)

// An Inclusion is the result of [CompareWithLeader].
type Inclusion struct {
	Coverage Coverage `json:"coverage"`
	// NodeOnlyTopics and LeaderOnlyTopics are the sorted names of the topics that exist in one
	// log, and that the other log has neither created nor deleted. Topics are matched by ID.
	NodeOnlyTopics   []string `json:"nodeOnlyTopics,omitempty"`
	LeaderOnlyTopics []string `json:"leaderOnlyTopics,omitempty"`

	// SnapshotDivergesAt is the offset from which the leader lacks records that Kafka will not truncate
	// on the node: those in its newest snapshot, and those whose epoch and offset the leader has used
	// for other records. It is 0 if that offset is unknown, and nil if there are no such records.
	SnapshotDivergesAt *int64 `json:"snapshotDivergesAt,omitempty"`

	// Snapshot is nil if the leader's log cannot be replayed.
	Snapshot *LeaderSnapshot `json:"snapshot,omitempty"`
}

// HasHistory reports whether the leader is known to have the node's history, including every
// topic. Only then may the node replace its metadata log with the leader's.
func (i Inclusion) HasHistory() bool { return i.Coverage == AllRecords || i.Coverage == AllTopics }

// LacksHistory reports whether the leader is known to lack some of the node's history.
func (i Inclusion) LacksHistory() bool {
	return i.Coverage == LacksTopics || i.Coverage == OtherHistory
}

// Describe returns a lowercase clause that states the result. leader and node are titles,
// such as "node 3".
func (i Inclusion) Describe(leader, node string) string {
	topics := ""
	if len(i.NodeOnlyTopics) > 0 {
		topics = ", and lacks " + FormatTopics(i.NodeOnlyTopics)
	}

	switch i.Coverage {
	case AllRecords:
		return fmt.Sprintf("the log of %s contains every metadata record of %s", leader, node)
	case AllTopics:
		return fmt.Sprintf("the log of %s has the same history as %s, including every topic", leader, node)
	case LacksTopics:
		return fmt.Sprintf("the log of %s has diverged from the log of %s%s", leader, node, topics)
	case OtherHistory:
		return fmt.Sprintf("the log of %s has no history in common with %s%s", leader, node, topics)
	default:
		return fmt.Sprintf("the log of %s has too few offsets in common with %s to prove the same history%s",
			leader, node, topics)
	}
}

// CompareWithLeader determines whether the log of the quorum leader contains the history of
// another node. It returns an error only if a log cannot be read.
//
// Unlike [Agree], it does not rely on epochs and offsets. A quorum that has started again
// from empty disks reuses them for other records.
func CompareWithLeader(leader, node *Copy) (Inclusion, error) {
	leaderTopics, err := leader.readTopics()
	if err != nil {
		return Inclusion{}, err
	}
	nodeTopics, err := node.readTopics()
	if err != nil {
		return Inclusion{}, err
	}
	result := Inclusion{
		NodeOnlyTopics:   nodeTopics.unknownTo(leaderTopics),
		LeaderOnlyTopics: leaderTopics.unknownTo(nodeTopics),
	}
	result.Snapshot, err = ReadLeaderSnapshot(leader.Log)
	if ignoreDamage(err) != nil {
		return Inclusion{}, err
	}

	agreement := Agree(leader, node)

	// Kafka compares only epochs and offsets, which a quorum reuses after it was restored from a backup.
	isEpochReused := agreement.Overlap && leader.EpochAt(agreement.At) == node.EpochAt(agreement.At)
	if agreement.Diverged && !agreement.SameContent && (agreement.At < node.snapshotEnd() || isEpochReused) {
		result.SnapshotDivergesAt = &agreement.At
	}

	// A batch contains its timestamp, and a topic ID is random, so either proves a common origin.
	sharesBatch := agreement.Overlap && agreement.Until > max(leader.Start, node.Start)
	hasCommonOrigin := sharesBatch || nodeTopics.sharesTopicWith(leaderTopics)

	// If the leader's log starts after the end of the node's, the leader may have deleted a
	// topic in between. Its absence then proves nothing.
	// Neither does an empty log, because a new leader serves no records until it has committed one.
	isShorter := leader.End > 0 && leader.End < node.End
	lacksRecords := agreement.Diverged || isShorter
	lacksTopics := len(result.NodeOnlyTopics) > 0

	isIntact := node.Damages == 0 && node.Tail == nil
	isPrefix := node.End == 0 || (sharesBatch && agreement.Until >= node.End)
	switch {
	case isPrefix && isIntact && !lacksTopics:
		result.Coverage = AllRecords
	case isPrefix && isIntact && node.snapshotEnd() > 0:
		// The records are the same, so the node has the topics from a snapshot of another history.
		result.Coverage = LacksTopics
		result.SnapshotDivergesAt = new(int64(0))
	case hasCommonOrigin && !lacksTopics:
		result.Coverage = AllTopics
	case hasCommonOrigin && lacksRecords:
		result.Coverage = LacksTopics
	case !lacksTopics && node.precedesFirstEpochOf(leader):
		// The cluster's first leader may have crashed before another voter had fetched from it.
		result.Coverage = Unproven
	case lacksRecords:
		result.Coverage = OtherHistory
		if node.snapshotEnd() > 0 {
			result.SnapshotDivergesAt = new(int64(0))
		}
	default:
		result.Coverage = Unproven
	}
	return result, nil
}

// precedesFirstEpochOf reports whether c has no snapshot, and ends before the first epoch of the leader's
// complete log. Kafka then truncates all of c.
func (c *Copy) precedesFirstEpochOf(leader *Copy) bool {
	return c.snapshotEnd() == 0 && leader.Start == 0 && c.LastEpoch < leader.EpochAt(0)
}

// A topicHistory holds the topics that a metadata log mentions, by topic ID.
type topicHistory struct {
	names   map[metadata.UUID]string
	deleted map[metadata.UUID]bool
}

func (h topicHistory) mentions(id metadata.UUID) bool {
	_, isCreated := h.names[id]
	return isCreated || h.deleted[id]
}

// unknownTo returns the sorted names of the existing topics that other does not mention.
func (h topicHistory) unknownTo(other topicHistory) []string {
	var names []string
	for id, name := range h.names {
		if !h.deleted[id] && !other.mentions(id) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

func (h topicHistory) sharesTopicWith(other topicHistory) bool {
	for id := range h.names {
		if other.mentions(id) {
			return true
		}
	}
	return false
}

// readTopics returns the topics in all readable records of the copy's snapshots and segments,
// including those outside the valid part.
func (c *Copy) readTopics() (topicHistory, error) {
	topics := topicHistory{names: map[metadata.UUID]string{}, deleted: map[metadata.UUID]bool{}}
	for _, name := range slices.Concat(c.Log.Snapshots, c.Log.Segments) {
		if err := topics.addFile(c.Log, name); err != nil {
			return topicHistory{}, err
		}
	}
	return topics, nil
}

// addFile adds the topics that a snapshot or segment creates or deletes.
func (h topicHistory) addFile(log *metalog.Log, name metalog.Name) (err error) {
	file, err := log.Open(name)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()

	for r, readErr := range file.Records(0) {
		if isDamageOrUnknown(readErr) {
			continue
		}
		if readErr != nil {
			return readErr
		}
		switch r := r.Record.(type) {
		case *metadata.TopicRecord:
			h.names[r.TopicId] = strings.Clone(r.Name) // the name points into a reused buffer
		case *metadata.RemoveTopicRecord:
			h.deleted[r.TopicId] = true
		}
	}
	return nil
}
