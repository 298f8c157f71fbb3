package corpus

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"strings"
	"testing/fstest"
)

// Corruption is one way to corrupt the log directory in
// inspect/verify/testdata/startup-damage.tar.gz, together with what a Kafka 4.3.1
// controller did when it was started on the result. TestStartUpOnDamage in the
// conformance suite repeats these experiments.
//
// The intact directory has 13 segments from offset 0, 8 snapshots up to offset 11636, and
// records up to offset 11835, all in epoch 1.
type Corruption struct {
	Name string
	// Starts reports whether the controller started.
	Starts bool
	// EndOffset is the offset at which the controller began epoch 2, or 0 if it did not start.
	EndOffset int64
	// Topics is the number of topics after startup, or 0 if the controller did not start.
	Topics int

	corrupt func(logDir)
}

// Apply returns a corrupted copy of the intact directory, which it does not modify.
func (c Corruption) Apply(intact fstest.MapFS) fstest.MapFS {
	files := maps.Clone(intact)
	c.corrupt(logDir{files: files, path: partitionDir})
	return files
}

// Positions of the fields in a record batch, in bytes from its start.
const (
	baseOffsetField  = 0
	lengthField      = 8
	leaderEpochField = 12 // the first field that the length includes
	magicField       = 16
	crcField         = 17
	attributesField  = 21 // the first field that the CRC covers
	firstRecord      = 61 // also the size of the batch header
)

// Positions of the fields in the value of a metadata record.
const (
	frameVersionField = 0
	recordTypeField   = 1
)

const partitionDir = "node/__cluster_metadata-0/"

func segmentName(baseOffset int) string {
	return fmt.Sprintf("%020d.log", baseOffset)
}

// snapshotName returns the name of a snapshot in epoch 1.
func snapshotName(endOffset int) string {
	return fmt.Sprintf("%020d-0000000001.checkpoint", endOffset)
}

// logDir edits the files of a metadata log. Its methods take base names.
type logDir struct {
	files fstest.MapFS
	path  string // of the directory, with a trailing slash
}

// read returns a copy of a file's contents.
func (d logDir) read(name string) []byte {
	return bytes.Clone(d.files[d.path+name].Data)
}

func (d logDir) write(name string, data []byte) {
	d.files[d.path+name] = &fstest.MapFile{Data: data, Mode: 0o644}
}

// truncateBy removes the last n bytes of a file.
func (d logDir) truncateBy(name string, n int) {
	data := d.read(name)
	d.write(name, data[:len(data)-n])
}

func (d logDir) appendZeros(name string, n int) {
	d.write(name, append(d.read(name), make([]byte, n)...))
}

func (d logDir) remove(name string) {
	delete(d.files, d.path+name)
}

func (d logDir) removeMatching(matches func(name string) bool) {
	maps.DeleteFunc(d.files, func(path string, _ *fstest.MapFile) bool {
		name, ok := strings.CutPrefix(path, d.path)
		return ok && matches(name)
	})
}

// removeSegment removes a segment and the other files that have its base offset.
func (d logDir) removeSegment(baseOffset int) {
	prefix := fmt.Sprintf("%020d.", baseOffset)
	d.removeMatching(func(name string) bool { return strings.HasPrefix(name, prefix) })
}

// removeSegments removes every file that is named after a base offset, such as
// 00000000000000003757.index.
func (d logDir) removeSegments() {
	const offsetDigits = 20
	d.removeMatching(func(name string) bool { return strings.IndexByte(name, '.') == offsetDigits })
}

func (d logDir) removeSnapshots() {
	d.removeMatching(func(name string) bool { return strings.HasSuffix(name, ".checkpoint") })
}

// editBatchAt edits a batch at a relative position in a file: fraction 0 selects the first
// batch and 0.5 the middle one. If that batch is too small to hold a record other than a
// NoOpRecord, it edits the next batch that is large enough.
func (d logDir) editBatchAt(name string, fraction float64, edit batchEdit) {
	const minBatchSize = 100

	data := d.read(name)
	batches := findBatches(data)
	i := int(float64(len(batches)) * fraction)
	for batches[i].end-batches[i].start < minBatchSize {
		i++
	}
	d.write(name, edit(data, batches[i]))
}

// editBatchFromEnd edits the batch that has n batches after it, so 0 selects the last.
func (d logDir) editBatchFromEnd(name string, n int, edit batchEdit) {
	data := d.read(name)
	batches := findBatches(data)
	d.write(name, edit(data, batches[len(batches)-1-n]))
}

// span is the byte range of a batch in a file. end is exclusive.
type span struct {
	start, end int
}

// findBatches returns the position of each batch in data.
func findBatches(data []byte) []span {
	var batches []span
	for start := 0; start+firstRecord <= len(data); {
		length := int(binary.BigEndian.Uint32(data[start+lengthField:]))
		end := start + leaderEpochField + length
		batches = append(batches, span{start: start, end: end})
		start = end
	}
	return batches
}

// A batchEdit changes one batch in the contents of a file, and returns the new contents.
type batchEdit func(data []byte, batch span) []byte

// setBytes overwrites bytes at a position in the batch. It does not update the CRC.
func setBytes(position int, value ...byte) batchEdit {
	return func(data []byte, batch span) []byte {
		copy(data[batch.start+position:], value)
		return data
	}
}

// flipBits inverts the bits in mask at a position in the batch. It does not update the CRC.
func flipBits(position int, mask byte) batchEdit {
	return func(data []byte, batch span) []byte {
		data[batch.start+position] ^= mask
		return data
	}
}

func deleteBatch(data []byte, batch span) []byte {
	return slices.Delete(data, batch.start, batch.end)
}

func duplicateBatch(data []byte, batch span) []byte {
	return slices.Insert(data, batch.start, bytes.Clone(data[batch.start:batch.end])...)
}

// coverNextTwoBatches increases the batch's length so that it includes the next two batches.
func coverNextTwoBatches(data []byte, batch span) []byte {
	const batchCount = 3 // this batch and the next two
	batches := findBatches(data[batch.start:])
	length := batches[batchCount-1].end - leaderEpochField
	binary.BigEndian.PutUint32(data[batch.start+lengthField:], uint32(length))
	return data
}

// setValueByte overwrites a byte in the value of the batch's first record, and updates the
// CRC so that only decoding the record reveals the change.
func setValueByte(position int, value byte) batchEdit {
	return func(data []byte, batch span) []byte {
		recordValue := skipToValue(data[batch.start+firstRecord:])
		recordValue[position] = value

		crc := crc32.Checksum(data[batch.start+attributesField:batch.end], crc32.MakeTable(crc32.Castagnoli))
		binary.BigEndian.PutUint32(data[batch.start+crcField:], crc)
		return data
	}
}

// skipToValue returns the part of an encoded record that starts at its value. The record
// must not have a key.
func skipToValue(record []byte) []byte {
	record = skipVarint(record) // record length
	record = record[1:]         // attributes
	record = skipVarint(record) // timestamp delta
	record = skipVarint(record) // offset delta
	record = skipVarint(record) // key length
	return skipVarint(record)   // value length
}

func skipVarint(data []byte) []byte {
	_, n := binary.Varint(data)
	return data[n:]
}
