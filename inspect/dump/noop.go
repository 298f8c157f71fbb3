package dump

// This file decides which no-op records a dump prints. An idle controller writes two every second,
// so they are nearly all of a log that is weeks old.

import (
	"bytes"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

var (
	noOpType  = metalog.RecordType{Number: (*metadata.NoOpRecord)(nil).APIKey()}
	noOpValue = metadata.AppendFramed(nil, &metadata.NoOpRecord{}, 0)
)

// PrintsNoOps reports whether a dump prints no-op records. It does if [Filter.Types] has their type.
// Otherwise only the format of kafka-dump-log prints them, as that tool does, and only if it
// prints every record of a range.
func (o *Options) PrintsNoOps() bool {
	filter := &o.Filter
	if filter.Types != nil {
		return filter.Types.hasRecord(noOpType)
	}

	isKafkaFormat := !o.JSON && !o.Compact
	isFiltered := filter.needsContent() || filter.Epoch != nil || o.Tail > 0
	return isKafkaFormat && !isFiltered
}

// omitsNoOps reports whether the no-op records in e are omitted. A corrupt batch is printed in full,
// because its records may have been of any type.
func (d *dumper) omitsNoOps(e *metalog.Entry) bool {
	hasIntactMetadata := d.topic == nil && e.Damage == nil && !e.Batch.Control()
	return hasIntactMetadata && !d.opts.PrintsNoOps()
}

// isNoOp reports whether rec, a record of a metadata batch, is a no-op record. It compares all bytes,
// so that a malformed record is still decoded and reported.
func isNoOp(rec *record.Record) bool { return bytes.Equal(rec.Value, noOpValue) }

// hasOnlyNoOps reports whether b has records, and all of them are no-op records.
func (p *printer) hasOnlyNoOps(b *metalog.Batch) bool {
	hasRecords := false
	p.records.Start(&b.Batch, b.Data)
	for p.records.Next() {
		if !isNoOp(p.records.Record()) {
			return false
		}
		hasRecords = true
	}
	return hasRecords && p.records.Err() == nil
}
