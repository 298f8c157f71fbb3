// This file replays a metadata log and records the events of a migration.

package migration

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Stage is a phase of the migration from ZooKeeper to KRaft.
type Stage string

const (
	// None means that the cluster was created in KRaft mode or still uses only ZooKeeper.
	None Stage = "none"
	// PreMigration means that the controllers run with the migration enabled and are
	// waiting for the brokers. The metadata has not been copied yet.
	PreMigration Stage = "pre-migration"
	// DualWrite means that the metadata was copied to KRaft, and that every change is
	// also written to ZooKeeper.
	DualWrite Stage = "dual-write"
	// Finalised means that changes are no longer written to ZooKeeper.
	Finalised Stage = "finalised"
)

// Values of org.apache.kafka.metadata.migration.ZkMigrationState in metadata records.
const (
	stateMigration     int8 = 1
	statePreMigration  int8 = 2
	statePostMigration int8 = 3
)

// transferTransactionName is the name of the metadata transaction in which
// KRaftMigrationDriver copies the metadata, since metadata.version 3.6-IV1.
const transferTransactionName = "ZK Migration"

// transferredTypes are the types of the records that are copied from ZooKeeper.
var transferredTypes = []string{
	"TOPIC_RECORD",
	"PARTITION_RECORD",
	"CONFIG_RECORD",
	"ACCESS_CONTROL_ENTRY_RECORD",
	"CLIENT_QUOTA_RECORD",
	"USER_SCRAM_CREDENTIAL_RECORD",
	"DELEGATION_TOKEN_RECORD",
	"PRODUCER_IDS_RECORD",
}

// Moment is the position and time of a record in the metadata log.
type Moment struct {
	Offset      int64  `json:"offset"`
	LeaderEpoch int32  `json:"epoch"`
	Time        string `json:"time,omitempty"` // RFC 3339 in UTC; empty if unknown
	// AtOrBefore is set if the record was read from a snapshot. Offset is then the last
	// offset that the snapshot covers, and the event may have happened earlier.
	AtOrBefore bool   `json:"atOrBefore,omitempty"`
	File       string `json:"file"` // path of the segment or snapshot
}

// momentOf returns the position and time of r.
func momentOf(r *metalog.Record) *Moment {
	return &Moment{
		Offset:      r.Offset,
		LeaderEpoch: r.Epoch,
		Time:        image.FormatTime(r.Timestamp),
		AtOrBefore:  r.InSnapshot(),
		File:        r.File.Path,
	}
}

// place returns m as the location of a finding.
func (m *Moment) place() finding.Place {
	return finding.Place{File: m.File, Offset: &m.Offset}
}

// Transition is the start of a stage.
type Transition struct {
	Stage Stage  `json:"stage"`
	State string `json:"migrationState"` // name of the ZkMigrationState, such as MIGRATION
	Moment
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

// isOpenTransaction reports whether t is a transaction that has not ended. t may be nil.
func (t *Transfer) isOpenTransaction() bool {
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

// logHistory is the result of replaying one metadata log.
type logHistory struct {
	log *metalog.Log // nil if no log was given
	img *image.Image // state at the end of the log

	transitions []Transition
	transfer    *Transfer // last transfer that was not aborted, or nil
	aborted     []Aborted
	problems    []string // descriptions of corrupt or inconsistent records

	// The last registration of each node, by node ID.
	brokerRegistrations     map[int32]*Moment
	controllerRegistrations map[int32]*Moment

	// metadataVersion is the last level of metadata.version, even if the Kafka version
	// does not support it. It is 0, and metadataVersionSet is nil, if no record sets it.
	metadataVersion    int16
	metadataVersionSet *Moment

	// inOtherTransaction is set during the replay of a transaction that is not a transfer.
	inOtherTransaction bool
}

// newLogHistory returns the history of a cluster without a metadata log.
func newLogHistory() *logHistory {
	return &logHistory{
		img:                     image.New(),
		brokerRegistrations:     map[int32]*Moment{},
		controllerRegistrations: map[int32]*Moment{},
	}
}

// readHistory replays log as the given Kafka version would. Corruption is recorded in the
// result. Only a failure to read is returned as an error.
func readHistory(log *metalog.Log, version release.Release) (*logHistory, error) {
	h := newLogHistory()
	builder := image.NewBuilder(image.Options{Release: version, OnProblem: h.recordProblem})
	h.log = log
	h.img = builder.Image()

	// The records of a transaction are held back, and applied only when it is committed.
	var transactions metalog.Transactions
	apply := func(step *metalog.Step) bool {
		builder.Step(step)
		h.recordEvent(step.Record)
		return true
	}
	for r, err := range log.Records(metalog.Since(0)) {
		var damage *metalog.Damage
		switch {
		case errors.As(err, &damage):
			// An incomplete last batch may just be a write in progress.
			if !damage.Tail {
				h.problems = append(h.problems, damage.Describe())
			}
		case err != nil:
			return nil, err
		default:
			transactions.Take(r, apply)
			if !r.InSnapshot() {
				h.trackTransfer(r)
			}
		}
	}
	builder.Finish()

	// PRE_MIGRATION alone does not show that a transfer without a transaction has begun.
	if h.transfer.isOpenWithoutTransaction() && h.transfer.Records == 0 {
		h.transfer = nil
	}
	return h, nil
}

// recordProblem records a problem from the replay. It ignores the kinds of problem that
// also occur in an intact log.
func (h *logHistory) recordProblem(p image.Problem) {
	if p.Kind != image.UnfinishedTransaction && p.Kind != image.UnknownFeatureLevel {
		h.problems = append(h.problems, fmt.Sprintf("offset %d: %s", p.Offset, p.Message))
	}
}

// recordEvent records the position of r if the report refers to records of its type.
// The record must already have been applied to the image.
func (h *logHistory) recordEvent(r *metalog.Record) {
	switch body := r.Record.(type) {
	case *metadata.ZkMigrationStateRecord:
		h.recordTransition(r, body.ZkMigrationState)
	case *metadata.RegisterBrokerRecord:
		h.brokerRegistrations[body.BrokerId] = momentOf(r)
	case *metadata.RegisterControllerRecord:
		h.controllerRegistrations[body.ControllerId] = momentOf(r)
	case *metadata.FeatureLevelRecord:
		if body.Name == image.MetadataVersionFeature {
			h.metadataVersion = body.FeatureLevel
			h.metadataVersionSet = momentOf(r)
		}
	}
}

// recordTransition records the start of a stage if r changed the migration state.
func (h *logHistory) recordTransition(r *metalog.Record, state int8) {
	if h.img.Migration == nil || *h.img.Migration != state {
		return // The image rejected the record and reported a problem.
	}

	// A snapshot repeats the current state, which is not a transition.
	name := image.MigrationStates[state]
	if n := len(h.transitions); n > 0 && h.transitions[n-1].State == name {
		return
	}
	h.transitions = append(h.transitions, Transition{Stage: h.currentStage(), State: name, Moment: *momentOf(r)})
}

// trackTransfer updates the transfer with the next record in log order, whether or not
// the record is committed. Before metadata.version 3.6-IV1 there are no transactions, and
// the transfer consists of the records between PRE_MIGRATION and MIGRATION.
func (h *logHistory) trackTransfer(r *metalog.Record) {
	inTransaction := h.transfer.isOpenTransaction()

	switch body := r.Record.(type) {
	case *metadata.BeginTransactionRecord:
		isTransfer := body.Name.String == transferTransactionName
		h.inOtherTransaction = !isTransfer
		if isTransfer {
			h.transfer = &Transfer{Transaction: true, Begin: *momentOf(r), Types: map[string]int{}}
		}

	case *metadata.EndTransactionRecord:
		h.inOtherTransaction = false
		if inTransaction {
			h.transfer.End = momentOf(r)
		}

	case *metadata.AbortTransactionRecord:
		h.inOtherTransaction = false
		if inTransaction {
			h.aborted = append(h.aborted, Aborted{
				Begin:  h.transfer.Begin,
				Abort:  *momentOf(r),
				Reason: strings.Clone(body.Reason.String),
			})
			h.transfer = nil
		}

	case *metadata.ZkMigrationStateRecord:
		if body.ZkMigrationState == statePreMigration && !inTransaction {
			h.transfer = &Transfer{Begin: *momentOf(r), Types: map[string]int{}}
		}
		if body.ZkMigrationState == stateMigration && h.transfer.isOpenWithoutTransaction() {
			h.transfer.End = momentOf(r)
		}

	default:
		h.countTransferred(body)
	}
}

// countTransferred adds a record to the counts of the open transfer, if it belongs to it.
func (h *logHistory) countTransferred(body metadata.Record) {
	isOpen := h.transfer != nil && h.transfer.End == nil
	if !isOpen || h.inOtherTransaction || body == nil {
		return
	}
	if name := metadata.DumpName(body.APIKey()); slices.Contains(transferredTypes, name) {
		h.transfer.Types[name]++
		h.transfer.Records++
	}
}

// currentStage returns the stage that corresponds to the migration state of the image.
func (h *logHistory) currentStage() Stage {
	if h.img.Migration == nil {
		return None
	}

	switch *h.img.Migration {
	case statePreMigration:
		return PreMigration
	case stateMigration:
		// Kafka 3.4 wrote this state as soon as the controllers began to wait, so only
		// a topic shows that the metadata was copied.
		if h.metadataVersion == release.LevelMigration && h.img.Topics.Len() == 0 {
			return PreMigration
		}
		return DualWrite
	case statePostMigration:
		return Finalised
	default:
		return None
	}
}

// hasRecords reports whether there is a metadata log whose node has been started. The log
// of a node that was only formatted has no records.
func (h *logHistory) hasRecords() bool {
	if h.log == nil {
		return false
	}
	hasFiles := len(h.log.Segments) > 0 || len(h.log.Snapshots) > 0
	return hasFiles && h.img.Provenance.Offset >= 0
}

// isLogTrimmed reports whether the log has records, but no segment that starts at offset 0.
func (h *logHistory) isLogTrimmed() bool {
	if !h.hasRecords() {
		return false
	}
	return len(h.log.Segments) == 0 || h.log.Segments[0].Offset > 0
}
