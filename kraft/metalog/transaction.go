package metalog

import (
	"errors"
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// Step is a record at the point where it takes effect. Its slices and strings alias memory
// that the next step overwrites.
type Step struct {
	*Record
	Committed int64 // the record's own offset, or the offset that ends its transaction
	Dropped   int   // for an AbortTransaction record, the number of discarded records
	Misplaced error // set for a transaction marker that is invalid at this point

	// IsBeginMissing is true for an AbortTransaction record if the transaction began before the first
	// record that was read. Dropped then lacks the earlier records.
	IsBeginMissing bool
}

// Transactions applies metadata transactions (KIP-868) to a stream of records. Records
// after a BeginTransaction take effect at the EndTransaction, and an AbortTransaction
// discards them. The zero value is ready to use.
type Transactions struct {
	open        bool     // a transaction has begun and not yet ended
	beginOffset int64    // offset of the open transaction's BeginTransaction record
	buffered    []Record // copies of the records of the open transaction
	step        Step     // reused for every step

	isBeginMissing bool // see [Span.InTransaction]
}

// Take consumes the next record in log order and calls apply for each record that takes
// effect as a result. It stops and returns false if apply returns false.
func (t *Transactions) Take(r *Record, apply func(*Step) bool) bool {
	t.step = Step{Record: r, Committed: r.Offset}

	switch r.Record.(type) {
	case *metadata.BeginTransactionRecord:
		t.step.Misplaced = t.begin(r.Offset)

	case *metadata.EndTransactionRecord:
		if t.open {
			return t.commit(r, apply)
		}
		t.step.Misplaced = errors.New("EndTransaction without a preceding BeginTransaction")

	case *metadata.AbortTransactionRecord:
		t.step.IsBeginMissing = t.open && t.isBeginMissing
		t.step.Dropped, t.step.Misplaced = t.abort()

	default:
		// Control records and skipped records are not part of a transaction. An unknown record may be
		// the one that ends the transaction, so it must not be held back until that end.
		if t.open && r.Record != nil && !r.IsUnknown() {
			t.buffered = append(t.buffered, r.detach())
			return true
		}
	}
	return apply(&t.step)
}

// begin opens a transaction at offset. It returns an error if one is already open.
func (t *Transactions) begin(offset int64) error {
	if t.open {
		return fmt.Errorf("unexpected BeginTransaction inside the transaction that began at offset %d", t.beginOffset)
	}
	t.open = true
	t.beginOffset = offset
	t.isBeginMissing = false
	return nil
}

// abort closes the open transaction and returns the number of records that it discards. It
// returns an error if no transaction is open.
func (t *Transactions) abort() (dropped int, err error) {
	if !t.open {
		return 0, errors.New("AbortTransaction without a preceding BeginTransaction")
	}
	for i := range t.buffered {
		dropped += 1 + int(t.buffered[i].SkippedNoOps)
	}
	t.open = false
	t.buffered = nil
	return dropped, nil
}

// commit closes the open transaction. It applies the buffered records and then end, the
// EndTransaction record. It stops and returns false if apply returns false.
func (t *Transactions) commit(end *Record, apply func(*Step) bool) bool {
	records := t.buffered
	t.open = false
	t.buffered = nil

	for i := range records {
		t.step = Step{Record: &records[i], Committed: end.Offset}
		if !apply(&t.step) {
			return false
		}
	}

	t.step = Step{Record: end, Committed: end.Offset}
	return apply(&t.step)
}

// detach returns a decoded copy of a metadata record that does not alias the reader's memory.
func (r *Record) detach() Record {
	// Decoding a private copy of the encoded value produces a deep copy of the record.
	value := metadata.AppendFramed(nil, r.Record, r.Version)

	detached := *r
	detached.UnknownTags = slices.Clone(r.UnknownTags)
	detached.Record, detached.Version, _ = metadata.Decode(value) //nolint:errcheck // the value is known to be valid
	return detached
}
