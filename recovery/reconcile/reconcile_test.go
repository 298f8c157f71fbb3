// These tests run Reconcile on the random partition histories of model_test.go. A log in
// the model is the list of the leader epochs of its records.

package reconcile_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/recovery/reconcile"
	"github.com/kraftctl/kraftctl/testkit/seeded"
)

// checkRounds multiplies rapid's number of cases, so that the rare causes of loss occur.
const checkRounds = 50

// TestModel recovers a partition from metadata of random age, after random disks were lost
// and random replicas lost their tails.
func TestModel(t *testing.T) {
	seen := map[reconcile.Cause]int{}
	seeded.Check(t, checkRounds, func(t *rapid.T) {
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
		seen[partition.Missing.Cause]++
		if partition.Truncation.Level == reconcile.Certain {
			seen[partition.Truncation.Cause]++
		}
		if err := m.verify(partition); err != nil {
			t.Fatalf("%v\nlogs: %v\ndead: %v\nresult: %+v", err, m.logs, in.DeadNodes, *partition)
		}
	})

	if testing.Short() {
		return // rapid generates too few cases for the rare causes
	}
	const noLoss = ""
	wantCauses := []reconcile.Cause{noLoss, reconcile.Diverged, reconcile.OutOfSync, reconcile.NoIntactReplica}
	for _, cause := range wantCauses {
		if seen[cause] == 0 {
			t.Errorf("no generated case had the cause %q; got %v", cause, seen)
		}
	}
}

// TestModelWithUnseenAndRunningBrokers recovers a partition from incomplete evidence. The best
// leader is then unknown, but the result must not contradict what was seen or hide a risk.
func TestModelWithUnseenAndRunningBrokers(t *testing.T) {
	seeded.Check(t, checkRounds, func(t *rapid.T) {
		m := drawModel(t)
		age := rapid.IntRange(0, len(m.history)-1).Draw(t, "age") // The topic is always in the metadata.
		in := m.drawInput(t, age)
		states := m.drawBrokerStates(t, in)

		result, err := reconcile.Reconcile(in)
		if err != nil {
			t.Fatal(err)
		}
		partition := slices.Collect(result.Partitions())[0]
		oldISR := m.stateAt(age).Isr
		if err := m.verifyPartialEvidence(&partition, result.UnseenBrokers, oldISR, states); err != nil {
			t.Fatalf("%v\nlogs: %v\nbrokers: %v\nresult: %+v", err, m.logs, states, partition)
		}
	})
}

// verifyPartialEvidence checks the new state of a partition against the states of the
// brokers. reportedUnseen is Result.UnseenBrokers, and oldISR is the ISR in the metadata.
func (m *partitionModel) verifyPartialEvidence(
	partition *reconcile.Partition, reportedUnseen, oldISR []int32, states map[int32]brokerState,
) error {
	candidates := partition.Candidates()
	if len(candidates) == 0 && !partition.IsUnclean() {
		return errors.New("no replica can become leader, but the plan can be applied")
	}
	for _, id := range oldISR {
		if states[id] == running && !slices.Contains(candidates, id) {
			return fmt.Errorf("running broker %d was removed from the ISR", id)
		}
	}

	for _, leader := range candidates {
		switch {
		case states[leader] == dead && partition.Missing.Cause != reconcile.NoReplica:
			return fmt.Errorf("dead broker %d can become leader", leader)
		case states[leader] == unseen && !slices.Contains(reportedUnseen, leader):
			return fmt.Errorf("broker %d can become leader, but is not reported as unseen", leader)
		case states[leader] == stopped && !partition.Missing.RequiresConsent && !partition.Truncation.RequiresConsent:
			if other, exists := m.findInventoriedAheadOf(leader, states); exists {
				return fmt.Errorf("stopped broker %d can become leader but lacks records that broker %d has",
					leader, other)
			}
		}
	}
	return nil
}

// findInventoriedAheadOf returns an inventoried broker whose log continues the leader's log.
func (m *partitionModel) findInventoriedAheadOf(leader int32, states map[int32]brokerState) (int32, bool) {
	leaderLog := m.logs[leader]
	for other, log := range m.logs {
		isInventoried := states[other] == stopped || states[other] == running
		isAhead := len(log) > len(leaderLog) && commonPrefix(leaderLog, log) == len(leaderLog)
		if isInventoried && isAhead {
			return other, true
		}
	}
	return 0, false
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
			case !partition.Truncation.RequiresConsent:
				return fmt.Errorf("the logs of brokers %d and %d have diverged, but this is not reported",
					leader, other)
			}
		}
	}

	if partition.Truncation.RequiresConsent && m.hasAllRecords(partition.Candidates()[0]) {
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
