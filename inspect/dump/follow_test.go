package dump_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kraftctl/kraftctl/inspect/dump"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// A syncBuffer is a buffer that is safe for concurrent use.
type syncBuffer struct {
	mu   sync.Mutex
	text strings.Builder
}

func (b *syncBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

func (b *syncBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.String()
}

// waitFor lets Follow poll several times, and fails the test unless the buffer then contains want.
func (b *syncBuffer) waitFor(t *testing.T, want string) {
	t.Helper()
	time.Sleep(severalPolls)
	if !strings.Contains(b.String(), want) {
		t.Fatalf("missing %q in:\n%s", want, b)
	}
}

// noOpBatch returns a batch with one NoOpRecord at offset.
func noOpBatch(offset int64) []byte {
	const (
		recordVersion = 0
		epoch         = 1
	)
	noOp := record.Record{Value: metadata.AppendFramed(nil, &metadata.NoOpRecord{}, recordVersion)}
	timestamp := offset // any increasing value will do
	return record.AppendBatch(nil, record.NewBatch(offset, epoch, timestamp), []record.Record{noOp})
}

func appendToFile(t *testing.T, path string, data []byte) {
	t.Helper()
	f, err := os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	_, writeErr := f.Write(data)
	if err := errors.Join(writeErr, f.Close()); err != nil {
		t.Fatal(err)
	}
}

const (
	pollInterval = time.Millisecond
	severalPolls = 20 * pollInterval // long enough for Follow to see a change
	partialSize  = 30                // less than a batch header, in bytes
)

// A follower is a call of dump.Follow that runs in the background.
type follower struct {
	dir    string
	out    syncBuffer
	cancel context.CancelFunc
	result chan error
}

// startFollower creates a log with a record at offset 0, starts to follow the log, and waits
// until that record is printed. It must run in a synctest bubble.
func startFollower(t *testing.T) *follower {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	t.Cleanup(cancel)
	f := &follower{dir: t.TempDir(), cancel: cancel, result: make(chan error, 1)}

	appendToFile(t, filepath.Join(f.dir, "quorum-state"), []byte("{}"))
	appendToFile(t, f.segmentPath(0), noOpBatch(0))
	log, err := metalog.OpenLog(os.DirFS(f.dir), ".", f.dir)
	if err != nil {
		t.Fatal(err)
	}

	sink := dump.Sink{
		Out:     &f.out,
		Flush:   func() error { return nil },
		Damaged: func(d *metalog.Damage) { t.Errorf("unexpected damage: %v", d) },
	}
	go func() {
		f.result <- dump.Follow(ctx, log, dump.Options{Workers: 2}, pollInterval, sink)
	}()
	f.out.waitFor(t, "| offset: 0 ")
	return f
}

// segmentPath returns the path of the segment that starts at baseOffset.
func (f *follower) segmentPath(baseOffset int64) string {
	return filepath.Join(f.dir, metalog.SegmentName(baseOffset))
}

// stop cancels the call of Follow and checks that it returns no error.
func (f *follower) stop(t *testing.T) {
	t.Helper()
	f.cancel()
	if err := <-f.result; err != nil {
		t.Errorf("Follow returned %v, want nil", err)
	}
}

func TestFollowWaitsForIncompleteBatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := startFollower(t)
		defer f.stop(t)

		batch := noOpBatch(1)
		appendToFile(t, f.segmentPath(0), batch[:partialSize])
		time.Sleep(severalPolls)
		appendToFile(t, f.segmentPath(0), batch[partialSize:])
		f.out.waitFor(t, "| offset: 1 ")
	})
}

func TestFollowLosesNoRecordWhenLogRolls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := startFollower(t)
		defer f.stop(t)

		newSegment := f.segmentPath(2)
		appendToFile(t, f.segmentPath(0), noOpBatch(1))
		appendToFile(t, newSegment, noOpBatch(2))
		f.out.waitFor(t, "| offset: 2 ")

		got := f.out.String()
		for _, want := range []string{"| offset: 1 ", "Dumping " + filepath.ToSlash(newSegment)} {
			if !strings.Contains(got, want) {
				t.Errorf("missing %q in:\n%s", want, got)
			}
		}
	})
}

func TestFollowReturnsDespiteIncompleteBatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := startFollower(t)

		appendToFile(t, f.segmentPath(0), noOpBatch(1)[:partialSize])
		time.Sleep(severalPolls)
		f.stop(t)
	})
}

// TestMissingSegment verifies that each way to read a log reports a gap between segments.
func TestMissingSegment(t *testing.T) {
	dir := t.TempDir()
	segmentOffsets := []int64{0, 5, 6} // each segment has one record, so offsets 1 to 4 are missing
	for _, offset := range segmentOffsets {
		appendToFile(t, filepath.Join(dir, metalog.SegmentName(offset)), noOpBatch(offset))
	}
	log, err := metalog.OpenLog(os.DirFS(dir), ".", dir)
	if err != nil {
		t.Fatal(err)
	}

	tests := []struct {
		name string
		run  func(t *testing.T, onDamage func(*metalog.Damage)) error
	}{
		{
			name: "forward",
			run: func(t *testing.T, onDamage func(*metalog.Damage)) error {
				segments := openSegments(t, log)
				return dump.Run(sequenceOf(segments...), dump.Options{Workers: 2}, io.Discard, onDamage)
			},
		},
		{
			name: "reverse",
			run: func(t *testing.T, onDamage func(*metalog.Damage)) error {
				segments := openSegments(t, log)
				slices.Reverse(segments)
				return dump.Run(sequenceOf(segments...), dump.Options{Workers: 2, Reverse: true}, io.Discard, onDamage)
			},
		},
		{
			name: "follow",
			run: func(t *testing.T, onDamage func(*metalog.Damage)) error {
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				stopWhenIdle := func() error {
					cancel()
					return nil
				}
				sink := dump.Sink{Out: io.Discard, Flush: stopWhenIdle, Damaged: onDamage}
				return dump.Follow(ctx, log, dump.Options{Workers: 1}, pollInterval, sink)
			},
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			var got []string
			err := test.run(t, func(d *metalog.Damage) {
				got = append(got, fmt.Sprintf("%s %d-%d", d.Kind, d.FirstOffset, d.LastOffset))
			})
			if err != nil {
				t.Fatal(err)
			}
			if want := []string{"gap 1-4"}; !slices.Equal(got, want) {
				t.Errorf("got damage %q, want %q", got, want)
			}
		})
	}
}

// openSegments opens all segments of log until the test ends.
func openSegments(t *testing.T, log *metalog.Log) []*metalog.File {
	t.Helper()
	var files []*metalog.File
	for _, n := range log.Segments {
		f, err := log.Open(n)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = f.Close() })
		files = append(files, f)
	}
	return files
}
