package datadir

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
)

// ProducerStateEntry holds the state of one producer. The order and the types of its fields
// match the file format.
type ProducerStateEntry struct {
	ProducerID            int64
	ProducerEpoch         int16
	LastSequence          int32 // sequence number of the last record that the producer wrote
	LastOffset            int64 // offset of that record
	OffsetDelta           int32 // LastOffset minus the base offset of that record's batch
	Timestamp             int64 // time of the last write in Unix milliseconds
	CoordinatorEpoch      int32 // epoch of the coordinator that wrote the last transaction marker, or -1
	CurrentTxnFirstOffset int64 // first offset of the open transaction, or -1 if there is none
}

// ParseProducerState parses an OFFSET.snapshot file, which holds the state of idempotent
// producers (org.apache.kafka.storage.internals.log.ProducerStateManager). In a metadata
// log, the file has no entries. The format is:
//
//	version (int16), CRC32C of the rest (uint32), entry count (int32), entries
func ParseProducerState(data []byte) ([]ProducerStateEntry, error) {
	const (
		crcPos     = 2
		countPos   = 6
		entriesPos = 10
	)
	if len(data) < entriesPos {
		return nil, fmt.Errorf("the file is too short for a producer snapshot (%d bytes)", len(data))
	}
	if version := int16(binary.BigEndian.Uint16(data)); version != 1 {
		return nil, fmt.Errorf("unsupported version %d (expected 1)", version)
	}

	stored := binary.BigEndian.Uint32(data[crcPos:])
	computed := crc32.Checksum(data[countPos:], crc32.MakeTable(crc32.Castagnoli))
	if stored != computed {
		return nil, fmt.Errorf("CRC mismatch (stored %08x, computed %08x)", stored, computed)
	}

	count := int32(binary.BigEndian.Uint32(data[countPos:]))
	body := data[entriesPos:]
	entrySize := int64(binary.Size(ProducerStateEntry{}))
	if int64(count)*entrySize != int64(len(body)) {
		return nil, fmt.Errorf("the entry count %d does not match the file size (%d bytes)", count, len(body))
	}
	entries := make([]ProducerStateEntry, count)
	_, err := binary.Decode(body, binary.BigEndian, entries)
	return entries, err
}
