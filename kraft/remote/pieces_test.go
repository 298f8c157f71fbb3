package remote_test

import (
	"fmt"
	"iter"
	"net"
	"os"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/testkit/simulate"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/remote"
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

// overlaps reports whether the batch may have records that part selects.
func (b batch) overlaps(part remote.Part) bool {
	overlapsOffsets := b.lastOffset >= part.From && b.firstOffset <= part.To
	overlapsTimes := b.maxTime >= part.FromTime && b.minTime <= part.ToTime
	return overlapsOffsets && overlapsTimes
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

// Pieces returns the requested part of a log, and transfers little more than that.
func TestPieces(t *testing.T) {
	const logSize = 16 * mib
	server, all, sent := serveGeneratedLog(t, logSize)
	cluster, err := remote.Connect(remote.Options{Servers: []string{server}})
	must(t, err)
	view, err := remote.OpenView(cluster, time.Unix(1, 0))
	must(t, err)
	defer view.Close()
	if got := sent.Load(); got > 64*kib {
		t.Errorf("OpenView transferred %d bytes, want at most 64 KiB", got)
	}

	const minuteMillis = 60_000
	last := all[len(all)-1]
	middleTime := all[len(all)/2].minTime
	forward := func(*remote.Part) {}
	backward := func(p *remote.Part) { p.Backward = true }

	tests := []struct {
		name      string
		change    func(*remote.Part) // modifies a request for the whole log
		stopAfter int                // the number of batches to read; 0 for all
		maxBytes  int64              // the limit for the transferred bytes
	}{
		{name: "everything", change: forward, maxBytes: logSize + logSize/8},
		{name: "backward", change: backward, maxBytes: logSize + logSize/4},
		{name: "first records", change: forward, stopAfter: 10, maxBytes: 256 * kib},
		{name: "last records", change: backward, stopAfter: 10, maxBytes: 512 * kib},
		{
			name: "at an offset",
			change: func(p *remote.Part) {
				p.From = last.lastOffset / 2
				p.To = p.From
			},
			maxBytes: 256 * kib,
		},
		{
			name:     "from an offset",
			change:   func(p *remote.Part) { p.From = last.lastOffset - 5000 },
			maxBytes: 1 * mib,
		},
		{
			name:     "from a time",
			change:   func(p *remote.Part) { p.FromTime = last.maxTime - minuteMillis },
			maxBytes: 3 * mib,
		},
		{
			name: "between two times",
			change: func(p *remote.Part) {
				p.FromTime = middleTime
				p.ToTime = middleTime + minuteMillis
			},
			maxBytes: 6 * mib,
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			part := remote.Part{Range: metalog.Whole()}
			test.change(&part)

			before := sent.Load()
			got := readPieces(t, view, part, test.stopAfter)
			if transferred := sent.Load() - before; transferred > test.maxBytes {
				t.Errorf("transferred %d bytes for %d batches, want at most %d", transferred, len(got), test.maxBytes)
			}

			var want []batch
			switch {
			case test.stopAfter == 0:
				want = sliceutil.Filter(all, func(b batch) bool { return b.overlaps(part) })
				got = trimNeighbors(got, want)
			case part.Backward:
				want = all[len(all)-len(got):]
			default:
				want = all[:len(got)]
			}
			if !slices.Equal(got, want) {
				t.Errorf("got offsets %s, want %s", summarize(got), summarize(want))
			}
		})
	}
}

// readPieces returns the batches of a part of the log, in log order. If stopAfter is positive,
// it fetches no further piece once it has that many batches.
func readPieces(t *testing.T, view *remote.View, part remote.Part, stopAfter int) []batch {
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
		if stopAfter > 0 && len(all) >= stopAfter {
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
