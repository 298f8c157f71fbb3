// This file simulates the replication of one partition, and turns the simulated disks and
// metadata into an input for Reconcile.

package reconcile_test

import (
	"slices"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/recovery/reconcile"
)

// modelTopicID is an arbitrary nonzero ID for the only topic, which is named "t".
var modelTopicID = clusterid.ID{0: 7}

const (
	modelBrokers = 4  // three replicas, and one broker to which a replica can move
	maxSteps     = 40 // operations in one history
)

// A brokerState is what the recovery knows about a broker.
type brokerState string

const (
	stopped brokerState = "stopped" // inventoried while it was stopped
	running brokerState = "running" // inventoried while it was running
	unseen  brokerState = "unseen"  // survives, but has no inventory
	dead    brokerState = "dead"
)

// partitionModel simulates the replication of one partition. A log is the list of the leader
// epochs of its records. An epoch has one leader, so offset and epoch identify a record.
type partitionModel struct {
	logs           map[int32][]int32 // by broker ID
	highWatermarks map[int32]int     // by broker ID

	current metadata.PartitionRecord
	history []metadata.PartitionRecord // every state that the metadata has had
}

func newPartitionModel() *partitionModel {
	m := &partitionModel{
		logs:           map[int32][]int32{0: nil, 1: nil, 2: nil},
		highWatermarks: map[int32]int{},
		current: metadata.PartitionRecord{
			TopicId:  modelTopicID,
			Replicas: []int32{0, 1, 2},
			Isr:      []int32{0, 1, 2},
		},
	}
	m.history = append(m.history, m.current)
	return m
}

// drawModel returns a model after a random sequence of operations.
func drawModel(t *rapid.T) *partitionModel {
	m := newPartitionModel()
	for range rapid.IntRange(1, maxSteps).Draw(t, "steps") {
		m.step(t)
	}
	return m
}

// An operation is something that a healthy cluster does to a partition.
type operation string

const (
	opProduce operation = "produce" // the leader appends a record
	opFetch   operation = "fetch"   // a follower catches up and joins the ISR
	opShrink  operation = "shrink"  // a follower leaves the ISR
	opElect   operation = "elect"   // an in-sync follower becomes the leader
	opMove    operation = "move"    // a replica is reassigned to another broker
)

// weightedOperations lists an operation twice to make it twice as likely.
var weightedOperations = []operation{opProduce, opProduce, opFetch, opFetch, opShrink, opElect, opMove}

// step applies a random operation to a random broker. The operation has no effect if it
// does not fit the broker's role.
func (m *partitionModel) step(t *rapid.T) {
	state := &m.current
	broker := rapid.Int32Range(0, modelBrokers-1).Draw(t, "broker")
	isFollower := broker != state.Leader && slices.Contains(state.Replicas, broker)

	switch rapid.SampledFrom(weightedOperations).Draw(t, "operation") {
	case opProduce:
		m.logs[state.Leader] = append(slices.Clone(m.logs[state.Leader]), state.LeaderEpoch)
	case opFetch:
		if isFollower {
			m.logs[broker] = m.logs[state.Leader]
			state.Isr = append(without(state.Isr, broker), broker)
		}
	case opShrink:
		if isFollower {
			state.Isr = without(state.Isr, broker)
		}
	case opElect:
		if isFollower && slices.Contains(state.Isr, broker) {
			state.Leader = broker
			state.LeaderEpoch++
		}
	case opMove:
		m.moveFirstReplica(broker)
	}

	m.advanceHighWatermarks()
	m.history = append(m.history, *state)
}

// moveFirstReplica reassigns the first replica to target, unless that replica is the leader
// or target already has a replica.
func (m *partitionModel) moveFirstReplica(target int32) {
	state := &m.current
	source := state.Replicas[0]
	if source == state.Leader || slices.Contains(state.Replicas, target) {
		return
	}

	m.logs[target] = m.logs[state.Leader]
	delete(m.logs, source)
	delete(m.highWatermarks, source)
	state.Replicas = append(without(state.Replicas, source), target)
	state.Isr = append(without(state.Isr, source), target)
	state.LeaderEpoch++
}

// advanceHighWatermarks commits the records that all in-sync replicas have.
func (m *partitionModel) advanceHighWatermarks() {
	state := &m.current
	committed := len(m.logs[state.Leader])
	for _, id := range state.Isr {
		committed = min(committed, commonPrefix(m.logs[id], m.logs[state.Leader]))
	}
	for _, id := range state.Isr {
		m.highWatermarks[id] = committed
	}
}

// without returns a copy of ids that lacks id.
func without(ids []int32, id int32) []int32 {
	return slices.DeleteFunc(slices.Clone(ids), func(other int32) bool { return other == id })
}

// commonPrefix returns the number of leading records that two logs share.
func commonPrefix(a, b []int32) int {
	length := 0
	for length < min(len(a), len(b)) && a[length] == b[length] {
		length++
	}
	return length
}

// inventory returns what the disk of a stopped broker shows.
func (m *partitionModel) inventory(broker int32) reconcile.Inventory {
	contents := &facts.Contents{}
	if log, ok := m.logs[broker]; ok {
		replica := facts.Replica{Name: "t-0", Topic: "t", TopicID: modelTopicID, EndOffset: int64(len(log))}
		for offset, epoch := range log {
			if offset == 0 || epoch != log[offset-1] {
				replica.Epochs = append(replica.Epochs, metalog.EpochStart{Epoch: epoch, Offset: int64(offset)})
			}
			replica.HasRecords = true
			replica.LastBatchEpoch = epoch
			replica.LatestEpoch = epoch
		}
		replica.HighWatermark = int64(m.highWatermarks[broker])
		contents.Replicas = facts.NewReplicaList(replica)
	}
	return reconcile.Inventory{
		BrokerID:    broker,
		Directories: []*facts.Directory{{Contents: facts.Observe(contents)}},
	}
}

// stateAt returns the state that the partition had age steps ago.
func (m *partitionModel) stateAt(age int) *metadata.PartitionRecord {
	return &m.history[len(m.history)-1-age]
}

// metadataImage returns the metadata without the last age states of the partition. If age
// covers the whole history, the topic does not exist yet.
func (m *partitionModel) metadataImage(age int, hasELR bool) *image.Image {
	var records []metadata.Record
	if hasELR {
		elr := &metadata.FeatureLevelRecord{Name: "eligible.leader.replicas.version", FeatureLevel: 1}
		records = append(records, elr)
	}
	for id := range int32(modelBrokers) {
		records = append(records, &metadata.RegisterBrokerRecord{BrokerId: id})
	}
	if age < len(m.history) {
		records = append(records, &metadata.TopicRecord{Name: "t", TopicId: modelTopicID}, m.stateAt(age))
	}

	builder := image.NewBuilder(image.Options{})
	for _, record := range records {
		builder.Apply(&metalog.Record{Record: record})
	}
	return builder.Image()
}

// drawInput returns an input without inventories whose metadata lacks the last age steps.
func (m *partitionModel) drawInput(t *rapid.T, age int) *reconcile.Input {
	hasELR := rapid.Bool().Draw(t, "elr")
	in := &reconcile.Input{Metadata: m.metadataImage(age, hasELR)}
	if age == 0 {
		in.MetadataIsComplete = rapid.Bool().Draw(t, "complete")
	}
	return in
}

// damageDisks destroys or truncates random logs, and adds the dead brokers and the
// inventories of the surviving brokers to in.
func (m *partitionModel) damageDisks(t *rapid.T, in *reconcile.Input) {
	const (
		intact    = "intact"
		truncated = "truncated"
		destroyed = "destroyed"
	)
	weightedDisks := []string{intact, intact, truncated, destroyed}

	for broker := range int32(modelBrokers) {
		disk := rapid.SampledFrom(weightedDisks).Draw(t, "disk")
		if disk == destroyed {
			delete(m.logs, broker)
			in.DeadNodes = append(in.DeadNodes, broker)
			continue
		}

		if log, ok := m.logs[broker]; ok && disk == truncated {
			length := rapid.IntRange(0, len(log)).Draw(t, "length")
			m.logs[broker] = log[:length]
		}
		in.Inventories = append(in.Inventories, m.inventory(broker))
	}
}

// drawBrokerStates gives each broker a random state, and adds what the recovery would know
// about the broker to in.
func (m *partitionModel) drawBrokerStates(t *rapid.T, in *reconcile.Input) map[int32]brokerState {
	states := map[int32]brokerState{}
	for broker := range int32(modelBrokers) {
		state := rapid.SampledFrom([]brokerState{stopped, running, unseen, dead}).Draw(t, "state")
		states[broker] = state
		switch state {
		case dead:
			in.DeadNodes = append(in.DeadNodes, broker)
		case stopped, running:
			inventory := m.inventory(broker)
			inventory.Running = state == running
			in.Inventories = append(in.Inventories, inventory)
		}
	}
	return states
}
