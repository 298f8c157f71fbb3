package dump

import (
	"fmt"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// This file implements the text format, which matches kafka-dump-log byte for byte.
// Unless stated otherwise, the functions do not append a line break.

// AppendTitle appends the line that introduces a segment or snapshot, with its line break.
// It appends nothing for other kinds of files.
func AppendTitle(dst []byte, n metalog.Name) []byte {
	switch n.Kind {
	case metalog.Segment:
		return fmt.Appendf(dst, "Log starting offset: %d\n", n.Offset)
	case metalog.Snapshot:
		return fmt.Appendf(dst, "Snapshot end offset: %d, epoch: %d\n", n.Offset, n.Epoch)
	case metalog.Bootstrap:
		return append(dst, "KRaft bootstrap snapshot\n"...)
	}
	return dst
}

// AppendIndexEntry appends an entry of an offset index or time index.
func AppendIndexEntry(dst []byte, e metalog.IndexEntry, isTimeIndex bool) []byte {
	if isTimeIndex {
		dst = appendIntField(dst, "timestamp: ", e.Timestamp)
		return appendIntField(dst, " offset: ", e.Offset)
	}
	dst = appendIntField(dst, "offset: ", e.Offset)
	return appendIntField(dst, " position: ", e.Position)
}

// AppendBatchLine appends the header of a batch that starts at the given byte position in
// its file. isValid tells whether the batch's CRC matches.
func AppendBatchLine(dst []byte, b *record.Batch, position int64, isValid bool) []byte {
	dst = AppendBatchStart(dst, b)
	dst = appendIntField(dst, " position: ", position)
	dst = appendTimestamp(dst, b, b.MaxTimestamp)
	dst = appendIntField(dst, " size: ", int64(b.Size()))
	dst = appendIntField(dst, " magic: ", int64(b.Magic))
	dst = appendRawField(dst, " compresscodec: ", b.Compression().String())
	dst = appendIntField(dst, " crc: ", int64(b.CRC))
	return appendBoolField(dst, " isvalid: ", isValid)
}

// AppendBatchStart appends the first part of [AppendBatchLine], up to the position.
func AppendBatchStart(dst []byte, b *record.Batch) []byte {
	dst = appendIntField(dst, "baseOffset: ", b.BaseOffset)
	dst = appendIntField(dst, " lastOffset: ", b.LastOffset())
	dst = appendIntField(dst, " count: ", int64(b.Count))
	dst = appendIntField(dst, " baseSequence: ", int64(b.BaseSequence))
	dst = appendIntField(dst, " lastSequence: ", int64(b.LastSequence()))
	dst = appendIntField(dst, " producerId: ", b.ProducerID)
	dst = appendIntField(dst, " producerEpoch: ", int64(b.ProducerEpoch))
	dst = appendIntField(dst, " partitionLeaderEpoch: ", int64(b.LeaderEpoch))
	dst = appendBoolField(dst, " isTransactional: ", b.Transactional())
	dst = appendBoolField(dst, " isControl: ", b.Control())
	if horizon, ok := b.DeleteHorizon(); ok {
		dst = appendIntField(dst, " deleteHorizonMs: OptionalLong[", horizon)
		return append(dst, ']')
	}
	return append(dst, " deleteHorizonMs: OptionalLong.empty"...)
}

// AppendRecordHead appends the start of a record's line, up to the payload.
func AppendRecordHead(dst []byte, b *record.Batch, rec *record.Record) []byte {
	dst = appendIntField(dst, "| offset: ", b.Offset(rec))
	dst = appendTimestamp(dst, b, b.Timestamp(rec))
	dst = appendIntField(dst, " keySize: ", nullableSize(rec.Key))
	dst = appendIntField(dst, " valueSize: ", nullableSize(rec.Value))
	dst = appendIntField(dst, " sequence: ", int64(b.Sequence(rec)))

	dst = append(dst, " headerKeys: ["...)
	for i := range rec.Headers {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = metadata.AppendText(dst, rec.Headers[i].Key)
	}
	return append(dst, ']')
}

// nullableSize returns the size of a key or value, or -1 if it is null.
func nullableSize(b []byte) int64 {
	if b == nil {
		return -1
	}
	return int64(len(b))
}

// appendTimestamp appends ms, labeled with the timestamp type of b.
func appendTimestamp(dst []byte, b *record.Batch, ms int64) []byte {
	if b.LogAppendTime() {
		return appendIntField(dst, " LogAppendTime: ", ms)
	}
	return appendIntField(dst, " CreateTime: ", ms)
}

// leaderChangeType is the only control record type whose name Kafka prints with a colon.
const leaderChangeType = 2

// AppendControl appends the contents of a control record, which follow [AppendRecordHead].
func AppendControl(dst []byte, rec *record.Record) []byte {
	typeNumber := rec.ControlType()
	if isMarker(typeNumber) && len(rec.Value) >= markerSize {
		dst = appendRawField(dst, " endTxnMarker: ", markerNames[typeNumber])
		return appendIntField(dst, " coordinatorEpoch: ", coordinatorEpoch(rec.Value))
	}

	controlType, isKnown := metadata.ControlTypeOf(typeNumber)
	body, err := metadata.DecodeControl(typeNumber, rec.Value)
	if !isKnown || err != nil {
		// Without decodable contents, print only the type.
		name := "UNKNOWN"
		if isKnown {
			name = controlType.DumpName
		}
		return fmt.Appendf(dst, " controlType: %s(%d)", name, typeNumber)
	}

	dst = append(dst, ' ')
	dst = append(dst, controlType.Label...)
	if typeNumber == leaderChangeType {
		dst = append(dst, ':')
	}
	dst = append(dst, ' ')
	return body.AppendJSON(dst, metadata.ControlVersion)
}

// appendText appends the complete line of the record.
func (r *recordView) appendText(dst []byte, o *Options) []byte {
	dst = AppendRecordHead(dst, &r.batch.Batch, r.rec)
	switch {
	case o.NoData:
		return dst
	case r.typ.Control:
		return AppendControl(dst, r.rec)
	case r.stateDecoder != nil:
		return r.appendStateText(dst)
	}

	dst = append(dst, " payload: "...)
	if r.err != nil {
		dst = appendIntField(dst, "Error at ", r.batch.Offset(r.rec))
		return appendRawField(dst, ", skipping. ", r.err.Error())
	}
	return r.appendPayload(dst, o.ShowSecrets)
}

// appendPayload appends a readable metadata record as kafka-dump-log prints its payload.
func (r *recordView) appendPayload(dst []byte, showSecrets bool) []byte {
	dst = appendRawField(dst, `{"type":"`, r.typeName())
	dst = appendIntField(dst, `","version":`, int64(r.value.Version))
	dst = append(dst, `,"data":`...)
	dst = r.appendData(dst, showSecrets)
	return append(dst, '}')
}

// appendStateText appends the key and payload of a record in a coordinator's topic.
func (r *recordView) appendStateText(dst []byte) []byte {
	if r.err != nil {
		dst = appendIntField(dst, " key: Error at offset ", r.batch.Offset(r.rec))
		return appendRawField(dst, ", skipping. ", r.err.Error())
	}

	if r.state.Key != nil {
		dst = appendIntField(dst, ` key: {"type":"`, int64(r.typ.Number))
		dst = append(dst, `","data":`...)
		dst = append(dst, r.state.Key...)
		dst = append(dst, '}')
	}

	if r.state.Value == nil {
		return append(dst, " payload: <DELETE>"...)
	}
	dst = appendIntField(dst, ` payload: {"version":"`, int64(r.value.Version))
	dst = append(dst, `","data":`...)
	dst = append(dst, r.state.Value...)
	return append(dst, '}')
}
