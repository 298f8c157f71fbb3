// This file finds the transfer in a metadata log: the records with which the active
// controller copied the metadata from ZooKeeper.

package zkmigration

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// transferTransactionName is the name of the metadata transaction in which
// KRaftMigrationDriver copies the metadata, since metadata.version 3.6-IV1.
const transferTransactionName = "ZK Migration"

// TransferredTypes are the types of the records that are copied from ZooKeeper.
var TransferredTypes = []string{
	"TOPIC_RECORD",
	"PARTITION_RECORD",
	"CONFIG_RECORD",
	"ACCESS_CONTROL_ENTRY_RECORD",
	"CLIENT_QUOTA_RECORD",
	"USER_SCRAM_CREDENTIAL_RECORD",
	"DELEGATION_TOKEN_RECORD",
	"PRODUCER_IDS_RECORD",
}

// Transfer describes the copying of the metadata from ZooKeeper to the metadata log.
type Transfer struct {
	// Transaction is set if the records were written in one metadata transaction
	// (KIP-868), as they are since metadata.version 3.6-IV1.
	Transaction bool   `json:"transaction"`
	Begin       Moment `json:"begin"`
	// End is nil if the transfer is in progress or the node stopped during it.
	End     *Moment        `json:"end"`
	Records int            `json:"recordCount"`
	Types   map[string]int `json:"types"` // number of records by type, such as TOPIC_RECORD
}

// IsOpenTransaction reports whether t is a transaction that has not ended. t may be nil.
func (t *Transfer) IsOpenTransaction() bool {
	return t != nil && t.Transaction && t.End == nil
}

// isOpenWithoutTransaction reports whether t has not ended and does not use a transaction.
// t may be nil.
func (t *Transfer) isOpenWithoutTransaction() bool {
	return t != nil && !t.Transaction && t.End == nil
}

// Aborted is a transfer whose transaction was aborted. None of its records took effect.
type Aborted struct {
	Begin  Moment `json:"begin"`
	Abort  Moment `json:"end"`
	Reason string `json:"reason"` // from the AbortTransactionRecord; may be empty
}

// transferTracker follows the attempts to copy the metadata while a log is read. The zero
// value is ready to use.
type transferTracker struct {
	current *Transfer // the last attempt that was not aborted, or nil
	aborted []Aborted

	// inOtherTransaction is set inside a transaction that is not a transfer.
	inOtherTransaction bool
}

// lastTransfer returns the last attempt that was not aborted, or nil if none has begun.
func (t *transferTracker) lastTransfer() *Transfer {
	// PRE_MIGRATION alone does not show that a transfer without a transaction has begun.
	if t.current.isOpenWithoutTransaction() && t.current.Records == 0 {
		return nil
	}
	return t.current
}

// observe updates the transfer with the next record in log order, whether or not
// the record is committed. Before metadata.version 3.6-IV1 there are no transactions, and
// the transfer consists of the records between PRE_MIGRATION and MIGRATION.
func (t *transferTracker) observe(r *metalog.Record) {
	inTransaction := t.current.IsOpenTransaction()

	switch body := r.Record.(type) {
	case *metadata.BeginTransactionRecord:
		isTransfer := body.Name.String == transferTransactionName
		t.inOtherTransaction = !isTransfer
		if isTransfer {
			t.current = &Transfer{Transaction: true, Begin: *momentOf(r), Types: map[string]int{}}
		}

	case *metadata.EndTransactionRecord:
		t.inOtherTransaction = false
		if inTransaction {
			t.current.End = momentOf(r)
		}

	case *metadata.AbortTransactionRecord:
		t.inOtherTransaction = false
		if inTransaction {
			t.aborted = append(t.aborted, Aborted{
				Begin:  t.current.Begin,
				Abort:  *momentOf(r),
				Reason: strings.Clone(body.Reason.String),
			})
			t.current = nil
		}

	case *metadata.ZkMigrationStateRecord:
		if body.ZkMigrationState == image.StatePreMigration && !inTransaction {
			t.current = &Transfer{Begin: *momentOf(r), Types: map[string]int{}}
		}
		if body.ZkMigrationState == image.StateMigration && t.current.isOpenWithoutTransaction() {
			t.current.End = momentOf(r)
		}

	default:
		t.countTransferred(body)
	}
}

// countTransferred adds a record to the counts of the open transfer, if it belongs to it.
func (t *transferTracker) countTransferred(body metadata.Record) {
	isOpen := t.current != nil && t.current.End == nil
	if !isOpen || t.inOtherTransaction || body == nil {
		return
	}
	if name := metadata.DumpName(body.APIKey()); slices.Contains(TransferredTypes, name) {
		t.current.Types[name]++
		t.current.Records++
	}
}
