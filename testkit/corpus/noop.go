package corpus

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"regexp"
)

// DisguiseNoOps returns a copy of an undamaged segment in which a reader finds no run of no-op batches,
// so that it examines each batch separately. The copy has the same records at the same positions. Only
// the CRCs and the unused attributes of the records differ.
func DisguiseNoOps(segment []byte) []byte {
	const (
		noOpBatchSize       = 72
		recordAttributesPos = firstRecord + 1 // after the length of the record
	)
	segment = bytes.Clone(segment)
	for _, span := range findBatches(segment) {
		if batch := segment[span.start:span.end]; len(batch) == noOpBatchSize {
			batch[recordAttributesPos] = 1
			crc := crc32.Checksum(batch[attributesField:], crc32.MakeTable(crc32.Castagnoli))
			binary.BigEndian.PutUint32(batch[crcField:], crc)
		}
	}
	return segment
}

var crcValues = regexp.MustCompile(`stored [0-9a-f]{8}, computed [0-9a-f]{8}`)

// MaskCRCs removes from a report the values of the CRCs, which [DisguiseNoOps] changes.
func MaskCRCs(report string) string { return crcValues.ReplaceAllString(report, "masked") }
