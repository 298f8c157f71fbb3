package compat

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/kraftctl/kraftctl/inspect/dump"
	"github.com/kraftctl/kraftctl/kraft/coordinator"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// This file prints the batches of a log segment or snapshot for kafka-dump-log. The file
// is split into chunks, which are formatted in parallel and written in order.
// A region is a range of bytes that package metalog reports as damage.

// Sizes, in bytes.
const (
	chunkSize        = 256 << 10 // the part of a segment that a printer formats at a time
	minMessageLength = 14        // Kafka's LegacyRecord.RECORD_OVERHEAD_V0
	maxRegionSize    = 1 << 20   // the read limit for a region that is not a complete batch
)

// printSegment prints a log segment or a snapshot.
func (d *DumpLog) printSegment(file *metalog.File) error {
	size, err := file.Size()
	if err != nil {
		return err
	}

	file.YieldsOversized = true // see printRegion
	printers := make([]*printer, max(1, d.Workers))
	for i := range printers {
		printers[i] = d.newPrinter(file)
	}

	// When it iterates over records, Kafka expects every segment to start at offset 0.
	startsAfterZero := file.Name.Kind == metalog.Segment && file.Name.Offset > 0
	iteratesRecords := size > 0 && d.printsRecords()
	if startsAfterZero && iteratesRecords {
		d.addInitialGap(file)
	}

	chunks := file.ChunksBetween(0, min(size, int64(d.MaxBytes)), chunkSize)
	return metalog.Print(printers, chunks.Next)
}

// addInitialGap adds the first offset of a segment to the report of non-consecutive offsets.
func (d *DumpLog) addInitialGap(file *metalog.File) {
	absPath := file.Path
	if !filepath.IsAbs(absPath) {
		absPath = d.Dir + "/" + absPath
	}
	fmt.Fprintf(&d.gaps, "Non-consecutive offsets in %s\n  -1 is followed by %d\n", absPath, file.Name.Offset)
}

// printsRecords reports whether the output has a line for each record, not only for each batch.
func (d *DumpLog) printsRecords() bool {
	return d.Deep || d.PrintData
}

// printer is a worker for [metalog.Work]. Each printer runs on its own goroutine and reuses
// its buffers.
type printer struct {
	*DumpLog
	file        *metalog.File
	payloads    *dump.PayloadPrinter
	coordinator *coordinator.Decoder // nil unless Topic belongs to a coordinator
	records     record.Iterator

	text     []byte  // the output for the current chunk
	problems []error // the corruption in the current chunk
	err      error   // an error that ends the run
}

// newPrinter returns a printer for file, with its own decoders.
func (d *DumpLog) newPrinter(file *metalog.File) *printer {
	p := &printer{DumpLog: d, file: file, payloads: dump.NewPayloadPrinter()}
	p.records.Decompressor.Limit = file.DecompressionLimit()
	if topic := coordinator.TopicOf(d.Topic); topic != nil {
		p.coordinator = coordinator.NewDecoder(topic)
	}
	return p
}

// Work formats a chunk in memory. It runs concurrently with the other printers.
func (p *printer) Work(chunk *metalog.Chunk) error {
	p.text = p.text[:0]
	p.problems = p.problems[:0]
	return chunk.Entries(func(entry *metalog.Entry) bool {
		p.printEntry(entry)
		return p.err == nil
	})
}

// Deliver writes the result of Work and reports whether to continue. The printers deliver
// one at a time, in the order of their chunks.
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
	if damage := entry.Damage; damage != nil {
		switch damage.Kind {
		case metalog.Gap, metalog.Overlap, metalog.EpochBack:
			// The batch is out of sequence, but its bytes are intact.
		case metalog.Truncated:
			p.printTruncation(damage)
		case metalog.BadCRC:
			// If there is a batch, its line shows "isvalid: false".
			if !hasBatch {
				p.printRegion(damage)
			}
		default:
			p.printRegion(damage)
		}
	}

	if hasBatch {
		hasValidCRC := entry.Damage == nil || entry.Damage.Kind != metalog.BadCRC
		p.printBatch(&entry.Batch.Batch, entry.Batch.Data, entry.Batch.Position, hasValidCRC)
	}
}

// printTruncation prints the size of the incomplete batch at the end of the file. It prints
// nothing if --max-bytes has cut off the batch.
func (p *printer) printTruncation(damage *metalog.Damage) {
	size, _ := p.file.Size() // printSegment has already checked that this succeeds.
	if size <= int64(p.MaxBytes) {
		p.text = fmt.Appendf(p.text, "Found %d invalid bytes at the end of %s\n",
			damage.Length, filepath.Base(p.file.Path))
	}
}

// printRegion prints the readable part of a region that metalog does not accept as a batch.
// It may be a batch that is too large for a metadata log, a batch with a wrong length, or a
// message from before Kafka 0.11. Anything but a valid batch is reported as damage.
func (p *printer) printRegion(damage *metalog.Damage) {
	batch, ok := p.readRegionHeader(damage)
	if !ok {
		p.problems = append(p.problems, damage)
		return
	}
	data := p.readRegion(damage, int64(batch.Size()))

	isCompleteBatch := batch.Magic == record.Magic && batch.Size() == len(data)
	isValid := isCompleteBatch && record.CheckCRC(data) == nil
	if !isValid {
		p.problems = append(p.problems, damage)
	}
	switch batch.Magic {
	case legacyMagicV0, legacyMagicV1:
		p.text = append(appendLegacyMessage(p.text, &batch, data, damage.Position), '\n')
	case record.Magic:
		p.printBatch(&batch, data, damage.Position, isValid)
	}
}

// readRegionHeader parses the start of a region as a batch header. It returns false if the
// header is incomplete or declares a length that is too small for any message.
func (p *printer) readRegionHeader(damage *metalog.Damage) (batch record.Batch, ok bool) {
	header := make([]byte, record.HeaderSize)
	if n, _ := p.file.ReadAt(header, damage.Position); n < len(header) {
		return record.Batch{}, false // The caller reports the damage, whatever the error was.
	}
	batch, err := record.ParseHeader(header)
	if err != nil {
		return record.Batch{}, false
	}
	return batch, batch.Length >= minMessageLength
}

// readRegion returns the first batchSize bytes of a region. If batchSize exceeds the region or
// [metalog.MaxTopicDataSize], it returns up to maxRegionSize bytes instead. It reads at least a header.
func (p *printer) readRegion(damage *metalog.Damage, batchSize int64) []byte {
	size := batchSize
	if batchSize > damage.Length || batchSize > metalog.MaxTopicDataSize {
		size = min(damage.Length, maxRegionSize)
	}
	data := make([]byte, max(size, record.HeaderSize))
	n, _ := p.file.ReadAt(data, damage.Position) // A short read makes the batch invalid.
	return data[:n]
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

	// A snapshot's batch can be several megabytes. Growing the buffer in small steps would leave much garbage.
	const outputBytesPerInputByte = 5 // an estimate
	const maxEstimatedBytes = 8 << 20 // a larger batch has a few large values, which may not be printed
	p.text = slices.Grow(p.text, outputBytesPerInputByte*min(len(data), maxEstimatedBytes))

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
