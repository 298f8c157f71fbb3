// Package compat is all that only equals Kafka's Java tools: their texts, the order of names, and what differs in them from release to
// release. Only cmd/internal/dropin, which parses their arguments, uses it, so that both can be deleted as one.
//
// On valid input the tools' output is equal byte for byte. On damaged files and failed runs nobody depends on that: batches and records that
// can be read are printed as Kafka prints them, and what is wrong is said in our own words.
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

// DumpLog is kafka-dump-log with its options.
//
// Source: kafka.tools.DumpLogSegments, since 4.3 org.apache.kafka.tools.DumpLogSegments.
type DumpLog struct {
	Release            release.Release // whose way of printing to follow
	Topic              string          // the topic whose records to read, such as __cluster_metadata; "" prints keys and values as text
	PrintData          bool            // the keys and values of records; it implies Deep
	Deep               bool            // a line for each record
	SkipRecordMetadata bool            // leaves out all but the payload of records, and control records but for an empty line
	MaxBytes           int32           // how many bytes of each segment to read at most; math.MaxInt32 is all of it
	VerifyIndexOnly    bool            // checks indexes without printing them
	IndexSanityCheck   bool            // only says whether an index is valid
	Notes              []string        // printed for each segment or snapshot before its header

	FS       func(path string) (fsys fs.FS, name string) // the file system that holds the file of a path, and the file's name in it
	Dir      string                                      // the absolute path of the working directory, for the names in reports
	Out, Err io.Writer
	Workers  int // how many goroutines may print at a time; at least 1

	out     *bufio.Writer
	damaged bool
	gaps    strings.Builder // the report of jumps in the offsets of all files
}

// What kafka-dump-log does in some releases and not in others, as seen with 3.3.2 … 4.4.0.
var (
	barsPayload        = release.Since(release.V4_3) // with --skip-record-metadata a payload without a key begins with the bar of the record's line
	printsLeaderChange = release.Since(release.V4_1) // the body of a LeaderChange record, not only its type
	printsVoters       = release.Since(release.V3_8) // KRaftVersion and KRaftVoters records are known, and printed

	// namesTransactionStatus: transactionStatus is printed as a string instead of a number.
	namesTransactionStatus = release.Since(release.V4_4)
)

// Run dumps files one after the other, and then reports jumps of offsets on the error stream. What cannot be read is reported there
// too, and makes damaged true. An error ends the run.
func (t *DumpLog) Run(files []string) (damaged bool, err error) {
	t.out = bufio.NewWriterSize(t.Out, 64<<10)
	for _, path := range files {
		if err := t.file(metaprops.JavaPath(path)); err != nil {
			return true, errors.Join(err, t.out.Flush())
		}
	}
	fmt.Fprint(t.Err, t.gaps.String())
	return t.damaged, t.out.Flush()
}

func (t *DumpLog) file(shown string) error {
	fmt.Fprintf(t.out, "Dumping %s\n", shown)
	print := map[string]func(*metalog.File) error{
		".log": t.segment, ".checkpoint": t.segment,
		".index": t.index, ".timeindex": t.index, ".snapshot": t.producers, ".txnindex": t.transactions,
	}[path.Ext(shown)]
	if print == nil {
		fmt.Fprintf(t.Err, "Ignoring unknown file %s\n", shown)
		return nil
	}
	if ext := path.Ext(shown); ext == ".log" || ext == ".checkpoint" {
		title := dump.AppendTitle(nil, metalog.ParseName(shown))
		if len(title) == 0 {
			return fmt.Errorf("%s: Kafka names a log segment after its first offset, such as 00000000000000000000.log", shown)
		}
		for _, note := range t.Notes {
			fmt.Fprintln(t.out, note)
		}
		fmt.Fprintf(t.out, "%s", title)
	}
	fsys, name := t.FS(shown)
	f, err := metalog.OpenFile(fsys, name, shown)
	var at *fs.PathError
	if errors.As(err, &at) {
		return fmt.Errorf("%s: %w", shown, at.Err)
	}
	if err != nil {
		return err
	}
	defer f.Close()
	return print(f)
}

func (t *DumpLog) problem(err error) {
	t.damaged = true
	fmt.Fprintln(t.Err, err)
}

// index prints an index, and checks it against its segment.
func (t *DumpLog) index(f *metalog.File) error {
	fsys, name := t.FS(f.Path)
	report, err := verify.One(fsys, name, f.Path)
	if err != nil {
		return err
	}
	for _, p := range report.Files[0].Problems {
		t.problem(fmt.Errorf("%s: %s", f.Path, p.Message))
	}
	size, err := f.Size()
	switch {
	case err != nil:
		return err
	case size == 0 && f.Name.Kind == metalog.OffsetIndex:
		fmt.Fprintf(t.out, "%s is empty.\n", f.Path)
	case t.IndexSanityCheck && report.Valid:
		fmt.Fprintf(t.out, "%s passed sanity check.\n", f.Path)
	case !t.IndexSanityCheck && !t.VerifyIndexOnly && size > 0:
		return t.entries(f)
	}
	return nil
}

// entries prints the entries of an index. Where a running node has made room for some but written none, Kafka prints the first zeros.
func (t *DumpLog) entries(f *metalog.File) error {
	print := func(e metalog.IndexEntry) {
		fmt.Fprintf(t.out, "%s\n", dump.AppendIndexEntry(nil, e, f.Name.Kind == metalog.TimeIndex))
	}
	found := false
	for e, err := range metalog.ReadIndex(f, f.Name.Kind, f.Name.Offset) {
		if err != nil {
			return err
		}
		found = true
		print(e)
	}
	if !found {
		print(metalog.IndexEntry{Offset: f.Name.Offset})
	}
	return nil
}

// An entry of a transaction index (AbortedTxn): version int16, of which only the first byte counts, producer ID, first offset, last
// offset and last stable offset, int64 each.
const abortedTxnSize = 34

func (t *DumpLog) transactions(f *metalog.File) error {
	data, err := readAll(f)
	for ; len(data) >= abortedTxnSize; data = data[abortedTxnSize:] {
		number := func(at int) int64 { return int64(binary.BigEndian.Uint64(data[at:])) }
		fmt.Fprintf(t.out, "version: %d producerId: %d firstOffset: %d lastOffset: %d lastStableOffset: %d\n",
			int8(data[0]), number(2), number(10), number(18), number(26))
	}
	return err
}

// maxSize bounds how much of a small file is read, in bytes.
const maxSize = 256 << 20

func readAll(f *metalog.File) ([]byte, error) {
	return io.ReadAll(io.NewSectionReader(f, 0, maxSize))
}

func (t *DumpLog) producers(f *metalog.File) error {
	data, err := readAll(f)
	if err != nil {
		return err
	}
	producers, err := metalog.ParseProducerState(data)
	if err != nil {
		t.problem(fmt.Errorf("%s: this is not a valid snapshot of producers: %w", f.Path, err))
	}
	for _, p := range producers {
		transaction := "OptionalLong.empty"
		if p.CurrentTxnFirstOffset >= 0 {
			transaction = fmt.Sprintf("OptionalLong[%d]", p.CurrentTxnFirstOffset)
		}
		fmt.Fprintf(t.out, "producerId: %d producerEpoch: %d coordinatorEpoch: %d currentTxnFirstOffset: %s lastTimestamp: %d",
			p.ProducerID, p.ProducerEpoch, p.CoordinatorEpoch, transaction, p.Timestamp)
		if p.LastOffset >= 0 {
			first := (p.LastSequence - p.OffsetDelta) & math.MaxInt32 // sequences start again after 2^31-1
			fmt.Fprintf(t.out, " firstSequence: %d lastSequence: %d lastOffset: %d offsetDelta: %d timestamp: %d",
				first, p.LastSequence, p.LastOffset, p.OffsetDelta, p.Timestamp)
		}
		fmt.Fprintln(t.out)
	}
	return nil
}
