package compat

import (
	"encoding/binary"
	"fmt"
	"io"
	"math"

	"github.com/kraftctl/kraftctl/inspect/dump"
	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/kraft/datadir"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// This file prints the files that accompany a log segment for kafka-dump-log: the offset, time
// and transaction indexes, and the snapshots of producer state.

// printIndex verifies an offset or time index against its segment and prints it.
func (d *DumpLog) printIndex(file *metalog.File) error {
	fsys, name := d.FS(file.Path)
	report, err := verify.SingleFile(fsys, name, file.Path)
	if err != nil {
		return err
	}
	fileReport := report.Files[0] // SingleFile reports on exactly one file.
	for _, problem := range fileReport.Problems {
		d.reportDamage(fmt.Errorf("%s: %s", file.Path, problem.Message))
	}

	size, err := file.Size()
	if err != nil {
		return err
	}
	switch {
	case size == 0 && file.Name.Kind == metalog.OffsetIndex:
		fmt.Fprintf(d.out, "%s is empty.\n", file.Path)
		return nil
	case d.IndexSanityCheck:
		if report.Valid {
			fmt.Fprintf(d.out, "%s passed sanity check.\n", file.Path)
		}
		return nil
	case d.VerifyIndexOnly || size == 0:
		return nil
	default:
		return d.printIndexEntries(file)
	}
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
	data, readErr := readSmallFile(file)
	for ; len(data) >= abortedTxnSize; data = data[abortedTxnSize:] {
		fmt.Fprintf(d.out, "version: %d producerId: %d firstOffset: %d lastOffset: %d lastStableOffset: %d\n",
			int8(data[0]), int64At(data, txnProducerIDPos), int64At(data, txnFirstOffsetPos),
			int64At(data, txnLastOffsetPos), int64At(data, txnLastStableOffsetPos))
	}
	return readErr
}

// printProducerSnapshot prints a line for each producer in a .snapshot file. A file that
// cannot be parsed is reported as damage.
func (d *DumpLog) printProducerSnapshot(file *metalog.File) error {
	data, err := readSmallFile(file)
	if err != nil {
		return err
	}
	producers, err := datadir.ParseProducerState(data)
	if err != nil {
		d.reportDamage(fmt.Errorf("%s: this is not a valid snapshot of producers: %w", file.Path, err))
	}

	for _, producer := range producers {
		txnFirstOffset := "OptionalLong.empty"
		hasOpenTransaction := producer.CurrentTxnFirstOffset >= 0
		if hasOpenTransaction {
			txnFirstOffset = fmt.Sprintf("OptionalLong[%d]", producer.CurrentTxnFirstOffset)
		}
		fmt.Fprintf(d.out,
			"producerId: %d producerEpoch: %d coordinatorEpoch: %d currentTxnFirstOffset: %s lastTimestamp: %d",
			producer.ProducerID, producer.ProducerEpoch, producer.CoordinatorEpoch, txnFirstOffset, producer.Timestamp)

		hasLastBatch := producer.LastOffset >= 0
		if hasLastBatch {
			// Sequence numbers wrap from math.MaxInt32 to 0, so the sign bit is cleared.
			firstSequence := (producer.LastSequence - producer.OffsetDelta) & math.MaxInt32
			fmt.Fprintf(d.out, " firstSequence: %d lastSequence: %d lastOffset: %d offsetDelta: %d timestamp: %d",
				firstSequence, producer.LastSequence, producer.LastOffset, producer.OffsetDelta, producer.Timestamp)
		}
		fmt.Fprintln(d.out)
	}
	return nil
}

// maxSmallFileSize is the read limit for files that are loaded into memory, in bytes.
const maxSmallFileSize = 256 << 20

// readSmallFile returns the content of file, up to maxSmallFileSize bytes.
func readSmallFile(file *metalog.File) ([]byte, error) {
	return io.ReadAll(io.NewSectionReader(file, 0, maxSmallFileSize))
}

// int64At decodes the big-endian integer at data[pos:].
func int64At(data []byte, pos int) int64 {
	return int64(binary.BigEndian.Uint64(data[pos:]))
}
