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

// waitFor fails the test unless the buffer comes to contain want within 10 seconds.
func (b *syncBuffer) waitFor(t *testing.T, want string) {
	t.Helper()
	deadline := time.Now().Add(10 * time.Second)
	for time.Now().Before(deadline) {
		if strings.Contains(b.String(), want) {
			return
		}
		time.Sleep(time.Millisecond)
	}
	t.Fatalf("timed out waiting for %q in:\n%s", want, b)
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
	_, err = f.Write(data)
	if err := errors.Join(err, f.Close()); err != nil {
		t.Fatal(err)
	}
}

func TestFollow(t *testing.T) {
	dir := t.TempDir()
	firstSegment := filepath.Join(dir, metalog.SegmentName(0))
	secondSegment := filepath.Join(dir, metalog.SegmentName(3))
	appendToFile(t, filepath.Join(dir, "quorum-state"), []byte("{}"))
	appendToFile(t, firstSegment, noOpBatch(0))
	log, err := metalog.OpenLog(os.DirFS(dir), ".", dir)
	if err != nil {
		t.Fatal(err)
	}

	var out syncBuffer
	sink := dump.Sink{
		Out:     &out,
		Flush:   func() error { return nil },
		Damaged: func(d *metalog.Damage) { t.Errorf("unexpected damage: %v", d) },
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	result := make(chan error, 1)
	go func() {
		result <- dump.Follow(ctx, log, dump.Options{Workers: 2}, time.Millisecond, sink)
	}()
	out.waitFor(t, "| offset: 0 ")

	// A batch that is written in two steps is printed once it is complete.
	const (
		partialSize  = 30                    // less than a batch header
		severalPolls = 20 * time.Millisecond // lets Follow see the incomplete batch
	)
	batch := noOpBatch(1)
	appendToFile(t, firstSegment, batch[:partialSize])
	time.Sleep(severalPolls)
	appendToFile(t, firstSegment, batch[partialSize:])
	out.waitFor(t, "| offset: 1 ")

	// No record is lost when the log rolls to a new segment.
	appendToFile(t, firstSegment, noOpBatch(2))
	appendToFile(t, secondSegment, noOpBatch(3))
	out.waitFor(t, "| offset: 3 ")
	for _, want := range []string{"| offset: 2 ", "Dumping " + filepath.ToSlash(secondSegment)} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("missing %q in:\n%s", want, &out)
		}
	}

	// A batch that is never completed must not keep Follow from returning.
	appendToFile(t, secondSegment, noOpBatch(4)[:partialSize])
	time.Sleep(severalPolls)
	cancel()
	if err := <-result; err != nil {
		t.Errorf("Follow returned %v, want nil", err)
	}
}

// TestMissingSegment verifies that each way to read a log reports a gap between segments.
func TestMissingSegment(t *testing.T) {
	dir := t.TempDir()
	for _, offset := range []int64{0, 5, 6} {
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
				return dump.Follow(ctx, log, dump.Options{Workers: 1}, time.Millisecond, sink)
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
