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

// corpusDir has the metadata log that the simulated controllers serve.
const corpusDir = "snapshots/4.3.1/broker2/__cluster_metadata-0"

// newQuorum starts three controllers, of which node 2 is the leader. It also returns the test
// corpus and the controllers' addresses.
func newQuorum(t *testing.T) (*simulate.Quorum, fs.FS, []string) {
	t.Helper()
	files := corpus.Load(t, "../../testdata/corpus", "snapshots")
	q, err := simulate.NewQuorum(files, corpusDir)
	if err != nil {
		t.Fatal(err)
	}
	q.Leader = 2
	q.ClusterID = "MkU3OEVBNTcwNTJENDM2Qg"

	var servers []string
	for id := range int32(3) {
		servers = append(servers, serve(t, func(l net.Listener) { q.ServeController(id+1, l) }))
	}
	return q, files, servers
}

// openView returns the metadata log of the cluster at servers.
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
		t.Fatalf("Find = %v, %v; want one log directory", dirs, err)
	}
	return dirs[0].Log, nil
}

// readAllBatches returns the concatenated batches of all segments.
func readAllBatches(t *testing.T, log *metalog.Log) string {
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
	onDisk, err := metalog.OpenLog(files, corpusDir, "disk")
	if err != nil {
		t.Fatal(err)
	}

	if readAllBatches(t, log) != readAllBatches(t, onDisk) {
		t.Error("the log in the view differs from the log on disk")
	}
	if n := len(log.Snapshots); n != 2 || log.Snapshots[1] != onDisk.Snapshots[len(onDisk.Snapshots)-1] {
		t.Errorf("got snapshots %v, want two that end with the last of %v", log.Snapshots, onDisk.Snapshots)
	}

	for _, n := range log.Snapshots {
		have, err := log.ReadFile(n.Base)
		want, _ := fs.ReadFile(files, path.Join(corpusDir, n.Base))
		if err != nil || !slices.Equal(have, want) {
			t.Errorf("%s has %d bytes instead of %d, %v", n, len(have), len(want), err)
		}
	}
	if p, err := log.LogDir().Properties(); err != nil || p.NodeID != 2 || p.ClusterID != "MkU3OEVBNTcwNTJENDM2Qg" {
		t.Errorf("Properties = %+v, %v; want those of node 2", p, err)
	}
}

// A bootstrap server that responds as the leader is used even if its advertised name is unknown.
func TestLeaderByAnotherName(t *testing.T) {
	q, _, servers := newQuorum(t)
	q.Host = "controller-1.invalid"
	for _, given := range [][]string{servers[1:2], servers} {
		log, err := openView(t, 0, given...)
		if err != nil {
			t.Fatal(err)
		}
		if p, err := log.LogDir().Properties(); err != nil || p.NodeID != 2 {
			t.Errorf("Properties = %+v, %v; want those of node 2", p, err)
		}
	}

	_, err := openView(t, 100*time.Millisecond, servers[0])
	checkError(t, err, "quorum leader (node 2 at controller-1.invalid:")
}

// The address of a broker is sufficient if the leader that it reports confirms its leadership.
func TestLeaderByBroker(t *testing.T) {
	q, _, servers := newQuorum(t)
	leader, err := net.ResolveTCPAddr("tcp", servers[1])
	must(t, err)
	broker := simulate.Server{
		int16(kmsg.Metadata): func(kmsg.Request) kmsg.Response { return nil },
		int16(kmsg.DescribeQuorum): func(kmsg.Request) kmsg.Response {
			resp := kmsg.NewPtrDescribeQuorumResponse()
			partitions := []kmsg.DescribeQuorumResponseTopicPartition{{LeaderID: 2, LeaderEpoch: q.Epoch}}
			resp.Topics = []kmsg.DescribeQuorumResponseTopic{{Partitions: partitions}}
			listeners := []kmsg.DescribeQuorumResponseNodeListener{
				{Host: leader.IP.String(), Port: uint16(leader.Port)},
			}
			resp.Nodes = []kmsg.DescribeQuorumResponseNode{{NodeID: 2, Listeners: listeners}}
			return resp
		},
	}
	server := serve(t, broker.Serve)
	if _, err := openView(t, 0, server); err != nil {
		t.Error(err)
	}
	simulate.Do(func() { q.Leader = 3 })
	_, err = openView(t, 0, server)
	checkError(t, err, "is a broker")
}

func TestViewHoldsBackWhatIsNotCommitted(t *testing.T) {
	q, _, servers := newQuorum(t)
	end := q.HighWatermark
	simulate.Do(func() { q.HighWatermark = end - 10 })
	log, err := openView(t, 0, servers...)
	if err != nil {
		t.Fatal(err)
	}
	checkEnd := func(want int64) {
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
	checkEnd(end - 10)

	// New records become visible only when the directory is listed again.
	simulate.Do(func() {
		q.HighWatermark = end
		q.Leader = 3
		q.Epoch++
	})
	checkEnd(end - 10)
	log, err = log.Reopen()
	if err != nil {
		t.Fatal(err)
	}
	checkEnd(end)
	if logEnd, err := log.End(); err != nil || logEnd.Offset != end {
		t.Errorf("End = %+v, %v; want offset %d", logEnd, err, end)
	}
}

// A snapshot that takes many requests is read correctly, even if it is replaced meanwhile.
func TestSnapshotInPieces(t *testing.T) {
	want := ""
	for _, replaced := range []bool{false, true} {
		q, _, servers := newQuorum(t)
		q.MaxSnapshotChunk = 1000
		if replaced {
			q.KeepOnlySnapshot(1422)
			requests := 0
			q.Lie = func(req kmsg.Request, _ kmsg.Response) {
				if _, ok := req.(*kmsg.FetchSnapshotRequest); ok {
					requests++
					if requests == 5 {
						q.KeepOnlySnapshot(1767)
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
			t.Errorf("replaced=%t: got %s, want %s at offset 1767 or later", replaced, got, want)
		}
	}
}

// If each snapshot is deleted before it has been read, the view gives up and explains why.
func TestSnapshotsRemovedTooSoon(t *testing.T) {
	q, _, servers := newQuorum(t)
	q.MaxSnapshotChunk = 1000
	requests := 0
	ends := []int64{1109, 1267, 1422, 1578, 1767} // the end offsets of the snapshots in the corpus
	q.KeepOnlySnapshot(ends[0])
	q.Lie = func(req kmsg.Request, _ kmsg.Response) {
		if _, ok := req.(*kmsg.FetchSnapshotRequest); ok {
			requests++
			if requests%5 == 0 {
				q.KeepOnlySnapshot(ends[min(requests/5, len(ends)-1)])
			}
		}
	}
	log, err := openView(t, 0, servers...)
	if err != nil {
		t.Fatal(err)
	}
	_, err = image.Load(log, image.End, nil)
	checkError(t, err, "faster than they can be read")
	if requests > 20 {
		t.Errorf("got %d FetchSnapshot requests, want at most 20", requests)
	}
}

// Damage that follows valid records is not requested again, because the leader would log an error.
func TestDamagedOnce(t *testing.T) {
	q, _, servers := newQuorum(t)
	requests := 0
	q.Lie = func(req kmsg.Request, resp kmsg.Response) {
		if fetch, ok := req.(*kmsg.FetchRequest); ok && fetch.Topics[0].Partitions[0].FetchOffset == 1770 {
			requests++
		}
		simulate.Lies(1770)["512 bytes are zero"](req, resp)
	}
	log, err := openView(t, 0, servers...)
	if err != nil {
		t.Fatal(err)
	}
	for range 2 {
		_, err = image.Load(log, image.End, nil)
		if !errors.Is(err, remote.ErrDamaged) || !strings.Contains(err.Error(), "at offset 1770") || requests > 0 {
			t.Errorf("got %v after %d requests for offset 1770, want ErrDamaged there and no request", err, requests)
		}
	}
}

// A response may take longer than the timeout as long as it makes progress.
func TestSlowConnection(t *testing.T) {
	dir := t.TempDir()
	must(t, simulate.Write(dir, simulate.Options{Size: 1 << 20, SegmentSize: 1 << 40, Seed: 3}))
	q, err := simulate.NewQuorum(os.DirFS(dir), metalog.PartitionDir)
	must(t, err)
	q.Leader = 1
	log, err := openView(
		t,
		400*time.Millisecond,
		serve(t, func(l net.Listener) { q.ServeController(1, slowListener{l}) }),
	)
	must(t, err)
	start := time.Now()
	if n := len(readAllBatches(t, log)); n < 1<<20 || time.Since(start) < time.Second {
		t.Errorf("read %d bytes in %v, want at least 1 MiB in at least 1s", n, time.Since(start))
	}
}

// slowListener sends a megabyte in a second and a half.
type slowListener struct{ net.Listener }

type slowConn struct{ net.Conn }

func (l slowListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	return slowConn{conn}, err
}

func (c slowConn) Write(b []byte) (n int, err error) {
	for part := range slices.Chunk(b, 64<<10) {
		if n > 0 {
			time.Sleep(100 * time.Millisecond)
		}
		_, err = c.Conn.Write(part)
		if err != nil {
			break
		}
		n += len(part)
	}
	return n, err
}

func TestNoLeader(t *testing.T) {
	q, _, servers := newQuorum(t)
	q.Leader = -1
	_, err := openView(t, time.Second, servers...)
	checkError(t, err, "have no leader")

	if _, err := openView(t, 0, serve(t, controller.Serve)); err == nil || errors.Is(err, fs.ErrNotExist) {
		t.Errorf("server without Fetch support: got %v, want an error other than ErrNotExist", err)
	}
}

// If all servers fail, the error is about the first one, even if another fails sooner.
func TestErrorNamesFirstServer(t *testing.T) {
	silent := serve(t, eachConn(func(conn net.Conn) { _, _ = io.Copy(io.Discard, conn) }))
	closed := serve(t, func(l net.Listener) { _ = l.Close() })
	_, err := openView(t, 200*time.Millisecond, silent, closed)
	if err == nil || !strings.HasPrefix(err.Error(), silent) {
		t.Errorf("got error %v, want one that starts with %s", err, silent)
	}
}
