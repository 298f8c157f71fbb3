package reconcile_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/rescue/reconcile"
)

var modelTopicID = clusterid.ID{0: 7}

const (
	modelBrokers = 4  // three replicas, and one broker to which a replica can move
	maxSteps     = 40 // operations in one history

	// checkRounds multiplies rapid's number of cases, so that the rare causes of loss occur.
	checkRounds = 50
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

// step performs a random operation that a healthy cluster could perform.
func (m *partitionModel) step(t *rapid.T) {
	state := &m.current
	broker := rapid.Int32Range(0, modelBrokers-1).Draw(t, "broker")
	isFollower := broker != state.Leader && slices.Contains(state.Replicas, broker)

	// An operation that is listed twice is twice as likely.
	operations := []string{"produce", "produce", "fetch", "fetch", "shrink", "elect", "move"}
	switch rapid.SampledFrom(operations).Draw(t, "operation") {
	case "produce":
		m.logs[state.Leader] = append(slices.Clone(m.logs[state.Leader]), state.LeaderEpoch)
	case "fetch":
		if isFollower {
			m.logs[broker] = m.logs[state.Leader]
			state.Isr = append(without(state.Isr, broker), broker)
		}
	case "shrink":
		if isFollower {
			state.Isr = without(state.Isr, broker)
		}
	case "elect":
		if isFollower && slices.Contains(state.Isr, broker) {
			state.Leader = broker
			state.LeaderEpoch++
		}
	case "move":
		// Reassign the first replica to the broker, unless that replica is the leader.
		removed := state.Replicas[0]
		if !slices.Contains(state.Replicas, broker) && removed != state.Leader {
			m.logs[broker] = m.logs[state.Leader]
			delete(m.logs, removed)
			delete(m.highWatermarks, removed)
			state.Replicas = append(without(state.Replicas, removed), broker)
			state.Isr = append(without(state.Isr, removed), broker)
			state.LeaderEpoch++
		}
	}

	m.advanceHighWatermarks()
	m.history = append(m.history, *state)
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
	contents := &collect.Contents{}
	if log, ok := m.logs[broker]; ok {
		replica := &collect.Replica{Name: "t-0", Topic: "t", TopicID: modelTopicID, EndOffset: int64(len(log))}
		for offset, epoch := range log {
			if offset == 0 || epoch != log[offset-1] {
				replica.Epochs = append(replica.Epochs, metalog.EpochStart{Epoch: epoch, Offset: int64(offset)})
			}
			replica.HasRecords = true
			replica.LastBatchEpoch = epoch
			replica.LatestEpoch = epoch
		}
		contents.Replicas = []*collect.Replica{replica}
		contents.Checkpoints = map[string]collect.Checkpoint{"t-0": {HighWatermark: int64(m.highWatermarks[broker])}}
	}
	return reconcile.Inventory{
		BrokerID:          broker,
		HasAllDirectories: true,
		Directories:       []*collect.Directory{{Contents: collect.Observe(contents)}},
	}
}

// metadataAt returns the metadata after a number of steps. At -1, the topic does not exist yet.
func (m *partitionModel) metadataAt(step int, hasELR bool) *image.Image {
	var records []metadata.Record
	if hasELR {
		elr := &metadata.FeatureLevelRecord{Name: "eligible.leader.replicas.version", FeatureLevel: 1}
		records = append(records, elr)
	}
	for id := range int32(modelBrokers) {
		records = append(records, &metadata.RegisterBrokerRecord{BrokerId: id})
	}
	if step >= 0 {
		records = append(records, &metadata.TopicRecord{Name: "t", TopicId: modelTopicID}, &m.history[step])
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
	in := &reconcile.Input{Metadata: m.metadataAt(len(m.history)-1-age, hasELR)}
	if age == 0 {
		in.MetadataIsComplete = rapid.Bool().Draw(t, "complete")
	}
	return in
}

// damageDisks destroys or truncates random logs, and adds the dead brokers and the
// inventories of the surviving brokers to in.
func (m *partitionModel) damageDisks(t *rapid.T, in *reconcile.Input) {
	for broker := range int32(modelBrokers) {
		disk := rapid.SampledFrom([]string{"intact", "intact", "truncated", "dead"}).Draw(t, "disk")
		if disk == "dead" {
			delete(m.logs, broker)
			in.DeadNodes = append(in.DeadNodes, broker)
			continue
		}

		if log, ok := m.logs[broker]; ok && disk == "truncated" {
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

// TestModel recovers a partition from metadata of random age, after random disks were lost
// and random replicas lost their tails.
func TestModel(t *testing.T) {
	seen := map[reconcile.Cause]int{}
	for range checkRounds {
		rapid.Check(t, func(t *rapid.T) {
			m := drawModel(t)
			age := rapid.IntRange(0, len(m.history)).Draw(t, "age")
			in := m.drawInput(t, age)
			m.damageDisks(t, in)

			result, err := reconcile.Reconcile(in)
			if err != nil {
				t.Fatal(err)
			}
			partitions := slices.Collect(result.Partitions())
			if len(partitions) == 0 {
				if len(m.logs) > 0 {
					t.Fatalf("the partition was not adopted from the logs %v", m.logs)
				}
				return
			}

			partition := &partitions[0]
			seen[partition.Loss]++
			if err := m.verify(partition); err != nil {
				t.Fatalf("%v\nlogs: %v\ndead: %v\nresult: %+v", err, m.logs, in.DeadNodes, *partition)
			}
		})
	}

	const noLoss = ""
	wantCauses := []reconcile.Cause{noLoss, reconcile.Diverged, reconcile.OutOfSync, reconcile.CommittedRecordsMissing}
	for _, cause := range wantCauses {
		if seen[cause] == 0 {
			t.Errorf("no generated case had the cause %q; got %v", cause, seen)
		}
	}
}

// TestModelWithUnseenAndRunningBrokers recovers a partition from incomplete evidence. The best
// leader is then unknown, but the result must not contradict what was seen or hide a risk.
func TestModelWithUnseenAndRunningBrokers(t *testing.T) {
	for range checkRounds {
		rapid.Check(t, func(t *rapid.T) {
			m := drawModel(t)
			lastStep := len(m.history) - 1
			age := rapid.IntRange(0, lastStep).Draw(t, "age")
			in := m.drawInput(t, age)
			states := m.drawBrokerStates(t, in)

			result, err := reconcile.Reconcile(in)
			if err != nil {
				t.Fatal(err)
			}
			partition := slices.Collect(result.Partitions())[0]
			oldISR := m.history[lastStep-age].Isr
			if err := m.verifyPartialEvidence(&partition, result.UnseenBrokers, oldISR, states); err != nil {
				t.Fatalf("%v\nlogs: %v\nbrokers: %v\nresult: %+v", err, m.logs, states, partition)
			}
		})
	}
}

// verifyPartialEvidence checks a partition whose ISR in the metadata was oldISR.
func (m *partitionModel) verifyPartialEvidence(
	partition *reconcile.Partition, reportedUnseen, oldISR []int32, states map[int32]brokerState,
) error {
	candidates := partition.Candidates()
	if len(candidates) == 0 && partition.Loss != reconcile.Undecided {
		return errors.New("no replica can become leader, but the plan can be applied")
	}
	for _, id := range oldISR {
		if states[id] == running && !slices.Contains(candidates, id) {
			return fmt.Errorf("running broker %d was removed from the ISR", id)
		}
	}

	for _, leader := range candidates {
		switch {
		case states[leader] == dead && partition.Loss != reconcile.NoReplica:
			return fmt.Errorf("dead broker %d can become leader", leader)
		case states[leader] == unseen && !slices.Contains(reportedUnseen, leader):
			return fmt.Errorf("broker %d can become leader, but is not reported as unseen", leader)
		case states[leader] != stopped:
			continue
		}

		leaderLog := m.logs[leader]
		for other, log := range m.logs {
			wasSeen := states[other] == stopped || states[other] == running
			isAhead := len(log) > len(leaderLog) && commonPrefix(leaderLog, log) == len(leaderLog)
			if wasSeen && isAhead && !partition.Loss.RequiresConsent() {
				return fmt.Errorf("stopped broker %d can become leader but lacks records that broker %d has",
					leader, other)
			}
		}
	}
	return nil
}

// verify checks the new state of the partition against the surviving logs.
func (m *partitionModel) verify(partition *reconcile.Partition) error {
	if len(partition.Candidates()) == 0 {
		return errors.New("no replica can become leader")
	}

	for _, leader := range partition.Candidates() {
		if !slices.Contains(partition.Replicas, leader) {
			return fmt.Errorf("broker %d can become leader but is not a replica", leader)
		}
		leaderLog := m.logs[leader]
		for other, log := range m.logs {
			shared := commonPrefix(leaderLog, log)
			switch {
			case len(log) > 0 && log[len(log)-1] > partition.LeaderEpoch:
				return fmt.Errorf("broker %d has a later leader epoch than the result", other)
			case shared == len(log):
				// The leader has all records of the other log.
			case shared == len(leaderLog):
				return fmt.Errorf("broker %d can become leader but lacks records of broker %d on the same history",
					leader, other)
			case partition.Loss != reconcile.Diverged:
				return fmt.Errorf("the logs of brokers %d and %d have diverged, but this is not reported",
					leader, other)
			}
		}
	}

	if partition.Loss == reconcile.Diverged && m.hasAllRecords(partition.Candidates()[0]) {
		return errors.New("a divergence is reported, but every log is a prefix of the leader's")
	}
	return nil
}

// hasAllRecords reports whether every surviving log is a prefix of the broker's log.
func (m *partitionModel) hasAllRecords(broker int32) bool {
	for _, log := range m.logs {
		if commonPrefix(m.logs[broker], log) < len(log) {
			return false
		}
	}
	return true
}
