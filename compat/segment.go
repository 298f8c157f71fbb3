package compat

import (
	"fmt"
	"hash/crc32"
	"path/filepath"

	"github.com/kraftctl/kraftctl/inspect/dump"
	"github.com/kraftctl/kraftctl/kraft/coordinator"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// This file prints the batches of a log segment or snapshot for kafka-dump-log. The file
// is split into chunks, which are formatted in parallel and written in order.

// Sizes, in bytes.
const (
	chunkSize        = 256 << 10 // the part of a segment that a printer formats at a time
	minMessageLength = 14        // Kafka's LegacyRecord.RECORD_OVERHEAD_V0
	maxBatchSize     = 256 << 20 // the largest batch that is read
	maxRegionSize    = 1 << 20   // the read limit for a region that is not a complete batch
)

// printSegment prints a log segment or a snapshot.
func (d *DumpLog) printSegment(file *metalog.File) error {
	size, err := file.Size()
	if err != nil {
		return err
	}

	printers := make([]*printer, max(1, d.Workers))
	for i := range printers {
		printers[i] = &printer{DumpLog: d, file: file, metadata: metadata.Decoder{AnyVersion: true}}
		if topic := coordinator.TopicOf(d.Topic); topic != nil {
			printers[i].coordinator = coordinator.NewDecoder(topic)
		}
	}

	// When it iterates over records, Kafka expects every segment to start at offset 0.
	startsAfterZero := size > 0 && file.Name.Kind == metalog.Segment && file.Name.Offset > 0
	if startsAfterZero && d.printsRecords() {
		absPath := file.Path
		if !filepath.IsAbs(absPath) {
			absPath = d.Dir + "/" + absPath
		}
		fmt.Fprintf(&d.gaps, "Non-consecutive offsets in %s\n  -1 is followed by %d\n", absPath, file.Name.Offset)
	}

	chunks := file.ChunksBetween(0, min(size, int64(d.MaxBytes)), chunkSize)
	return metalog.Work(printers, chunks.Next)
}

func (d *DumpLog) printsRecords() bool {
	return d.Deep || d.PrintData
}

// printer is a worker for [metalog.Work]. Each printer runs on its own goroutine and reuses
// its buffers.
type printer struct {
	*DumpLog
	file        *metalog.File
	metadata    metadata.Decoder
	coordinator *coordinator.Decoder // nil unless Topic belongs to a coordinator
	records     record.Iterator

	text     []byte  // the output for the current chunk
	problems []error // the corruption in the current chunk
	err      error   // an error that ends the run
}

// Work formats a chunk in memory.
func (p *printer) Work(chunk *metalog.Chunk) error {
	p.text = p.text[:0]
	p.problems = p.problems[:0]
	return chunk.Entries(func(entry *metalog.Entry) bool {
		p.printEntry(entry)
		return p.err == nil
	})
}

// Deliver writes the result of Work and reports whether to continue.
func (p *printer) Deliver() (bool, error) {
	for _, problem := range p.problems {
		p.reportDamage(problem)
	}
	if _, err := p.out.Write(p.text); err != nil {
		return false, err
	}
	return p.err == nil, p.err
}

// printEntry prints a batch, a damaged region, or both.
func (p *printer) printEntry(entry *metalog.Entry) {
	hasBatch := entry.Batch.Data != nil
	hasValidCRC := true
	if damage := entry.Damage; damage != nil {
		switch damage.Kind {
		case metalog.Gap, metalog.Overlap, metalog.EpochBack:
			// The batch is out of sequence, but its bytes are intact.
		case metalog.Truncated:
			// A batch that is cut off by --max-bytes is not reported.
			if size, _ := p.file.Size(); size <= int64(p.MaxBytes) {
				p.text = fmt.Appendf(p.text, "Found %d invalid bytes at the end of %s\n",
					damage.Length, filepath.Base(p.file.Path))
			}
		case metalog.BadCRC:
			hasValidCRC = false
			if !hasBatch {
				p.printRegion(damage)
			}
		default:
			p.printRegion(damage)
		}
	}

	if hasBatch {
		p.printBatch(&entry.Batch.Batch, entry.Batch.Data, entry.Batch.Position, hasValidCRC)
	}
}

// printRegion prints the readable part of a region that metalog does not accept as a batch.
// It may be a batch that is too large for a metadata log, a batch with a wrong length, or a
// message from before Kafka 0.11. Anything but a valid batch is reported as damage.
func (p *printer) printRegion(damage *metalog.Damage) {
	header := make([]byte, record.HeaderSize)
	n, _ := p.file.ReadAt(header, damage.Position) // A short read is handled as damage.
	batch, err := record.ParseHeader(header)
	if err != nil || n < len(header) || batch.Length < minMessageLength {
		p.problems = append(p.problems, damage)
		return
	}

	size := min(damage.Length, maxRegionSize)
	if batchSize := int64(batch.Size()); batchSize <= min(damage.Length, maxBatchSize) {
		size = batchSize
	}
	data := make([]byte, max(size, record.HeaderSize))
	n, _ = p.file.ReadAt(data, damage.Position)
	data = data[:n]

	isValid := batch.Magic == record.Magic && batch.Size() == n && record.CheckCRC(data) == nil
	if !isValid {
		p.problems = append(p.problems, damage)
	}
	switch batch.Magic {
	case 0, 1:
		p.text = append(appendLegacyMessage(p.text, &batch, data, damage.Position), '\n')
	case record.Magic:
		p.printBatch(&batch, data, damage.Position, isValid)
	}
}

// The layout of a message with magic 0 or 1.
const (
	legacyMagicPos      = 16 // the CRC covers everything from here on
	legacyAttributesPos = 17
	legacyTimestampPos  = 18 // only with magic 1

	legacyCodecMask         = 0x07
	legacyLogAppendTimeFlag = 0x08
)

// appendLegacyMessage appends the line for the message with magic 0 or 1 at the start of
// data. header is the same data parsed as a batch header.
func appendLegacyMessage(dst []byte, header *record.Batch, data []byte, position int64) []byte {
	attributes := data[legacyAttributesPos]
	timestampLabel := " NoTimestampType: "
	timestamp := int64(record.None)
	if header.Magic == 1 {
		timestamp = int64At(data, legacyTimestampPos)
		timestampLabel = " CreateTime: "
		if attributes&legacyLogAppendTimeFlag != 0 {
			timestampLabel = " LogAppendTime: "
		}
	}

	// A message stores its CRC where a batch stores the leader epoch.
	crc := uint32(header.LeaderEpoch)
	size := header.Size()
	isValid := size <= len(data) && crc32.ChecksumIEEE(data[legacyMagicPos:size]) == crc
	codec := record.Compression(attributes & legacyCodecMask)
	return fmt.Appendf(dst, "offset: %d position: %d%s%d size: %d magic: %d compresscodec: %s crc: %d isvalid: %t",
		header.BaseOffset, position, timestampLabel, timestamp, size, header.Magic, codec, crc, isValid)
}

// printBatch prints the header of a batch and, if requested, its records.
func (p *printer) printBatch(batch *record.Batch, data []byte, position int64, isValid bool) {
	// Kafka fails in the middle of the line when the codec is unknown.
	if codec := batch.Compression(); !codec.Known() {
		p.text = append(dump.AppendBatchStart(p.text, batch), '\n')
		p.problems = append(p.problems,
			fmt.Errorf("%s@%d: compression codec %d does not exist", p.file.Path, position, codec))
		return
	}

	p.text = append(dump.AppendBatchLine(p.text, batch, position, isValid), '\n')
	if !p.printsRecords() {
		return
	}

	p.records.Start(batch, data)
	for p.records.Next() {
		p.printRecord(batch, p.records.Record())
		if p.err != nil {
			return
		}
	}
	if err := p.records.Err(); err != nil {
		p.problems = append(p.problems, fmt.Errorf("%s@%d: within the batch, %w", p.file.Path, position, err))
	}
}
