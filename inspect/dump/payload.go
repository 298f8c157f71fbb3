package dump

import (
	"fmt"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// A PayloadPrinter formats single metadata records as kafka-dump-log does, including their secrets. It is
// not safe for concurrent use.
type PayloadPrinter struct{ view recordView }

// NewPayloadPrinter returns a printer that accepts any version of a known type of record.
func NewPayloadPrinter() *PayloadPrinter {
	return &PayloadPrinter{view: recordView{
		batch:          new(metalog.Batch), // only tells that the records are not control records
		decoder:        metadata.Decoder{AnyVersion: true},
		partitionCache: new(metadata.PartitionCache[[]byte]),
		cachesJSON:     true,
	}}
}

// An UnknownTypeError reports a metadata record whose type is unknown.
type UnknownTypeError struct{ APIKey int16 }

func (e *UnknownTypeError) Error() string {
	return fmt.Sprintf("unknown metadata record type %d", e.APIKey)
}

// Append appends the payload of rec. If the record is unreadable, it returns dst unchanged, and an
// [*UnknownTypeError] or the error of the decoder.
func (p *PayloadPrinter) Append(dst []byte, rec *record.Record) ([]byte, error) {
	r := &p.view
	r.rec = rec
	r.identify()
	if !r.loadCachedFields() {
		r.decode()
	}

	if unknown, isUnknown := r.value.Record.(*metadata.Unknown); isUnknown {
		return dst, &UnknownTypeError{APIKey: unknown.APIKey()}
	}
	if r.err != nil {
		return dst, r.err
	}
	const showSecrets = true
	return r.appendPayload(dst, showSecrets), nil
}
