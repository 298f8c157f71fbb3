package remote_test

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/testkit/corpus"
	"github.com/kraftctl/kraftctl/internal/testkit/simulate"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// A cluster of three controllers, and the disk of one of them.
const disk = "snapshots/4.3.1/broker2/__cluster_metadata-0"

func newQuorum(t *testing.T) (*simulate.Quorum, fs.FS, []string) {
	t.Helper()
	files := corpus.Load(t, "../../testdata/corpus", "snapshots")
	q, err := simulate.NewQuorum(files, disk)
	if err != nil {
		t.Fatal(err)
	}
	q.Leader, q.ClusterID = 2, "MkU3OEVBNTcwNTJENDM2Qg"
	var servers []string
	for id := range int32(3) {
		servers = append(servers, serve(t, func(l net.Listener) { q.Controller(id+1, l) }))
	}
	return q, files, servers
}

func openView(t *testing.T, timeout time.Duration, servers ...string) (*metalog.Log, error) {
	t.Helper()
	cluster, err := remote.Connect(remote.Options{Servers: servers, Timeout: timeout})
	if err != nil {
		t.Fatal(err)
	}
	view, err := remote.OpenView(cluster, time.Unix(1, 0))
	t.Cleanup(func() { _ = view.Close() })
	if err != nil {
		return nil, err
	}
	dirs, err := metalog.Find(view, ".", view.Name)
	if err != nil || len(dirs) != 1 {
		t.Fatalf("%v, %v", dirs, err)
	}
	return dirs[0].Log, nil
}

// whole is the bytes of all segments.
func whole(t *testing.T, log *metalog.Log) string {
	t.Helper()
	var all strings.Builder
	for b, err := range log.Batches(0) {
		if err != nil {
			t.Fatal(err)
		}
		all.Write(b.Data)
	}
	return all.String()
}

func TestViewIsWhatTheLeaderHas(t *testing.T) {
	_, files, servers := newQuorum(t)
	log, err := openView(t, 0, servers[0]) // not the leader, which it names
	if err != nil {
		t.Fatal(err)
	}
	onDisk, err := metalog.OpenLog(files, disk, "disk")
	if err != nil {
		t.Fatal(err)
	}
	if whole(t, log) != whole(t, onDisk) {
		t.Error("the log is another")
	}
	if n := len(log.Snapshots); n != 2 || log.Snapshots[1] != onDisk.Snapshots[len(onDisk.Snapshots)-1] {
		t.Error(log.Snapshots, onDisk.Snapshots)
	}
	for _, n := range log.Snapshots {
		have, err := log.ReadFile(n.Base)
		want, _ := fs.ReadFile(files, path.Join(disk, n.Base))
		if err != nil || !slices.Equal(have, want) {
			t.Errorf("%s has %d bytes instead of %d, %v", n, len(have), len(want), err)
		}
	}
	if p, err := log.LogDir().Properties(); err != nil || p.NodeID != 2 || p.ClusterID != "MkU3OEVBNTcwNTJENDM2Qg" {
		t.Errorf("%+v, %v", p, err)
	}
}

// TestLeaderByAnotherName takes the given server that answers as the leader for the leader, whatever it and the others call it.
func TestLeaderByAnotherName(t *testing.T) {
	q, _, servers := newQuorum(t)
	q.Host = "controller-1.invalid"
	for _, given := range [][]string{servers[1:2], servers} {
		log, err := openView(t, 0, given...)
		if err != nil {
			t.Fatal(err)
		}
		if p, err := log.LogDir().Properties(); err != nil || p.NodeID != 2 {
			t.Errorf("%+v, %v", p, err)
		}
	}
	if _, err := openView(t, 100*time.Millisecond, servers[0]); err == nil || !strings.Contains(err.Error(), "quorum leader (node 2 at controller-1.invalid:") {
		t.Error(err)
	}
}

// TestLeaderByBroker follows a broker to the leader, which it names.
func TestLeaderByBroker(t *testing.T) {
	q, _, servers := newQuorum(t)
	leader, err := net.ResolveTCPAddr("tcp", servers[1])
	must(t, err)
	broker := simulate.Server{
		int16(kmsg.Metadata): func(kmsg.Request) kmsg.Response { return nil },
		int16(kmsg.DescribeQuorum): func(kmsg.Request) kmsg.Response {
			resp := kmsg.NewPtrDescribeQuorumResponse()
			resp.Topics = []kmsg.DescribeQuorumResponseTopic{{Partitions: []kmsg.DescribeQuorumResponseTopicPartition{{LeaderID: 2, LeaderEpoch: q.Epoch}}}}
			at := kmsg.DescribeQuorumResponseNodeListener{Host: leader.IP.String(), Port: uint16(leader.Port)}
			resp.Nodes = []kmsg.DescribeQuorumResponseNode{{NodeID: 2, Listeners: []kmsg.DescribeQuorumResponseNodeListener{at}}}
			return resp
		},
	}
	server := serve(t, broker.Serve)
	if _, err := openView(t, 0, server); err != nil {
		t.Error(err)
	}
	simulate.Do(func() { q.Leader = 3 })
	if _, err := openView(t, 0, server); err == nil || !strings.Contains(err.Error(), "is a broker") {
		t.Error(err)
	}
}

func TestViewHoldsBackWhatIsNotCommitted(t *testing.T) {
	q, _, servers := newQuorum(t)
	end := q.Committed
	simulate.Do(func() { q.Committed = end - 10 })
	log, err := openView(t, 0, servers...)
	if err != nil {
		t.Fatal(err)
	}
	at := func(want int64) {
		t.Helper()
		end := int64(0)
		for b, err := range log.Batches(0) {
			if err != nil {
				t.Fatal(err)
			}
			end = b.NextOffset()
		}
		if end != want {
			t.Errorf("the log ends at %d instead of %d", end, want)
		}
	}
	at(end - 10)
	simulate.Do(func() { q.Committed, q.Leader, q.Epoch = end, 3, q.Epoch+1 })
	at(end - 10) // until it is looked at again
	if log, err = log.Again(); err != nil {
		t.Fatal(err)
	}
	at(end)
	if logEnd, err := log.End(); err != nil || logEnd.Offset != end {
		t.Errorf("%+v, %v", logEnd, err)
	}
}

// TestSnapshotInPieces reads a snapshot that needs many requests, also when it is replaced meanwhile.
func TestSnapshotInPieces(t *testing.T) {
	want := ""
	for _, replaced := range []bool{false, true} {
		q, _, servers := newQuorum(t)
		q.Piece = 1000
		if replaced {
			q.Keep(1422)
			asked := 0
			q.Lie = func(req kmsg.Request, _ kmsg.Response) {
				if _, ok := req.(*kmsg.FetchSnapshotRequest); ok {
					if asked++; asked == 5 {
						q.Keep(1767)
					}
				}
			}
		}
		log, err := openView(t, 0, servers...)
		if err != nil {
			t.Fatal(err)
		}
		state, err := image.Load(log, image.End, nil)
		if err != nil {
			t.Fatal(err)
		}
		got := fmt.Sprint(state.Topics.Len(), state.Provenance)
		if want == "" {
			want = got
		}
		if got != want || state.Provenance.Offset < 1767 {
			t.Errorf("%s in place of %s", got, want)
		}
	}
}

// TestSnapshotsRemovedTooSoon says what helps when snapshots are gone before they are read, and does not ask for them without end.
func TestSnapshotsRemovedTooSoon(t *testing.T) {
	q, _, servers := newQuorum(t)
	q.Piece = 1000
	asked, ends := 0, []int64{1109, 1267, 1422, 1578, 1767}
	q.Keep(ends[0])
	q.Lie = func(req kmsg.Request, _ kmsg.Response) {
		if _, ok := req.(*kmsg.FetchSnapshotRequest); ok {
			if asked++; asked%5 == 0 {
				q.Keep(ends[min(asked/5, len(ends)-1)])
			}
		}
	}
	log, err := openView(t, 0, servers...)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := image.Load(log, image.End, nil); err == nil || !strings.Contains(err.Error(), "faster than they can be read") || asked > 20 {
		t.Error(asked, err)
	}
}

// TestDamagedOnce finds a bad spot on the leader's disk behind good records, and does not ask for it again: the leader would log an error.
func TestDamagedOnce(t *testing.T) {
	q, _, servers := newQuorum(t)
	asked := 0
	q.Lie = func(req kmsg.Request, resp kmsg.Response) {
		if fetch, ok := req.(*kmsg.FetchRequest); ok && fetch.Topics[0].Partitions[0].FetchOffset == 1770 {
			asked++
		}
		simulate.Lies(1770)["512 bytes are zero"](req, resp)
	}
	log, err := openView(t, 0, servers...)
	if err != nil {
		t.Fatal(err)
	}
	for range 2 {
		_, err = image.Load(log, image.End, nil)
		if !errors.Is(err, remote.ErrDamaged) || !strings.Contains(err.Error(), "at offset 1770") || asked > 0 {
			t.Error(asked, err)
		}
	}
}

// TestSlowConnection goes on for as long as bytes arrive.
func TestSlowConnection(t *testing.T) {
	dir := t.TempDir()
	must(t, simulate.Write(dir, simulate.Options{Size: 1 << 20, SegmentSize: 1 << 40, Seed: 3}))
	q, err := simulate.NewQuorum(os.DirFS(dir), metalog.PartitionDir)
	must(t, err)
	q.Leader = 1
	log, err := openView(t, 400*time.Millisecond, serve(t, func(l net.Listener) { q.Controller(1, slow{l}) }))
	must(t, err)
	start := time.Now()
	if n := len(whole(t, log)); n < 1<<20 || time.Since(start) < time.Second {
		t.Errorf("%d bytes in %v", n, time.Since(start))
	}
}

// slow sends a megabyte in a second and a half.
type slow struct{ net.Listener }

type slowConn struct{ net.Conn }

func (l slow) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	return slowConn{conn}, err
}

func (c slowConn) Write(b []byte) (n int, err error) {
	for part := range slices.Chunk(b, 64<<10) {
		if n > 0 {
			time.Sleep(100 * time.Millisecond)
		}
		if _, err = c.Conn.Write(part); err != nil {
			break
		}
		n += len(part)
	}
	return n, err
}

func TestNoLeader(t *testing.T) {
	q, _, servers := newQuorum(t)
	q.Leader = -1
	if _, err := openView(t, time.Second, servers...); err == nil || !strings.Contains(err.Error(), "have no leader") {
		t.Error(err)
	}
	if _, err := openView(t, 0, serve(t, controller.Serve)); err == nil || errors.Is(err, fs.ErrNotExist) {
		t.Error(err)
	}
}

// TestNobodyAnswers names the first server that was given, whichever fails first.
func TestNobodyAnswers(t *testing.T) {
	silent := serve(t, each(func(conn net.Conn) { _, _ = io.Copy(io.Discard, conn) }))
	closed := serve(t, func(l net.Listener) { _ = l.Close() })
	if _, err := openView(t, 200*time.Millisecond, silent, closed); err == nil || !strings.HasPrefix(err.Error(), silent) {
		t.Error(err)
	}
}
