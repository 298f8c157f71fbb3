package dump

import (
	"fmt"
	"strconv"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// The lines are those of kafka-dump-log, so that whoever knows one knows the other.

// AppendTitle appends the line that begins the dump of a file of records; none for a name that says nothing.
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

// AppendIndexEntry appends the line of an entry of an offset index, or of a time index, without its line break.
func AppendIndexEntry(dst []byte, e metalog.IndexEntry, timed bool) []byte {
	if timed {
		return appendInt(append(appendInt(append(dst, "timestamp: "...), e.Timestamp), " offset: "...), e.Offset)
	}
	return appendInt(append(appendInt(append(dst, "offset: "...), e.Offset), " position: "...), e.Position)
}

// AppendBatchLine appends the line of a batch that is at position, in bytes, of its file, without its line break; valid says that its
// CRC fits.
func AppendBatchLine(dst []byte, b *record.Batch, position int64, valid bool) []byte {
	dst = appendInt(append(AppendBatchStart(dst, b), " position: "...), position)
	dst = appendInt(appendTimestampType(dst, b), b.MaxTimestamp)
	dst = appendInt(append(dst, " size: "...), int64(b.Size()))
	dst = appendInt(append(dst, " magic: "...), int64(b.Magic))
	dst = append(append(dst, " compresscodec: "...), b.Compression().String()...)
	dst = appendInt(append(dst, " crc: "...), int64(b.CRC))
	return strconv.AppendBool(append(dst, " isvalid: "...), valid)
}

// AppendBatchStart appends what the line of a batch says of its records.
func AppendBatchStart(dst []byte, b *record.Batch) []byte {
	dst = appendInt(append(dst, "baseOffset: "...), b.BaseOffset)
	dst = appendInt(append(dst, " lastOffset: "...), b.LastOffset())
	dst = appendInt(append(dst, " count: "...), int64(b.Count))
	dst = appendInt(append(dst, " baseSequence: "...), int64(b.BaseSequence))
	dst = appendInt(append(dst, " lastSequence: "...), int64(b.LastSequence()))
	dst = appendInt(append(dst, " producerId: "...), b.ProducerID)
	dst = appendInt(append(dst, " producerEpoch: "...), int64(b.ProducerEpoch))
	dst = appendInt(append(dst, " partitionLeaderEpoch: "...), int64(b.LeaderEpoch))
	dst = strconv.AppendBool(append(dst, " isTransactional: "...), b.Transactional())
	dst = strconv.AppendBool(append(dst, " isControl: "...), b.Control())
	if horizon, ok := b.DeleteHorizon(); ok {
		return append(appendInt(append(dst, " deleteHorizonMs: OptionalLong["...), horizon), ']')
	}
	return append(dst, " deleteHorizonMs: OptionalLong.empty"...)
}

// AppendRecordHead appends what the line of a record of the batch begins with, up to its payload or what a control record says.
func AppendRecordHead(dst []byte, b *record.Batch, rec *record.Record) []byte {
	dst = appendInt(append(dst, "| offset: "...), b.Offset(rec))
	dst = appendInt(appendTimestampType(dst, b), b.Timestamp(rec))
	dst = appendInt(append(dst, " keySize: "...), sizeOf(rec.Key))
	dst = appendInt(append(dst, " valueSize: "...), sizeOf(rec.Value))
	dst = appendInt(append(dst, " sequence: "...), int64(b.Sequence(rec)))
	dst = append(dst, " headerKeys: ["...)
	for i := range rec.Headers {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = metadata.AppendText(dst, rec.Headers[i].Key)
	}
	return append(dst, ']')
}

// sizeOf returns the size of a key or value, -1 when it is null.
func sizeOf(b []byte) int64 {
	if b == nil {
		return -1
	}
	return int64(len(b))
}

func appendTimestampType(dst []byte, b *record.Batch) []byte {
	if b.LogAppendTime() {
		return append(dst, " LogAppendTime: "...)
	}
	return append(dst, " CreateTime: "...)
}

// leaderChange is the control type whose name Kafka prints with a colon.
const leaderChange = 2

// AppendControl appends what the line of a control record says after its head.
func AppendControl(dst []byte, rec *record.Record) []byte {
	number := rec.ControlType()
	if number >= 0 && int(number) < len(marker) && len(rec.Value) >= 6 {
		dst = append(append(dst, " endTxnMarker: "...), marker[number]...)
		return appendInt(append(dst, " coordinatorEpoch: "...), coordinatorEpoch(rec.Value))
	}
	t, known := metadata.ControlTypeOf(number)
	body, err := metadata.DecodeControl(number, rec.Value)
	if !known || err != nil {
		name := "UNKNOWN"
		if known {
			name = t.DumpName
		}
		return fmt.Appendf(dst, " controlType: %s(%d)", name, number)
	}
	dst = append(append(dst, ' '), t.Label...)
	if number == leaderChange {
		dst = append(dst, ':')
	}
	return body.AppendJSON(append(dst, ' '), metadata.ControlVersion)
}
