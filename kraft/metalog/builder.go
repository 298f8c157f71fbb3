package metalog

import (
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// BatchBuilder builds the content of a segment or snapshot, encoded as a controller would write
// it. Timestamps are in Unix milliseconds. The zero value starts at offset 0.
type BatchBuilder struct {
	Data  []byte // the batches appended so far
	Next  int64  // offset of the next record
	Epoch int32  // leader epoch of the next batch

	records []record.Record // reused by Values
}

// Control appends a batch of control records.
func (b *BatchBuilder) Control(timestamp int64, bodies ...metadata.Control) {
	records := make([]record.Record, len(bodies))
	for i, body := range bodies {
		records[i].Key = record.ControlKey(body.ControlType())
		records[i].Value = body.Append(nil, metadata.ControlVersion)
	}
	b.appendBatch(timestamp, record.ControlAttributes, records)
}

// Values appends a batch of metadata records that were encoded by [metadata.AppendFramed].
func (b *BatchBuilder) Values(timestamp int64, values ...[]byte) {
	b.records = b.records[:0]
	for _, value := range values {
		b.records = append(b.records, record.Record{Value: value})
	}
	const noAttributes = 0
	b.appendBatch(timestamp, noAttributes, b.records)
}

// appendBatch numbers the records consecutively from b.Next and appends them as one batch.
func (b *BatchBuilder) appendBatch(timestamp int64, attributes int16, records []record.Record) {
	for i := range records {
		records[i].OffsetDelta = int64(i)
	}

	header := record.NewBatch(b.Next, b.Epoch, timestamp)
	header.Attributes = attributes
	b.Data = record.AppendBatch(b.Data, header, records)
	b.Next += int64(len(records))
}
