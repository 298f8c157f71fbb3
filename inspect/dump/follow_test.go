package dump_test

import (
	"context"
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
	"github.com/kraftctl/kraftctl/internal/testkit/simulate"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// buffer is written and read on different goroutines.
type buffer struct {
	mu   sync.Mutex
	text strings.Builder
}

func (b *buffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

func (b *buffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.String()
}

func oneBatch(base int64) []byte {
	return record.AppendBatch(nil, record.NewBatch(base, 1, base), []record.Record{{Value: []byte{1, 20, 0, 0}}})
}

// TestFollow prints what is appended: torn writes once they are whole, and across a roll to a new segment.
func TestFollow(t *testing.T) {
	dir := t.TempDir()
	first, second := filepath.Join(dir, "00000000000000000000.log"), filepath.Join(dir, "00000000000000000003.log")
	write := func(path string, data []byte) {
		f, err := os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := f.Write(data); err != nil {
			t.Fatal(err)
		}
		if err := f.Close(); err != nil {
			t.Fatal(err)
		}
	}
	write(filepath.Join(dir, "quorum-state"), []byte("{}"))
	write(first, oneBatch(0))
	log, err := metalog.OpenLog(os.DirFS(dir), ".", dir)
	if err != nil {
		t.Fatal(err)
	}
	var out buffer
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() {
		sink := dump.Sink{Out: &out, Flush: func() error { return nil }, Damaged: func(d *metalog.Damage) { t.Error(d) }}
		ended <- dump.Follow(ctx, log, dump.Options{Workers: 2}, time.Millisecond, sink)
	}()
	await := func(text string) {
		t.Helper()
		for range 5000 {
			if strings.Contains(out.String(), text) {
				return
			}
			time.Sleep(time.Millisecond)
		}
		t.Fatalf("%q does not come: %s", text, out.String())
	}
	await("| offset: 0 ")
	batch := oneBatch(1)
	write(first, batch[:30])
	time.Sleep(20 * time.Millisecond)
	write(first, batch[30:])
	await("| offset: 1 ")
	write(first, oneBatch(2))
	write(second, oneBatch(3))
	await("| offset: 3 ")
	if !strings.Contains(out.String(), "Dumping "+filepath.ToSlash(second)) || !strings.Contains(out.String(), "| offset: 2 ") {
		t.Error(out.String())
	}
	write(second, oneBatch(4)[:30]) // the node dies at it, which must not keep Follow from ending
	time.Sleep(20 * time.Millisecond)
	stop()
	if err := <-ended; err != nil {
		t.Error(err)
	}
}

// TestFiles chooses the files of a log that a filter can mean.
func TestFiles(t *testing.T) {
	dir := t.TempDir()
	if err := simulate.Write(dir, simulate.Options{Size: 40 << 10, SegmentSize: 10 << 10, Seed: 1}); err != nil {
		t.Fatal(err)
	}
	log, err := metalog.OpenLog(os.DirFS(dir), metalog.PartitionDir, dir)
	if err != nil || len(log.Segments) < 4 {
		t.Fatalf("%+v, %v", log, err)
	}
	second, third := log.Segments[1].Offset, log.Segments[2].Offset
	got := dump.Files(log, &dump.Filter{Range: between(second+1, third)})
	if !slices.Equal(got, log.Segments[1:3]) {
		t.Errorf("%v", got)
	}
	if got := dump.Files(log, &dump.Filter{}); !slices.Equal(got, log.Segments) {
		t.Errorf("%v", got)
	}
	if got := dump.Files(log, &dump.Filter{Range: during(0, 0)}); !slices.Equal(got, log.Segments) {
		t.Errorf("%v", got)
	}
}

// TestMissingSegment reports records that are missing between two segments, in either direction, and when following.
func TestMissingSegment(t *testing.T) {
	dir := t.TempDir()
	for _, base := range []int64{0, 5, 6} {
		if err := os.WriteFile(filepath.Join(dir, fmt.Sprintf("%020d.log", base)), oneBatch(base), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	log, err := metalog.OpenLog(os.DirFS(dir), ".", dir)
	if err != nil {
		t.Fatal(err)
	}
	for name, run := range map[string]func(func(*metalog.Damage)) error{
		"forward": func(damaged func(*metalog.Damage)) error {
			return dump.Run(each(openAll(t, log)...), dump.Options{Workers: 2}, io.Discard, damaged)
		},
		"reverse": func(damaged func(*metalog.Damage)) error {
			files := openAll(t, log)
			slices.Reverse(files)
			return dump.Run(each(files...), dump.Options{Workers: 2, Reverse: true}, io.Discard, damaged)
		},
		"follow": func(damaged func(*metalog.Damage)) error {
			ctx, stop := context.WithCancel(t.Context())
			sink := dump.Sink{Out: io.Discard, Flush: func() error { stop(); return nil }, Damaged: damaged}
			return dump.Follow(ctx, log, dump.Options{Workers: 1}, time.Millisecond, sink)
		},
	} {
		var found []string
		if err := run(func(d *metalog.Damage) {
			found = append(found, fmt.Sprintf("%s %d-%d", d.Kind, d.FirstOffset, d.LastOffset))
		}); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if !slices.Equal(found, []string{"gap 1-4"}) {
			t.Errorf("%s: %v", name, found)
		}
	}
}

func openAll(t *testing.T, log *metalog.Log) []*metalog.File {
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
