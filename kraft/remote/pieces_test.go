package remote_test

import (
	"iter"
	"net"
	"os"
	"slices"
	"sync/atomic"
	"testing"
	"time"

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

func (test countingConn) Write(b []byte) (int, error) {
	test.sent.Add(int64(len(b)))
	return test.Conn.Write(b)
}

// batch has the offsets and timestamps of a record batch.
type batch struct{ base, last, minTime, maxTime int64 }

// Pieces transfers little more of a 16 MiB log than the requested part.
func TestPieces(t *testing.T) {
	const size = 16 << 20
	dir := t.TempDir()
	if err := simulate.Write(dir, simulate.Options{Size: size, SegmentSize: 1 << 40, Seed: 3}); err != nil {
		t.Fatal(err)
	}
	q, err := simulate.NewQuorum(os.DirFS(dir), metalog.PartitionDir)
	if err != nil {
		t.Fatal(err)
	}
	q.Leader = 1
	var sent atomic.Int64
	server := serve(t, func(l net.Listener) { q.ServeController(1, countingListener{Listener: l, sent: &sent}) })

	cluster, err := remote.Connect(remote.Options{Servers: []string{server}})
	if err != nil {
		t.Fatal(err)
	}
	view, err := remote.OpenView(cluster, time.Unix(1, 0))
	if err != nil {
		t.Fatal(err)
	}
	defer view.Close()
	if n := sent.Load(); n > 64<<10 {
		t.Errorf("OpenView transferred %d bytes, want at most 64 KiB", n)
	}

	log, err := metalog.OpenLog(os.DirFS(dir), metalog.PartitionDir, dir)
	if err != nil {
		t.Fatal(err)
	}
	all := collectBatches(t, log.Batches(0))
	last := all[len(all)-1]
	middleTime := all[len(all)/2].minTime

	for _, test := range []struct {
		name      string
		change    func(*remote.Part) // narrows a request for the whole log
		stopAfter int                // the number of batches to read; 0 for all
		maxBytes  int64
	}{
		{name: "everything", change: func(*remote.Part) {}, maxBytes: size + size/8},
		{name: "backward", change: func(p *remote.Part) { p.Backward = true }, maxBytes: size + size/4},
		{name: "first records", change: func(*remote.Part) {}, stopAfter: 10, maxBytes: 256 << 10},
		{name: "last records", change: func(p *remote.Part) { p.Backward = true }, stopAfter: 10, maxBytes: 512 << 10},
		{
			name: "at an offset",
			change: func(p *remote.Part) {
				p.From = last.last / 2
				p.To = p.From
			},
			maxBytes: 256 << 10,
		},
		{name: "from an offset", change: func(p *remote.Part) { p.From = last.last - 5000 }, maxBytes: 1 << 20},
		{name: "from a time", change: func(p *remote.Part) { p.FromTime = last.maxTime - 60_000 }, maxBytes: 3 << 20},
		{
			name: "between two times",
			change: func(p *remote.Part) {
				p.FromTime = middleTime
				p.ToTime = middleTime + 60_000
			},
			maxBytes: 6 << 20,
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			part := remote.Part{Range: metalog.Whole()}
			test.change(&part)
			want := slices.DeleteFunc(slices.Clone(all), func(b batch) bool {
				return b.last < part.From || b.base > part.To || b.maxTime < part.FromTime || b.minTime > part.ToTime
			})

			before := sent.Load()
			var got []batch
			for f, err := range view.Pieces(part) {
				if err != nil {
					t.Fatal(err)
				}
				piece := collectBatches(t, f.Batches(0))
				if part.Backward {
					got = append(piece, got...)
				} else {
					got = append(got, piece...)
				}
				if test.stopAfter > 0 && len(got) >= test.stopAfter {
					break
				}
			}

			switch {
			case test.stopAfter > 0 && part.Backward:
				want = all[len(all)-len(got):]
			case test.stopAfter > 0:
				want = all[:len(got)]
			default: // the result may include neighboring batches
				from := max(0, slices.Index(got, want[0]))
				got = got[from:min(len(got), from+len(want))]
			}
			if !slices.Equal(got, want) {
				t.Errorf("got %d batches that differ from the %d expected ones", len(got), len(want))
			}
			t.Logf("%d batches for %d bytes", len(got), sent.Load()-before)
			if n := sent.Load() - before; n > test.maxBytes {
				t.Errorf("transferred %d bytes for %d batches, want at most %d", n, len(want), test.maxBytes)
			}
		})
	}
}

func collectBatches(t *testing.T, batches iter.Seq2[metalog.Batch, error]) []batch {
	t.Helper()
	var all []batch
	for b, err := range batches {
		must(t, err)
		all = append(all, batch{
			base:    b.BaseOffset,
			last:    b.LastOffset(),
			minTime: b.BaseTimestamp,
			maxTime: b.MaxTimestamp,
		})
	}
	return all
}
