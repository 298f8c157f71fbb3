package coordinators

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/diagnose/check/replicadiff"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/kafkatool"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// HangingTransaction is the rule for a transaction that no coordinator will end.
var HangingTransaction = finding.Register(finding.Rule{
	Slug:     "hanging-transaction",
	Severity: finding.Error,
	Impact:   finding.Degraded,
	What:     "A partition has an open transaction that no transaction coordinator will commit or abort (KIP-664).",
	Why: "Consumers with isolation.level=read_committed cannot read past the start of the transaction, and the " +
		"transaction will never time out.",
	Fix: "Find out whether the producer committed the transaction.\n" +
		"If it did, have the application commit another transaction with the same transactional ID in that " +
		"partition.\n" +
		"Otherwise, run 'kafka-transactions.sh abort', which permanently hides the records from read_committed " +
		"consumers.",
	Risky: risky.AbortTransaction,
})

var oldTransaction = finding.Register(finding.Rule{
	Slug:     "transaction-timeout-exceeded",
	Severity: finding.Warning,
	What:     "A transaction is still open although its timeout has expired.",
	Why:      "Consumers with isolation.level=read_committed cannot read past the start of an open transaction.",
	Fix: "Check that every partition in the transaction has a leader and enough in-sync replicas.\n" +
		"If the transaction stays open, abort it with 'kafka-transactions.sh forceTerminateTransaction', which " +
		"discards its records.",
})

// TransactionsCheck reports the open transactions that are hanging or have outlived their
// timeout.
var TransactionsCheck = &check.Check{
	Subject: openTransactions,
	Rules:   []*finding.Rule{HangingTransaction, oldTransaction},
	Needs:   facts.KindBrokerProbes | facts.KindLiveMetadata,
	Cluster: checkTransactions,
}

const (
	// maxTransactionTimeout is the default of the broker's transaction.max.timeout.ms.
	maxTransactionTimeout = 15 * time.Minute

	// abortDelay is how long a coordinator may take to abort a transaction that has timed
	// out. By default, it looks for such transactions every 10 seconds.
	abortDelay = time.Minute
)

// openTransactions is the subject of the check.
const openTransactions = "the open transactions"

// transactionVerdict is what the coordinators show about a transaction that is open in a partition.
type transactionVerdict struct {
	isHanging bool               // no coordinator will end the transaction in this partition
	isOld     bool               // the transaction has outlived its timeout
	doubt     *facts.Reason      // why no verdict is possible; nil if there is one
	state     *kafka.Transaction // nil if no coordinator has listed the producer
}

func checkTransactions(p *check.Pass) {
	incomplete := check.BrokerSkips{}
	reported := map[int64]bool{} // by producer ID; one transaction can span several partitions
	var hanging []hangingPartition
	for _, probe := range p.Cluster.BrokerProbes {
		if probe.TransactionsFailure != nil {
			incomplete[probe.NodeID] = probe.TransactionsFailure
		}

		for _, open := range probe.OpenTransactions {
			verdict := confirmTransaction(p, probe.NodeID, open)
			switch {
			case verdict.doubt != nil:
				subject := fmt.Sprintf("whether %s on broker %d are hanging", openTransactions, probe.NodeID)
				p.SkipUnknown(subject, *verdict.doubt)
			case verdict.isHanging:
				hanging = append(hanging, hangingPartition{OpenTransaction: open, probe: probe, state: verdict.state})
			case verdict.isOld && !reported[open.ProducerID]:
				reported[open.ProducerID] = true
				p.Report(oldTransactionFinding(p, probe, open, verdict.state))
			}
		}
	}

	for _, partitions := range sliceutil.GroupBy(hanging, func(h hangingPartition) int64 { return h.ProducerID }) {
		p.Report(hangingTransactionFinding(p, partitions))
	}
	incomplete.Record(p, openTransactions)
}

// hangingPartition is one of the partitions in which a producer's transaction hangs.
type hangingPartition struct {
	kafka.OpenTransaction
	probe *facts.BrokerProbe // the partition's leader
	state *kafka.Transaction // nil if no coordinator lists the producer
}

// confirmTransaction judges an open transaction, and confirms a hanging one with a second
// query. A transaction can end between the query of the partition leader and that of the
// coordinator.
func confirmTransaction(p *check.Pass, leader int32, open kafka.OpenTransaction) transactionVerdict {
	first := judgeTransaction(open, p.Cluster.BrokerProbes, p.Cluster, infer.ClusterTime(p))
	if !first.isHanging {
		return first
	}

	unconfirmed := &facts.Reason{
		Cause:    facts.TimedOut,
		Message:  "a transaction may be hanging, but the query to confirm it did not complete",
		Hint:     kafka.TimeoutHint,
		HintFlag: kafka.TimeoutFlag,
	}
	look := p.SecondLook()
	if look == nil {
		return transactionVerdict{doubt: unconfirmed}
	}
	later := facts.FindProbe(look.Brokers, leader)
	switch {
	case later != nil && slices.Contains(later.OpenTransactions, open):
		return judgeTransaction(open, look.Brokers, p.Cluster, infer.ClusterTime(p))
	case later == nil || later.Failure != nil || later.TransactionsFailure != nil:
		return transactionVerdict{doubt: unconfirmed}
	default:
		return transactionVerdict{} // the transaction has ended in the meantime
	}
}

// judgeTransaction compares a transaction that is open in a partition with the
// transactions that the coordinators list.
func judgeTransaction(
	open kafka.OpenTransaction, probes []*facts.BrokerProbe, cluster *facts.Cluster, now time.Time,
) transactionVerdict {
	if state := findCoordinated(probes, open.ProducerID); state != nil {
		// Only the timeout makes a transaction old. An idle transaction is normal: Flink
		// keeps one open from checkpoint to checkpoint.
		hasExpiry := state.StartTimestamp > 0 && state.TimeoutMillis > 0
		overdue := now.Sub(expiryOf(state))
		return transactionVerdict{
			isHanging: !slices.Contains(state.Partitions, open.TopicPartition().String()),
			isOld:     hasExpiry && overdue > abortDelay,
			state:     state,
		}
	}

	// No coordinator lists the producer. That proves a hang only if all lists are complete.
	if doubts := cluster.BrokerView.Doubts(); len(doubts) > 0 {
		return transactionVerdict{doubt: &doubts[0].Reason} // the coordinators are unknown
	}
	metadata := cluster.LiveMetadata.Value.Image
	if doubt := doubtAboutCoordinators(probes, metadata); doubt != nil {
		return transactionVerdict{doubt: doubt}
	}

	// kraftctl may describe an arbitrary transactional ID, but an ACL can still hide a particular one.
	// A regular transaction would have timed out after maxTransactionTimeout.
	idle := now.Sub(time.UnixMilli(open.LastTimestamp))
	mayBeHidden := hasTransactionalIDACL(metadata) || cluster.BrokerView != nil
	if mayBeHidden && idle < maxTransactionTimeout {
		message := fmt.Sprintf("the transaction of producer %d is either hanging or hidden from kraftctl by an ACL",
			open.ProducerID)
		hint := "run 'kraftctl doctor' again in 15 minutes to find out"
		return transactionVerdict{doubt: &facts.Reason{Cause: facts.NotAvailable, Message: message, Hint: hint}}
	}
	return transactionVerdict{isHanging: true}
}

func hasTransactionalIDACL(metadata *image.Image) bool {
	for _, acl := range metadata.ACLs {
		if acl.ResourceType == "TRANSACTIONAL_ID" {
			return true
		}
	}
	return false
}

// findCoordinated returns the transaction that a coordinator lists for a producer, or nil.
func findCoordinated(probes []*facts.BrokerProbe, producerID int64) *kafka.Transaction {
	for _, probe := range probes {
		for i, state := range probe.Coordinated.Value {
			if state.ProducerID == producerID {
				return &probe.Coordinated.Value[i]
			}
		}
	}
	return nil
}

// expiryOf returns the time at which a transaction times out.
func expiryOf(state *kafka.Transaction) time.Time {
	return time.UnixMilli(state.StartTimestamp).Add(time.Duration(state.TimeoutMillis) * time.Millisecond)
}

// doubtAboutCoordinators returns why the coordinators' lists of transactions may be
// incomplete, or nil if they are complete.
func doubtAboutCoordinators(probes []*facts.BrokerProbe, metadata *image.Image) *facts.Reason {
	topic := metadata.Topics.ByName("__transaction_state")
	if topic == nil {
		return nil
	}
	for partition := range topic.Partitions() {
		switch probe := facts.FindProbe(probes, partition.Leader); {
		case probe == nil || probe.Failure != nil:
			message := fmt.Sprintf("a transaction coordinator (the leader of __transaction_state-%d) could not be "+
				"queried", partition.ID)
			return &facts.Reason{Cause: facts.NoAnswer, Message: message}
		case !probe.Coordinated.Known():
			return &probe.Coordinated.Reason
		case probe.HidesTransactions:
			const message = "kraftctl needs the Describe permission on all transactional IDs"
			return &facts.Reason{Cause: facts.NotAvailable, Message: message}
		}
	}
	return nil
}

// hangingTransactionFinding describes a producer's transaction that no coordinator will end.
func hangingTransactionFinding(p *check.Pass, partitions []hangingPartition) finding.Finding {
	probe := partitions[0].probe
	open := partitions[0].OpenTransaction
	state := partitions[0].state
	coordinator := fmt.Sprintf("no transaction coordinator lists producer %d, so no coordinator will end the "+
		"transaction", open.ProducerID)
	if state != nil {
		coordinator = fmt.Sprintf("the coordinator does not list this partition for transactional ID %q (state %s), "+
			"so the transaction stays open in the partition",
			state.ID, state.State)
	}

	f := HangingTransaction.At(advice.PlaceOfProbe(p, probe), "partition %s has a hanging transaction",
		open.TopicPartition())
	f = f.WithEvidence(describeOpenTransaction(open), coordinator)
	if others := partitions[1:]; len(others) > 0 {
		names := sliceutil.Map(others, func(h hangingPartition) string { return h.TopicPartition().String() })
		f = f.WithEvidence("the producer's transaction also hangs in " + text.JoinFirstTen(names))
	}
	f.Why = fmt.Sprintf("Consumers of %s with isolation.level=read_committed are blocked at offset %d, and the "+
		"transaction will never time out.", open.TopicPartition(), open.StartOffset)
	f.Fix = hangingTransactionFix(p, partitions)
	return f
}

// hangingTransactionFix explains how to end a hanging transaction in all of its partitions.
//
// A transaction hangs if a record arrives after the abort marker, or if the partition loses the
// marker, which may be a commit marker. The coordinator keeps only the latest outcome.
func hangingTransactionFix(p *check.Pass, partitions []hangingPartition) finding.Fix {
	connection := replicadiff.BrokerConnection(p.Cluster.LiveMetadata.Value.Image)
	var aborts, reads []finding.Command
	var names []string
	for _, h := range partitions {
		partition := kafkatool.Partition{Topic: h.Topic, Partition: h.Partition}
		aborts = append(aborts, connection.AbortTransaction(partition, h.StartOffset))
		reads = append(reads, connection.Consume(partition, h.StartOffset))
		names = append(names, h.TopicPartition().String())
	}

	state := partitions[0].state
	hasCommitted := state != nil && strings.HasSuffix(state.State, "Commit")
	if !hasCommitted {
		return finding.Advice("Aborting the transaction permanently hides its records from read_committed consumers, "+
			"even if the producer committed them. If you accept that, run:").
			Run(finding.Sequence(aborts...)).
			Risky(risky.AbortTransaction, risky.Observed{risky.CoordinatorReportsNoCommit: true})
	}

	// Kafka has no tool that commits, but the producer's next marker ends all of its open records.
	return finding.Forbidf(finding.Action{}, "Do not abort the transaction: the producer's last transaction was "+
		"committed, so an abort can hide committed records.").
		Thenf("Read the records.").Run(finding.Sequence(reads...)).
		Casef("If the application committed these records").Then(restoreEpochFix(connection, partitions)).
		Thenf("Have the application commit another transaction in %s with transactional ID %q, which makes "+
			"the records visible.", text.JoinFirstTen(names), state.ID).
		Casef("Otherwise").Thenf("See 'kraftctl explain hanging-transaction'.").
		Risky(risky.CommitHangingTransaction, risky.Observed{risky.CoordinatorReportsCommit: true})
}

// restoreEpochFix returns the steps that let a producer write to its partitions again, or no steps if it can.
// A coordinator that has lost records hands out earlier epochs than the partitions accept.
func restoreEpochFix(connection kafkatool.Connection, partitions []hangingPartition) finding.Fix {
	state := partitions[0].state
	var missing int32
	for _, h := range partitions {
		missing = max(missing, h.ProducerEpoch-state.ProducerEpoch)
	}
	if missing == 0 {
		return finding.Fix{}
	}

	// Each request for the producer ID raises the epoch by one, and writes to no partition.
	repeat := finding.NewCommand("seq", fmt.Sprint(missing)).
		PipeTo(finding.NewCommand("xargs", "-I{}").With(connection.TerminateTransaction(state.ID).Args...))
	return finding.Fixf("Stop the application. The coordinator has lost %s of its producer, so Kafka would reject "+
		"the next commit.", text.Count(int(missing), "epoch")).
		Thenf("Fence transactional ID %q %s, with Admin.fenceProducers or, on Kafka 4.1 or later, with this command.",
			state.ID, text.Count(int(missing), "time")).Run(repeat).
		Thenf("Do not abort the transaction if doctor offers that now, because the coordinator has " +
			"forgotten the commit.")
}

// oldTransactionFinding describes a transaction that has outlived its timeout.
func oldTransactionFinding(
	p *check.Pass, probe *facts.BrokerProbe, open kafka.OpenTransaction, state *kafka.Transaction,
) finding.Finding {
	started := time.UnixMilli(state.StartTimestamp)
	f := oldTransaction.At(advice.PlaceOfProbe(p, probe), "a transaction has been open in partition %s for %s",
		open.TopicPartition(), infer.ClusterTime(p).Sub(started).Round(time.Second))
	f = f.WithEvidence(describeOpenTransaction(open),
		fmt.Sprintf("transactional ID %q is in state %s", state.ID, state.State),
		fmt.Sprintf("the transaction's timeout expired %s ago, but the coordinator has not ended the transaction",
			infer.ClusterTime(p).Sub(expiryOf(state)).Round(time.Second)),
		"partitions in the transaction: "+text.JoinFirstTen(slices.Sorted(slices.Values(state.Partitions))))

	// The coordinator has already decided such a transaction, and only has to write the markers.
	if strings.HasPrefix(state.State, "Prepare") {
		f.Fix = finding.Advice("Check that all partitions in the transaction have a leader and enough in-sync " +
			"replicas.")
		return f
	}
	f.Fix = finding.Advice("Abort the transaction, which discards its records.").
		Run(replicadiff.BrokerConnection(p.Cluster.LiveMetadata.Value.Image).TerminateTransaction(state.ID))
	return f
}

func describeOpenTransaction(open kafka.OpenTransaction) string {
	return fmt.Sprintf("producer %d began the transaction at offset %d; its last record has the timestamp %s",
		open.ProducerID, open.StartOffset, time.UnixMilli(open.LastTimestamp).UTC().Format(time.RFC3339))
}
