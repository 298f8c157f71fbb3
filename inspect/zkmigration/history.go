// This file replays a metadata log and records the events of a migration.

package zkmigration

import (
	"errors"
	"fmt"

	"github.com/kraftctl/kraftctl/inspect/distribution"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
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

	// Unknown means that running brokers take part in a migration, and no log was given. A broker
	// gives the same answers before and after the metadata is copied.
	Unknown Stage = "unknown"
)

// Stages lists the stages in the order in which a migration goes through them.
var Stages = []Stage{None, PreMigration, DualWrite, Finalised}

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
		Time:        text.FormatTime(r.Timestamp),
		AtOrBefore:  r.InSnapshot(),
		File:        r.File.Path,
	}
}

// Place returns m as the location of a finding.
func (m *Moment) Place() finding.Place {
	return finding.Place{File: m.File, Offset: &m.Offset}
}

// Transition is the start of a stage.
type Transition struct {
	Stage Stage  `json:"stage"`
	State string `json:"migrationState"` // name of the ZkMigrationState, such as MIGRATION
	Moment
}

// History is the result of replaying one metadata log.
type History struct {
	Log   *metalog.Log // nil if no log was given
	Image *image.Image // state at the end of the log

	Transitions []Transition // the start of each stage, oldest first
	Transfer    *Transfer    // the last attempt to copy the metadata that was not aborted, or nil
	Aborted     []Aborted    // the attempts that were aborted
	Problems    []string     // descriptions of corrupt or inconsistent records

	// The last registration of each node, by node ID.
	BrokerRegistrations     map[int32]*Moment
	ControllerRegistrations map[int32]*Moment

	// MetadataVersion is the last level of metadata.version, even if the Kafka version
	// does not support it. It is 0 if no record sets it.
	MetadataVersion int16
	// MetadataVersionSetAt is the position of the record that set that level, or nil.
	MetadataVersionSetAt *Moment

	ranOnZooKeeper map[int32]bool // the brokers that have ever registered in ZooKeeper mode

	hasRecords      bool // see HasRecords
	hasBootstrapped bool // see HasBootstrapped
}

// newLogHistory returns the history of a cluster without a metadata log.
func newLogHistory() *History {
	return &History{
		Image:                   image.New(),
		BrokerRegistrations:     map[int32]*Moment{},
		ControllerRegistrations: map[int32]*Moment{},
		ranOnZooKeeper:          map[int32]bool{},
	}
}

// readHistory replays log as the given Kafka version would. Corruption is recorded in the
// result. The error is a failure to read, or a [*metalog.NoBaseError].
func readHistory(log *metalog.Log, version release.Release) (*History, error) {
	h := newLogHistory()
	builder := image.NewBuilder(image.Options{Release: version, OnProblem: h.recordProblem})
	h.Log = log
	h.Image = builder.Image()

	// The records of a transaction are held back, and applied only when it is committed.
	var transactions metalog.Transactions
	apply := func(step *metalog.Step) (keepGoing bool) {
		builder.Step(step)
		h.recordEvent(step.Record)
		h.recordActivity(step.Record)
		return true
	}

	// The tracker also sees uncommitted records, so that it finds open and aborted transfers.
	var transfers transferTracker
	span := metalog.Since(0)
	span.NeedsBase = true
	for r, err := range log.Records(span, metalog.SkipNoOps()) {
		if damage, isDamaged := errors.AsType[*metalog.Damage](err); isDamaged {
			if !damage.Tail { // an incomplete last batch may be a write in progress
				h.Problems = append(h.Problems, damage.Describe())
			}
			continue
		}
		if err != nil {
			return nil, err
		}

		transactions.Take(r, apply)
		if !r.InSnapshot() {
			transfers.observe(r)
		}
	}
	builder.Finish()
	if note := distribution.SkipNote(h.Image.Extensions.Records()); note != "" {
		h.Problems = append(h.Problems, note)
	}

	h.Transfer = transfers.lastTransfer()
	h.Aborted = transfers.aborted
	return h, nil
}

// recordProblem records a problem from the replay. It ignores the kinds of problem that
// also occur in an intact log.
func (h *History) recordProblem(p image.Problem) {
	if p.Kind != image.UnfinishedTransaction && p.Kind != image.UnknownFeatureLevel {
		h.Problems = append(h.Problems, fmt.Sprintf("offset %d: %s", p.Offset, p.Message))
	}
}

// recordEvent records the position of r if the report refers to records of its type.
// The record must already have been applied to the image.
func (h *History) recordEvent(r *metalog.Record) {
	switch body := r.Record.(type) {
	case *metadata.ZkMigrationStateRecord:
		h.recordTransition(r, body.ZkMigrationState)
	case *metadata.RegisterBrokerRecord:
		h.BrokerRegistrations[body.BrokerId] = momentOf(r)
		if body.IsMigratingZkBroker {
			h.ranOnZooKeeper[body.BrokerId] = true
		}
	case *metadata.RegisterControllerRecord:
		h.ControllerRegistrations[body.ControllerId] = momentOf(r)
	case *metadata.FeatureLevelRecord:
		if body.Name == image.MetadataVersionFeature {
			h.MetadataVersion = body.FeatureLevel
			h.MetadataVersionSetAt = momentOf(r)
		}
	}
}

// recordActivity records what r shows about the controllers' past. The initial records show nothing,
// because formatting writes them, to bootstrap.checkpoint or to the snapshot at offset 0.
func (h *History) recordActivity(r *metalog.Record) {
	name := r.File.Name
	if name.Kind == metalog.Bootstrap || name.Kind == metalog.Snapshot && name.Offset == 0 {
		return
	}
	h.hasRecords = true

	// A leader writes control records, and then a transaction with the initial records and the migration state.
	switch r.Record.(type) {
	case nil, *metadata.BeginTransactionRecord, *metadata.AbortTransactionRecord:
	default:
		h.hasBootstrapped = true
	}
}

// recordTransition records the start of a stage if r changed the migration state.
func (h *History) recordTransition(r *metalog.Record, state int8) {
	if h.Image.Migration == nil || *h.Image.Migration != state {
		return // The image rejected the record and reported a problem.
	}

	// A snapshot repeats the current state, which is not a transition.
	name := image.MigrationStates[state]
	if n := len(h.Transitions); n > 0 && h.Transitions[n-1].State == name {
		return
	}
	h.Transitions = append(h.Transitions, Transition{Stage: h.CurrentStage(), State: name, Moment: *momentOf(r)})
}

// CurrentStage returns the stage that corresponds to the migration state of the image.
func (h *History) CurrentStage() Stage {
	return StageOf(h.Image)
}

// StageOf returns the stage that corresponds to the migration state of img.
func StageOf(img *image.Image) Stage {
	if img.Migration == nil {
		return None
	}

	switch *img.Migration {
	case image.StatePreMigration:
		return PreMigration
	case image.StateMigration:
		// Kafka 3.4 wrote this state as soon as the controllers began to wait, so only
		// a topic shows that the metadata was copied.
		if img.Features[image.MetadataVersionFeature] == release.LevelMigration && img.Topics.Len() == 0 {
			return PreMigration
		}
		return DualWrite
	case image.StatePostMigration:
		return Finalised
	default:
		return None
	}
}

// HasMetadataVersion reports whether the log sets metadata.version.
func (h *History) HasMetadataVersion() bool {
	return h.MetadataVersion > 0
}

// HasRecords reports whether there is a metadata log to which a leader has written. The log of a
// node that was only formatted, or that is waiting for its first leader, has no records.
func (h *History) HasRecords() bool {
	return h.hasRecords
}

// HasBootstrapped reports whether the log has metadata records from an active controller. The first
// such controller decides whether the cluster can migrate (ActivationRecordsGenerator).
func (h *History) HasBootstrapped() bool {
	return h.hasBootstrapped
}

// isLogTrimmed reports whether the log has records, but no segment that starts at offset 0.
func (h *History) isLogTrimmed() bool {
	if !h.HasRecords() {
		return false
	}
	return len(h.Log.Segments) == 0 || h.Log.Segments[0].Offset > 0
}
