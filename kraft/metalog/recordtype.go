package metalog

import (
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// unknownTypeNumber is the number of a [RecordType] that cannot be determined.
const unknownTypeNumber = -1

// RecordType identifies the type of a metadata record or control record.
type RecordType struct {
	Control bool
	Number  int16 // control type or API key, or -1 if it cannot be determined
}

// TypeOf returns the type of a record of the batch without decoding the record.
func (b *Batch) TypeOf(rec *record.Record) RecordType {
	if b.Control() {
		return RecordType{Control: true, Number: rec.ControlType()}
	}

	// A value starts with three varints: frame version, API key and record version. So far,
	// all frame versions and API keys fit in one byte.
	const (
		minValueSize    = 3
		continuationBit = 0x80 // set in a varint byte that is not the last
	)
	if len(rec.Value) < minValueSize {
		return RecordType{Number: unknownTypeNumber}
	}
	frameVersion := rec.Value[0]
	apiKey := rec.Value[1]
	if (frameVersion|apiKey)&continuationBit != 0 {
		return RecordType{Number: unknownTypeNumber}
	}
	return RecordType{Number: int16(apiKey)}
}

// String returns the name that kafka-dump-log prints for the type.
func (t RecordType) String() string {
	if !t.Control {
		return metadata.DumpName(t.Number)
	}
	if controlType, ok := metadata.ControlTypeOf(t.Number); ok {
		return controlType.DumpName
	}
	return "UNKNOWN_CONTROL"
}
