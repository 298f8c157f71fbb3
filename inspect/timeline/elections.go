package timeline

import (
	"slices"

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

	// Absent lists the brokers that may have had more records than Leader, and whose replica has been
	// offline ever since. When such a broker returns, it truncates its log to match the leader's.
	Absent []int32 `json:"absentNodeIds,omitempty"`
}

// An electionFinder derives the unclean elections from the changes of partitions and brokers.
type electionFinder struct {
	found []UncleanElection

	// awaited has, for each broker, the indexes of the elections that list it as absent.
	awaited map[int32][]int

	// outageEpoch is the Raft epoch in which Kafka last took a partition offline.
	outageEpoch int32
}

// observeOutage records that a partition has lost its leader.
func (f *electionFinder) observeOutage(step *metalog.Step) {
	if !isRecoveryEpoch(step.Epoch) {
		f.outageEpoch = step.Epoch
	}
}

// observeElection records an unclean election. before has only the fields that the log shows.
func (f *electionFinder) observeElection(
	step *metalog.Step, state *image.Image, topic *image.Topic, before, after *image.Partition,
) {
	// The only replica of a partition is elected in this way after every crash, and truncates no other log.
	// Until the first outage after a recovery, the last known leaders are those of the recovery plan.
	isLastKnownLeader := slices.Contains(before.LastKnownELR, after.Leader)
	isPlanned := IsRecoveryBetween(f.outageEpoch, step.Epoch)
	if isRecoveryEpoch(step.Epoch) || isLastKnownLeader && (len(after.Replicas) == 1 || isPlanned) {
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
		broker := state.Brokers[id]
		isOnline := broker != nil && !broker.Fenced && broker.HasOnlineReplica(after)
		if id != after.Leader && !isOnline {
			election.Absent = append(election.Absent, id)
			f.awaited[id] = append(f.awaited[id], len(f.found))
		}
	}
	f.found = append(f.found, election)
}

// observeUnfencing records that a broker has returned, and has therefore truncated its logs.
func (f *electionFinder) observeUnfencing(broker int32) {
	for _, i := range f.awaited[broker] {
		f.found[i].Absent = slices.DeleteFunc(f.found[i].Absent, func(id int32) bool { return id == broker })
	}
	delete(f.awaited, broker)
}
