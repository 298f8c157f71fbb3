package compat

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"strings"

	"github.com/kraftctl/kraftctl/inspect/dump"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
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

// outputBufferSize is the size of the buffer for standard output, in bytes.
const outputBufferSize = 64 << 10

// Run prints the files in order, and then reports non-consecutive offsets on d.Err.
// Corruption is also reported on d.Err and sets damaged, but does not end the run. Any
// other error ends the run and is returned.
func (d *DumpLog) Run(files []string) (damaged bool, err error) {
	d.out = bufio.NewWriterSize(d.Out, outputBufferSize)
	for _, file := range files {
		if err := d.printFile(java.Path(file)); err != nil {
			return d.damaged, errors.Join(err, d.out.Flush())
		}
	}

	d.printStderr(d.gaps.String())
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
		d.printStderr("Ignoring unknown file " + filePath + "\n")
		return nil
	}

	file, err := d.openFile(filePath)
	if err != nil {
		return err
	}
	defer file.Close()
	return printContents(file)
}

// openFile opens a file through d.FS. An error has the path that the user passed, rather than
// the name within the file system.
func (d *DumpLog) openFile(filePath string) (*metalog.File, error) {
	fsys, name := d.FS(filePath)
	file, err := metalog.OpenFile(fsys, name, filePath)
	if pathErr, ok := errors.AsType[*fs.PathError](err); ok {
		return nil, fmt.Errorf("%s: %w", filePath, pathErr.Err)
	}
	return file, err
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
	d.printStderr(err.Error() + "\n")
}

// printStderr writes message to d.Err after all earlier output, because both streams often go
// to the same terminal or file.
func (d *DumpLog) printStderr(message string) {
	_ = d.out.Flush() // The writer keeps the error, and Run returns it.
	fmt.Fprint(d.Err, message)
}
