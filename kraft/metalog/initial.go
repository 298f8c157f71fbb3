package metalog

// This file decides whether the initial records, which formatting writes, are part of the state.
//
// They are in bootstrap.checkpoint or, since Kafka 4.4, in the snapshot at offset 0. Each controller
// has its own, and they are only a proposal: the first leader copies its records to the log, and those
// of the other nodes never take effect.

import (
	"errors"
	"iter"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// beginning classifies the first metadata records that take effect.
type beginning int

const (
	// noRecords means that there are only control records and unfinished or aborted transactions.
	noRecords beginning = iota
	// initialRecords means that the records begin with a metadata.version, as the first leader writes
	// them. This is also assumed if the first records are corrupt or missing.
	initialRecords
	// otherRecords means that the records begin without a metadata.version. Kafka 3.6 to 4.2 write such
	// a log after loading the snapshot at offset 0, which a later upgrade of metadata.version does not replace.
	otherRecords
)

// withInitialRecords returns base, which is at offset 0, with the initial records that are part of the state.
func (l *Log) withInitialRecords(base Base, span Span) (Base, error) {
	newest, _ := l.SnapshotBefore(End) // the offset is 0 if there is no snapshot
	mayUseCheckpoint := l.Bootstrap.Kind == Bootstrap && newest.Offset == 0 && !span.AsKafka
	if !base.HasSnapshot && !mayUseCheckpoint {
		return base, nil
	}

	inLog, err := classifyBeginning(l.Records(Span{To: End, Known: true}, SkipNoOps()))
	if err != nil {
		return Base{}, err
	}
	base.omitsMetadata = inLog == initialRecords && !span.KeepsInitialRecords
	if inLog != noRecords || !mayUseCheckpoint {
		return base, nil
	}

	// Kafka 4.4 prefers the snapshot, unless an earlier version wrote it and it has only the voters.
	if base.HasSnapshot && base.damage == nil {
		inSnapshot, err := l.classifySnapshot(base.Snapshot)
		if err != nil || inSnapshot == initialRecords {
			return base, err
		}
	}
	return snapshotBase(l.Bootstrap), nil
}

// classifySnapshot returns how the metadata records of a snapshot begin.
func (l *Log) classifySnapshot(snapshot Name) (beginning, error) {
	f, err := l.Open(snapshot)
	if err != nil {
		return noRecords, err
	}
	defer f.Close()
	return classifyBeginning(f.Records(0))
}

// classifyBeginning reads records until it is known how they begin. Any error is an I/O error.
func classifyBeginning(records iter.Seq2[*Record, error]) (beginning, error) {
	found := noRecords
	for step, err := range applyTransactions(records, Since(0)) {
		if err != nil {
			damage, ok := errors.AsType[*Damage](err)
			switch {
			case !ok:
				return noRecords, err
			case damage.HidesRecords():
				return initialRecords, nil
			}
			continue
		}

		switch r := step.Record.Record.(type) {
		case nil, *metadata.BeginTransactionRecord, *metadata.EndTransactionRecord, *metadata.AbortTransactionRecord:
		case *metadata.FeatureLevelRecord:
			if r.Name == release.MetadataVersionFeature {
				return initialRecords, nil
			}
			found = otherRecords
		default:
			return otherRecords, nil
		}
	}
	return found, nil
}
