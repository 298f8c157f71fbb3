package compat

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"path"
	"strings"

	"github.com/kraftctl/kraftctl/inspect/dump"
	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// DumpLog implements kafka-dump-log. The exported fields are its options.
//
// Source: kafka.tools.DumpLogSegments, since 4.3 org.apache.kafka.tools.DumpLogSegments.
type DumpLog struct {
	Release            release.Release // the Kafka version to imitate
	Topic              string          // decode records of this internal topic; "" prints them as text
	PrintData          bool            // print keys and values; implies Deep
	Deep               bool            // print a line for each record
	SkipRecordMetadata bool            // print only keys and values, and an empty line for a control record
	MaxBytes           int32           // the read limit per segment; math.MaxInt32 reads everything
	VerifyIndexOnly    bool            // check indexes without printing their entries
	IndexSanityCheck   bool            // print only whether an index is valid
	Notes              []string        // lines to print before the header of each segment or snapshot

	// FS returns the file system that contains path, and the name of the file in it.
	FS func(path string) (fsys fs.FS, name string)

	Dir      string    // the absolute working directory, used to resolve paths in reports
	Out, Err io.Writer // standard output and standard error
	Workers  int       // the number of goroutines that format records

	out     *bufio.Writer   // buffers Out
	damaged bool            // corruption has been reported
	gaps    strings.Builder // the report of non-consecutive offsets, printed last
}

// The Kafka versions that have each behavior of kafka-dump-log, observed with 3.3.2 to 4.4.0.
var (
	// With --skip-record-metadata, a payload without a key is preceded by "|".
	printsBarBeforePayload = release.Since(release.V4_3)

	// The body of a LeaderChange record is printed, not only its type.
	printsLeaderChange = release.Since(release.V4_1)

	// KRaftVersion and KRaftVoters records are recognized and printed.
	printsVoters = release.Since(release.V3_8)

	// transactionStatus is printed as a string instead of a number.
	namesTransactionStatus = release.Since(release.V4_4)
)

const (
	outputBufferSize = 64 << 10  // in bytes
	maxSmallFileSize = 256 << 20 // the read limit for files that are loaded into memory, in bytes
)

// Run prints the files in order, and then reports non-consecutive offsets on d.Err.
// Corruption is also reported on d.Err and sets damaged. Any other error ends the run, and
// is returned with damaged set.
func (d *DumpLog) Run(files []string) (damaged bool, err error) {
	d.out = bufio.NewWriterSize(d.Out, outputBufferSize)
	for _, file := range files {
		if err := d.printFile(metaprops.JavaPath(file)); err != nil {
			return true, errors.Join(err, d.out.Flush())
		}
	}

	fmt.Fprint(d.Err, d.gaps.String())
	return d.damaged, d.out.Flush()
}

// printFile prints one file in the format that its extension selects.
func (d *DumpLog) printFile(filePath string) error {
	fmt.Fprintf(d.out, "Dumping %s\n", filePath)

	var printContents func(*metalog.File) error
	switch path.Ext(filePath) {
	case ".log", ".checkpoint":
		// Kafka prints the header before it opens the file.
		if err := d.printSegmentHeader(filePath); err != nil {
			return err
		}
		printContents = d.printSegment
	case ".index", ".timeindex":
		printContents = d.printIndex
	case ".snapshot":
		printContents = d.printProducerSnapshot
	case ".txnindex":
		printContents = d.printTransactionIndex
	default:
		fmt.Fprintf(d.Err, "Ignoring unknown file %s\n", filePath)
		return nil
	}

	fsys, name := d.FS(filePath)
	file, err := metalog.OpenFile(fsys, name, filePath)
	// A PathError has the name within fsys. Report the path that the user passed instead.
	if pathErr, ok := errors.AsType[*fs.PathError](err); ok {
		return fmt.Errorf("%s: %w", filePath, pathErr.Err)
	}
	if err != nil {
		return err
	}
	defer file.Close()
	return printContents(file)
}

// printSegmentHeader prints d.Notes and the offset that is encoded in the file name.
func (d *DumpLog) printSegmentHeader(filePath string) error {
	title := dump.AppendTitle(nil, metalog.ParseName(filePath))
	if len(title) == 0 {
		return fmt.Errorf("%s: Kafka names a log segment after its first offset, such as 00000000000000000000.log",
			filePath)
	}

	for _, note := range d.Notes {
		fmt.Fprintln(d.out, note)
	}
	fmt.Fprintf(d.out, "%s", title)
	return nil
}

// reportDamage prints corruption that does not end the run.
func (d *DumpLog) reportDamage(err error) {
	d.damaged = true
	fmt.Fprintln(d.Err, err)
}

// printIndex verifies an offset or time index against its segment and prints it.
func (d *DumpLog) printIndex(file *metalog.File) error {
	fsys, name := d.FS(file.Path)
	report, err := verify.SingleFile(fsys, name, file.Path)
	if err != nil {
		return err
	}
	for _, problem := range report.Files[0].Problems {
		d.reportDamage(fmt.Errorf("%s: %s", file.Path, problem.Message))
	}

	size, err := file.Size()
	if err != nil {
		return err
	}
	printsEntries := !d.IndexSanityCheck && !d.VerifyIndexOnly
	switch {
	case size == 0 && file.Name.Kind == metalog.OffsetIndex:
		fmt.Fprintf(d.out, "%s is empty.\n", file.Path)
	case d.IndexSanityCheck && report.Valid:
		fmt.Fprintf(d.out, "%s passed sanity check.\n", file.Path)
	case printsEntries && size > 0:
		return d.printIndexEntries(file)
	}
	return nil
}

// printIndexEntries prints a line for each entry of an offset or time index.
func (d *DumpLog) printIndexEntries(file *metalog.File) error {
	isTimeIndex := file.Name.Kind == metalog.TimeIndex
	isEmpty := true
	for entry, err := range metalog.ReadIndex(file, file.Name.Kind, file.Name.Offset) {
		if err != nil {
			return err
		}
		isEmpty = false
		fmt.Fprintf(d.out, "%s\n", dump.AppendIndexEntry(nil, entry, isTimeIndex))
	}

	// A running node preallocates the file. If it has no entries yet, Kafka prints the
	// first zeros as an entry.
	if isEmpty {
		zeroEntry := metalog.IndexEntry{Offset: file.Name.Offset}
		fmt.Fprintf(d.out, "%s\n", dump.AppendIndexEntry(nil, zeroEntry, isTimeIndex))
	}
	return nil
}

// The layout of an entry of a transaction index (AbortedTxn), in bytes. It starts with an
// int16 version, of which Kafka reads only the first byte. The other fields are int64.
const (
	txnProducerIDPos       = 2
	txnFirstOffsetPos      = 10
	txnLastOffsetPos       = 18
	txnLastStableOffsetPos = 26
	abortedTxnSize         = 34
)

// printTransactionIndex prints all complete entries, even if reading fails partway.
func (d *DumpLog) printTransactionIndex(file *metalog.File) error {
	data, err := readSmallFile(file)
	for ; len(data) >= abortedTxnSize; data = data[abortedTxnSize:] {
		fmt.Fprintf(d.out, "version: %d producerId: %d firstOffset: %d lastOffset: %d lastStableOffset: %d\n",
			int8(data[0]), int64At(data, txnProducerIDPos), int64At(data, txnFirstOffsetPos),
			int64At(data, txnLastOffsetPos), int64At(data, txnLastStableOffsetPos))
	}
	return err
}

// printProducerSnapshot prints a line for each producer in a .snapshot file.
func (d *DumpLog) printProducerSnapshot(file *metalog.File) error {
	data, err := readSmallFile(file)
	if err != nil {
		return err
	}
	producers, err := metalog.ParseProducerState(data)
	if err != nil {
		d.reportDamage(fmt.Errorf("%s: this is not a valid snapshot of producers: %w", file.Path, err))
	}

	for _, p := range producers {
		txnFirstOffset := "OptionalLong.empty"
		hasOpenTransaction := p.CurrentTxnFirstOffset >= 0
		if hasOpenTransaction {
			txnFirstOffset = fmt.Sprintf("OptionalLong[%d]", p.CurrentTxnFirstOffset)
		}
		fmt.Fprintf(d.out,
			"producerId: %d producerEpoch: %d coordinatorEpoch: %d currentTxnFirstOffset: %s lastTimestamp: %d",
			p.ProducerID, p.ProducerEpoch, p.CoordinatorEpoch, txnFirstOffset, p.Timestamp)

		hasLastBatch := p.LastOffset >= 0
		if hasLastBatch {
			// Sequence numbers wrap from math.MaxInt32 to 0, so the sign bit is cleared.
			firstSequence := (p.LastSequence - p.OffsetDelta) & math.MaxInt32
			fmt.Fprintf(d.out, " firstSequence: %d lastSequence: %d lastOffset: %d offsetDelta: %d timestamp: %d",
				firstSequence, p.LastSequence, p.LastOffset, p.OffsetDelta, p.Timestamp)
		}
		fmt.Fprintln(d.out)
	}
	return nil
}

// readSmallFile returns the content of file, up to maxSmallFileSize bytes.
func readSmallFile(file *metalog.File) ([]byte, error) {
	return io.ReadAll(io.NewSectionReader(file, 0, maxSmallFileSize))
}

// int64At decodes the big-endian integer at data[pos:].
func int64At(data []byte, pos int) int64 {
	return int64(binary.BigEndian.Uint64(data[pos:]))
}
