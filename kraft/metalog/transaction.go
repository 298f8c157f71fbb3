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
}

// Transactions applies metadata transactions (KIP-868) to a stream of records. Records
// after a BeginTransaction take effect at the EndTransaction, and an AbortTransaction
// discards them. The zero value is ready to use.
type Transactions struct {
	open        bool     // a transaction has begun and not yet ended
	beginOffset int64    // offset of the open transaction's BeginTransaction record
	buffered    []Record // copies of the records of the open transaction
	step        Step     // reused for every step
}

// Take consumes the next record in log order and calls apply for each record that takes
// effect as a result. It stops and returns false if apply returns false.
func (t *Transactions) Take(r *Record, apply func(*Step) bool) bool {
	step := &t.step
	*step = Step{Record: r, Committed: r.Offset}

	switch r.Record.(type) {
	case *metadata.BeginTransactionRecord:
		if t.open {
			step.Misplaced = fmt.Errorf(
				"unexpected BeginTransaction inside the transaction that began at offset %d", t.beginOffset)
			break
		}
		t.open = true
		t.beginOffset = r.Offset

	case *metadata.EndTransactionRecord:
		if !t.open {
			step.Misplaced = errors.New("EndTransaction without a preceding BeginTransaction")
			break
		}
		if !t.commit(r.Offset, apply) {
			return false
		}
		*step = Step{Record: r, Committed: r.Offset} // commit has overwritten the step.

	case *metadata.AbortTransactionRecord:
		if !t.open {
			step.Misplaced = errors.New("AbortTransaction without a preceding BeginTransaction")
			break
		}
		step.Dropped = len(t.buffered)
		t.open = false
		t.buffered = nil

	default:
		// Control records and skipped records are not part of a transaction.
		isMetadata := r.Record != nil || r.Encoded
		if t.open && isMetadata {
			t.buffered = append(t.buffered, r.detach())
			return true
		}
	}
	return apply(step)
}

// commit closes the transaction that ends at endOffset and applies its records.
func (t *Transactions) commit(endOffset int64, apply func(*Step) bool) bool {
	records := t.buffered
	t.open = false
	t.buffered = nil

	for i := range records {
		t.step = Step{Record: &records[i], Committed: endOffset}
		if !apply(&t.step) {
			return false
		}
	}
	return true
}

// detach returns a decoded copy of a metadata record that does not alias the reader's memory.
func (r *Record) detach() Record {
	// Decoding a private copy of the encoded value produces a deep copy of the record.
	var value []byte
	if r.Encoded {
		value = slices.Clone(r.Value)
	} else {
		value = metadata.AppendFramed(nil, r.Record, r.Version)
	}

	detached := *r
	detached.Value = nil
	detached.Encoded = false
	detached.Record, detached.Version, _ = metadata.Decode(value) //nolint:errcheck // the value is known to be valid
	return detached
}
