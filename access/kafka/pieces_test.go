package kafka_test

import (
	"fmt"
	"iter"
	"math"
	"net"
	"os"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// countingListener counts the bytes that a server sends.
type countingListener struct {
	net.Listener
	sent *atomic.Int64
}

type countingConn struct {
	net.Conn
	sent *atomic.Int64
}

func (l countingListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	return countingConn{Conn: conn, sent: l.sent}, err
}

func (c countingConn) Write(b []byte) (int, error) {
	c.sent.Add(int64(len(b)))
	return c.Conn.Write(b)
}

// batch has the offsets and timestamps of a record batch.
type batch struct {
	firstOffset, lastOffset int64
	minTime, maxTime        int64 // in milliseconds since 1970
}

// overlaps reports whether the batch has offsets that part selects, and does not precede the selected times.
func (b batch) overlaps(part kafka.Part) bool {
	return b.lastOffset >= part.From && b.firstOffset <= part.To && b.maxTime >= part.FromTime
}

const (
	kib = 1 << 10
	mib = 1 << 20
)

// serveGeneratedLog starts a leader with a generated metadata log of about size bytes. It
// returns the leader's address, the batches of the log, and a counter of the bytes sent.
func serveGeneratedLog(t *testing.T, size int64) (server string, all []batch, sent *atomic.Int64) {
	t.Helper()
	const singleSegment = 1 << 40 // larger than any log
	dir := t.TempDir()
	must(t, simulate.Write(dir, simulate.Options{Size: size, SegmentSize: singleSegment, Seed: 3}))
	log, err := metalog.OpenLog(os.DirFS(dir), metalog.PartitionDir, dir)
	must(t, err)

	q, err := simulate.NewQuorum(os.DirFS(dir), metalog.PartitionDir)
	must(t, err)
	q.Leader = 1
	sent = new(atomic.Int64)
	server = serve(t, func(l net.Listener) { q.ServeController(1, countingListener{Listener: l, sent: sent}) })
	return server, collectBatches(t, log.Batches(0)), sent
}

// connectView returns a view of the leader at server that is closed at the end of the test.
func connectView(t *testing.T, server string) *kafka.View {
	t.Helper()
	cluster, err := kafka.Connect(kafka.Options{Servers: []string{server}})
	must(t, err)
	view, err := kafka.OpenView(cluster, kafka.ViewOptions{Now: time.Unix(1, 0)})
	must(t, err)
	t.Cleanup(func() { _ = view.Close() })
	return view
}

// offsetRange returns the range of the offsets from first to last, without a time limit.
func offsetRange(first, last int64) metalog.Range {
	r := metalog.Whole()
	r.From = first
	r.To = last
	return r
}

// timeRange returns the range of the timestamps from first to last, without an offset limit.
func timeRange(first, last int64) metalog.Range {
	r := metalog.Whole()
	r.FromTime = first
	r.ToTime = last
	return r
}

// logSize is the size of the generated log. It is large enough to show whether a test
// transfers the whole log or only a part.
const logSize = 16 * mib

func TestOpenViewDoesNotFetchTheLog(t *testing.T) {
	server, _, sent := serveGeneratedLog(t, logSize)
	connectView(t, server)
	checkTransferred(t, sent, 64*kib)
}

// Pieces returns the requested part of a log, and transfers little more than that.
func TestPieces(t *testing.T) {
	server, all, sent := serveGeneratedLog(t, logSize)
	view := connectView(t, server)

	const minuteMillis = 60_000
	last := all[len(all)-1]
	middleOffset := last.lastOffset / 2
	middleTime := all[len(all)/2].minTime

	tests := []struct {
		name     string
		part     kafka.Part
		maxBytes int64 // the limit for the transferred bytes
	}{
		{
			name:     "everything",
			part:     kafka.Part{Range: metalog.Whole()},
			maxBytes: logSize + logSize/8,
		},
		{
			name:     "backward",
			part:     kafka.Part{Range: metalog.Whole(), Backward: true},
			maxBytes: logSize + logSize/4,
		},
		{
			name:     "at an offset",
			part:     kafka.Part{Range: offsetRange(middleOffset, middleOffset)},
			maxBytes: 256 * kib,
		},
		{
			name:     "from an offset",
			part:     kafka.Part{Range: offsetRange(last.lastOffset-5000, metalog.End)},
			maxBytes: 1 * mib,
		},
		{
			name:     "between two times",
			part:     kafka.Part{Range: timeRange(middleTime, middleTime+minuteMillis)},
			maxBytes: logSize + logSize/8,
		},
		{
			name:     "from a recent time",
			part:     kafka.Part{Range: timeRange(all[len(all)-len(all)/20].minTime, math.MaxInt64)},
			maxBytes: logSize / 4,
		},
		{
			name:     "from a time before the log",
			part:     kafka.Part{Range: timeRange(all[0].minTime-1, math.MaxInt64)},
			maxBytes: logSize + logSize/8,
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			sent.Store(0)
			got := readPieces(t, view, test.part, math.MaxInt)
			checkTransferred(t, sent, test.maxBytes)

			want := sliceutil.Filter(all, func(b batch) bool { return b.overlaps(test.part) })
			checkBatches(t, trimNeighbors(got, want), want)
		})
	}
}

// A caller that stops after a few batches causes only a small transfer.
func TestPiecesFetchesOnDemand(t *testing.T) {
	const fewBatches = 10
	server, all, sent := serveGeneratedLog(t, logSize)
	view := connectView(t, server)

	t.Run("first records", func(t *testing.T) {
		sent.Store(0)
		got := readPieces(t, view, kafka.Part{Range: metalog.Whole()}, fewBatches)
		checkTransferred(t, sent, 256*kib)
		checkBatches(t, got, all[:len(got)])
	})
	t.Run("last records", func(t *testing.T) {
		sent.Store(0)
		got := readPieces(t, view, kafka.Part{Range: metalog.Whole(), Backward: true}, fewBatches)
		checkTransferred(t, sent, 512*kib)
		checkBatches(t, got, all[len(all)-len(got):])
	})
}

func checkTransferred(t *testing.T, sent *atomic.Int64, maxBytes int64) {
	t.Helper()
	if got := sent.Load(); got > maxBytes {
		t.Errorf("transferred %d bytes, want at most %d", got, maxBytes)
	}
}

func checkBatches(t *testing.T, got, want []batch) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("got offsets %s, want %s", summarize(got), summarize(want))
	}
}

// readPieces returns the batches of a part of the log, in log order. It fetches no
// further piece once it has stopAfter batches.
func readPieces(t *testing.T, view *kafka.View, part kafka.Part, stopAfter int) []batch {
	t.Helper()
	var all []batch
	for file, err := range view.Pieces(part) {
		must(t, err)
		piece := collectBatches(t, file.Batches(0))
		if part.Backward {
			all = append(piece, all...)
		} else {
			all = append(all, piece...)
		}
		if len(all) >= stopAfter {
			break
		}
	}
	return all
}

// trimNeighbors removes the additional batches that Pieces may return before and after want.
func trimNeighbors(got, want []batch) []batch {
	if start := slices.Index(got, want[0]); start > 0 {
		got = got[start:]
	}
	return got[:min(len(got), len(want))]
}

// summarize describes a long list of batches for a failure message.
func summarize(batches []batch) string {
	if len(batches) == 0 {
		return "none"
	}
	last := batches[len(batches)-1]
	return fmt.Sprintf("%d to %d in %d batches", batches[0].firstOffset, last.lastOffset, len(batches))
}

func collectBatches(t *testing.T, batches iter.Seq2[metalog.Batch, error]) []batch {
	t.Helper()
	var all []batch
	for b, err := range batches {
		must(t, err)
		all = append(all, batch{
			firstOffset: b.BaseOffset,
			lastOffset:  b.LastOffset(),
			minTime:     b.BaseTimestamp,
			maxTime:     b.MaxTimestamp,
		})
	}
	return all
}
