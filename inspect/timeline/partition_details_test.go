package timeline_test

import (
	"testing"

	"github.com/kraftctl/kraftctl/inspect/selector"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

var ledgerID = metadata.UUID{1}

// ledgerOptions selects partition 0 of the topics that match pattern.
func ledgerOptions(pattern string) timeline.Options {
	opts := timeline.Options{Range: metalog.Whole()}
	opts.Topic = selector.NewTopic(pattern)
	opts.Partition = new(int32(0))
	return opts
}

// ledgerChange returns a record for ledger-0 that changes only the fields that edit sets.
func ledgerChange(edit func(*metadata.PartitionChangeRecord)) *metadata.PartitionChangeRecord {
	r := &metadata.PartitionChangeRecord{TopicId: ledgerID, Leader: -2, LeaderRecoveryState: -1}
	edit(r)
	return r
}

func setELR(brokers ...int32) *metadata.PartitionChangeRecord {
	return ledgerChange(func(r *metadata.PartitionChangeRecord) { r.EligibleLeaderReplicas = brokers })
}

func setLeader(broker int32) *metadata.PartitionChangeRecord {
	return ledgerChange(func(r *metadata.PartitionChangeRecord) { r.Leader = broker })
}

// appendWithELR appends r, in a version that has the eligible leader replicas if it is a partition record.
func appendWithELR(node *lab.Node, r metadata.Record) {
	switch r.(type) {
	case *metadata.PartitionRecord, *metadata.PartitionChangeRecord:
		node.AppendVersion(epoch1, 2, r)
	default:
		node.Append(epoch1, r)
	}
}

func TestSelectedPartitionHasDetails(t *testing.T) {
	node := newSingleVoter()
	for _, r := range []metadata.Record{
		&metadata.TopicRecord{Name: "ledger", TopicId: ledgerID},
		&metadata.PartitionRecord{
			TopicId: ledgerID, Replicas: []int32{1, 2, 3, 4}, Isr: []int32{1, 2}, Leader: 1, LeaderEpoch: 7,
			EligibleLeaderReplicas: []int32{3, 4},
		},
		setLeader(2),
		setLeader(2),
		setELR(4),
		&metadata.ClearElrRecord{TopicName: "missing"},
		&metadata.ClearElrRecord{TopicName: "ledger"},
		setELR(3),
		&metadata.ClearElrRecord{},
		&metadata.ClearElrRecord{},
		setLeader(-1),
	} {
		appendWithELR(node, r)
	}

	events := readEvents(t, ledgerOptions("ledger"), node.Log(t))
	checkContains(t, events.String(),
		"changed from broker 1 to broker 2 (leader epoch 8)",
		"the leader epoch of partition ledger-0 changed from 8 to 9",
		"the eligible leader replicas of partition ledger-0 changed from [3,4] to [4]",
		"the eligible leader replicas of partition ledger-0 changed from [4] to []",
		"the eligible leader replicas of partition ledger-0 changed from [3] to []",
		"(no leader; previous leader: broker 2; leader epoch 10)")
	checkCount(t, events, timeline.PartitionChanged, 5)
	checkCount(t, readEvents(t, timeline.DefaultOptions(), node.Log(t)), timeline.PartitionChanged, 0)
}

func TestOlderPartitionHasNoLeaderEpoch(t *testing.T) {
	node := lab.NewNode(1).StartAt(10)
	for _, r := range []metadata.Record{setLeader(1), setLeader(-1), setELR(3, 4), setELR(4)} {
		appendWithELR(node, r)
	}
	node.Snapshot(14, epoch1)

	checkContains(t, readEvents(t, ledgerOptions(ledgerID.String()), node.Log(t)).String(),
		"was set to broker 1; the previous leader is unknown",
		"(no leader; previous leader: broker 1)",
		"to [3,4]; the previous value is unknown",
		"changed from [3,4] to [4]")
}

// A malformed log can assign more or fewer directories than the partition has replicas.
func TestDirectoriesDoNotMatchReplicas(t *testing.T) {
	setDirectories := func(dirs ...metadata.UUID) *metadata.PartitionChangeRecord {
		return ledgerChange(func(r *metadata.PartitionChangeRecord) { r.Directories = dirs })
	}
	setReplicas := func(brokers ...int32) *metadata.PartitionChangeRecord {
		return ledgerChange(func(r *metadata.PartitionChangeRecord) { r.Replicas = brokers })
	}

	node := newSingleVoter()
	for _, r := range []metadata.Record{
		&metadata.TopicRecord{Name: "ledger", TopicId: ledgerID},
		&metadata.PartitionRecord{
			TopicId: ledgerID, Replicas: []int32{1, 2}, Isr: []int32{1}, Leader: 1,
			Directories: []metadata.UUID{{1}, {2}},
		},
		setReplicas(1),
		setDirectories(metadata.UUID{3}, metadata.UUID{4}),
		setDirectories(metadata.UUID{5}, metadata.UUID{6}),
		setReplicas(1, 2, 3),
		setDirectories(metadata.UUID{7}),
		setLeader(2),
	} {
		appendWithELR(node, r)
	}

	events := readEvents(t, ledgerOptions("ledger"), node.Log(t))
	checkContains(t, events.String(), "changed from broker 1 to broker 2")
}
