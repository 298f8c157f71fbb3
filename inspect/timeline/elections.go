package timeline

import (
	"slices"

	"github.com/kraftctl/kraftctl/internal/recoveryepoch"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// An UncleanElection has made a replica the leader of a partition, although it may have lacked records.
type UncleanElection struct {
	Time        image.Timestamp `json:"time"`
	TopicID     metadata.UUID   `json:"topicId"`
	Partition   int32           `json:"partition"`
	Leader      int32           `json:"leaderId"`
	LeaderEpoch int32           `json:"leaderEpoch"`

	// Absent lists the brokers that may have had more records than Leader, and have not been in the ISR
	// since. A replica truncates its log to match the leader's before it rejoins the ISR.
	Absent []int32 `json:"absentNodeIds,omitempty"`
}

// An electionFinder derives the unclean elections from the changes of partitions and brokers.
type electionFinder struct {
	found []UncleanElection

	// awaited has, for each partition, the indexes of the elections that list a broker as absent.
	awaited map[electedPartition][]int

	// outageEpoch is the Raft epoch in which Kafka last took a partition offline.
	outageEpoch int32
}

type electedPartition struct {
	topicID metadata.UUID
	number  int32
}

// observeOutage records that a partition has lost its leader.
func (f *electionFinder) observeOutage(step *metalog.Step) {
	if !recoveryepoch.IsSeed(step.Epoch) {
		f.outageEpoch = step.Epoch
	}
}

// observeElection records an unclean election. before has only the fields that the log shows.
func (f *electionFinder) observeElection(step *metalog.Step, topic *image.Topic, before, after *image.Partition) {
	// The only replica of a partition is elected in this way after every crash, and truncates no other log.
	// Until the first outage after a recovery, the last known leaders are those of the recovery plan.
	isLastKnownLeader := slices.Contains(before.LastKnownELR, after.Leader)
	isPlanned := recoveryepoch.IsBetween(f.outageEpoch, step.Epoch)
	if recoveryepoch.IsSeed(step.Epoch) || isLastKnownLeader && (len(after.Replicas) == 1 || isPlanned) {
		return
	}

	// The last known leader may have lost unflushed records, which any other replica can still have.
	ahead := before.Candidates()
	if isLastKnownLeader || len(ahead) == 0 {
		ahead = after.Replicas
	}

	election := UncleanElection{
		Time:        image.Timestamp(step.Timestamp),
		TopicID:     topic.ID,
		Partition:   after.ID,
		Leader:      after.Leader,
		LeaderEpoch: after.LeaderEpoch,
	}
	for _, id := range ahead {
		if id != after.Leader {
			election.Absent = append(election.Absent, id)
		}
	}
	key := electedPartition{topic.ID, after.ID}
	f.awaited[key] = append(f.awaited[key], len(f.found))
	f.found = append(f.found, election)
}

// observeISR records that the members of a partition's ISR have truncated their logs.
func (f *electionFinder) observeISR(topic *image.Topic, partition *image.Partition) {
	if len(f.awaited) == 0 {
		return
	}
	isInSync := func(id int32) bool { return slices.Contains(partition.ISR, id) }
	key := electedPartition{topic.ID, partition.ID}
	isAwaited := false
	for _, i := range f.awaited[key] {
		f.found[i].Absent = slices.DeleteFunc(f.found[i].Absent, isInSync)
		isAwaited = isAwaited || len(f.found[i].Absent) > 0
	}
	if !isAwaited {
		delete(f.awaited, key)
	}
}
