package reconcile

import (
	"slices"

	"github.com/kraftctl/kraftctl/kraft/coordinator"
)

// openTransactions finds the transactions that may hang after a recovery. A transaction times out only
// if its coordinator remembers it.
type openTransactions struct {
	partitions []string // those whose best replica ends inside a transaction

	hasStateTopic bool // __transaction_state is recovered
	hasStateLoss  bool // one of its partitions may lack records
}

func (t *openTransactions) add(partition *Partition, ev *partitionEvidence) {
	if partition.Topic == coordinator.TransactionsTopic {
		t.hasStateTopic = true
		t.hasStateLoss = t.hasStateLoss || partition.Missing.endangersCommitted() ||
			partition.Truncation.endangersCommitted()
	}
	if len(ev.replicas) == 0 {
		return
	}
	best := ev.bestReplica()
	if open := best.Contents.Value.OpenTransactions; len(open) > 0 {
		if _, isOpen := slices.BinarySearch(open, best.name()); isOpen {
			t.partitions = append(t.partitions, partition.Name())
		}
	}
}

// mayBeForgotten reports whether the coordinators may have lost the state of a transaction.
func (t *openTransactions) mayBeForgotten() bool {
	if t.hasStateLoss {
		return true
	}

	// Without the topic, only an open transaction shows that there was any state.
	return !t.hasStateTopic && len(t.partitions) > 0
}

func (t *openTransactions) addLosses(losses lossList) {
	if t.mayBeForgotten() {
		for _, name := range t.partitions {
			losses.add(possible(OpenTransaction), name)
		}
	}
}
