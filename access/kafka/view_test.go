package kafka_test

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/corpus"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// corpusDir has the metadata log that the simulated controllers serve.
const corpusDir = "snapshots/4.3.1/broker2/__cluster_metadata-0"

// The simulated quorum has this leader and cluster ID.
const (
	leaderID  = 2
	clusterID = "MkU3OEVBNTcwNTJENDM2Qg"
)

// These are indexes into the addresses that newQuorum returns.
const (
	followerIndex = 0 // node 1
	leaderIndex   = 1 // node 2
)

// snapshotEnds are the end offsets of the snapshots in corpusDir.
var snapshotEnds = []int64{1109, 1267, olderSnapshotEnd, 1578, newestSnapshotEnd}

const (
	olderSnapshotEnd  = 1422
	newestSnapshotEnd = 1767
)

// newQuorum starts three controllers, of which node 2 is the leader. It also returns the test
// corpus and the addresses of nodes 1, 2 and 3.
func newQuorum(t *testing.T) (*simulate.Quorum, fs.FS, []string) {
	t.Helper()
	files := corpus.Load(t, "../../testdata/corpus", "snapshots")
	q, err := simulate.NewQuorum(files, corpusDir)
	must(t, err)
	q.Leader = leaderID
	q.ClusterID = clusterID

	var servers []string
	for _, id := range []int32{1, 2, 3} {
		servers = append(servers, serve(t, func(l net.Listener) { q.ServeController(id, l) }))
	}
	return q, files, servers
}

// openView returns the metadata log of the cluster at servers.
func openView(t *testing.T, timeout time.Duration, servers ...string) (*metalog.Log, error) {
	t.Helper()
	return openViewWith(t, kafka.Options{Servers: servers, Timeout: timeout})
}

// openViewWith returns the metadata log of the cluster that options describe.
func openViewWith(t *testing.T, options kafka.Options) (*metalog.Log, error) {
	t.Helper()
	cluster, err := kafka.Connect(options)
	must(t, err)
	view, err := kafka.OpenView(cluster, kafka.ViewOptions{Now: time.Unix(1, 0)})
	if err != nil {
		return nil, err
	}
	t.Cleanup(func() { _ = view.Close() })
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

// checkProperties verifies that the meta.properties of the view belong to the leader.
func checkProperties(t *testing.T, log *metalog.Log) {
	t.Helper()
	properties, err := log.LogDir().Properties()
	must(t, err)
	if properties.NodeID != leaderID {
		t.Errorf("node ID = %d, want %d", properties.NodeID, leaderID)
	}
	if properties.ClusterID != clusterID {
		t.Errorf("cluster ID = %q, want %q", properties.ClusterID, clusterID)
	}
}

func TestViewMatchesLogOnDisk(t *testing.T) {
	_, files, servers := newQuorum(t)
	log, err := openView(t, kafka.DefaultTimeout, servers[followerIndex]) // refers to the leader
	must(t, err)
	onDisk, err := metalog.OpenLog(files, corpusDir, "disk")
	must(t, err)

	if readAllBatches(t, log) != readAllBatches(t, onDisk) {
		t.Error("the log in the view differs from the log on disk")
	}
	checkProperties(t, log)

	// The view has only the oldest and the newest snapshot.
	if len(log.Snapshots) != 2 {
		t.Fatalf("got snapshots %v, want 2", log.Snapshots)
	}
	if want := onDisk.Snapshots[len(onDisk.Snapshots)-1]; log.Snapshots[1] != want {
		t.Errorf("newest snapshot = %v, want %v", log.Snapshots[1], want)
	}
	for _, snapshot := range log.Snapshots {
		got, err := log.ReadFile(snapshot.Base)
		must(t, err)
		want, err := fs.ReadFile(files, path.Join(corpusDir, snapshot.Base))
		must(t, err)
		if !slices.Equal(got, want) {
			t.Errorf("%s (%d bytes) differs from the file on disk (%d bytes)", snapshot, len(got), len(want))
		}
	}
}

// After a restart, no snapshot ends at the log start offset.
func TestViewOfRestartedLeader(t *testing.T) {
	q, files, servers := newQuorum(t)
	simulate.Do(func() {
		q.KeepOnlySnapshot(newestSnapshotEnd)
		q.Restart(olderSnapshotEnd)
	})
	log, err := openView(t, kafka.DefaultTimeout, servers...)
	must(t, err)
	onDisk, err := metalog.OpenLog(files, corpusDir, "disk")
	must(t, err)

	if len(log.Snapshots) != 1 || log.Snapshots[0].Offset != newestSnapshotEnd {
		t.Errorf("got snapshots %v, want only one at offset %d", log.Snapshots, newestSnapshotEnd)
	}
	if log.Segments[0].Offset != olderSnapshotEnd {
		t.Errorf("got segments %v, want the first at offset %d", log.Segments, olderSnapshotEnd)
	}
	if !strings.HasSuffix(readAllBatches(t, onDisk), readAllBatches(t, log)) {
		t.Error("the log in the view differs from the end of the log on disk")
	}
	for _, err := range log.Records(metalog.Since(0), metalog.AllNoOps()) {
		must(t, err)
	}
}

// The leader logs an error for each request for a snapshot that does not exist.
func TestMissingSnapshotIsRequestedOnce(t *testing.T) {
	q, _, servers := newQuorum(t)
	var requests atomic.Int64
	simulate.Do(func() {
		q.KeepOnlySnapshot(newestSnapshotEnd)
		q.Restart(olderSnapshotEnd)
		q.Lie = func(req kmsg.Request, _ kmsg.Response) {
			if req.Key() == int16(kmsg.FetchSnapshot) {
				requests.Add(1)
			}
		}
	})

	shared := kafka.ViewOptions{MissingSnapshots: &kafka.MissingSnapshots{}}
	for _, options := range []kafka.ViewOptions{{OnlyState: true}, shared, shared} {
		cluster, err := kafka.Connect(kafka.Options{Servers: servers})
		must(t, err)
		view, err := kafka.OpenView(cluster, options)
		must(t, err)
		must(t, view.Close())
	}
	if got := requests.Load(); got != 1 {
		t.Errorf("got %d FetchSnapshot requests, want 1", got)
	}
}

// endOfBatches returns the offset that follows the last batch of log.
func endOfBatches(t *testing.T, log *metalog.Log) int64 {
	t.Helper()
	var end int64
	for b, err := range log.Batches(0) {
		must(t, err)
		end = b.NextOffset()
	}
	return end
}

func TestViewOmitsUncommittedRecords(t *testing.T) {
	q, _, servers := newQuorum(t)
	logEnd := q.HighWatermark
	committedEnd := logEnd - 10
	simulate.Do(func() { q.HighWatermark = committedEnd })
	log, err := openView(t, kafka.DefaultTimeout, servers...)
	must(t, err)
	if got := endOfBatches(t, log); got != committedEnd {
		t.Errorf("the log ends at offset %d, want %d", got, committedEnd)
	}

	// A new leader commits the rest, which is visible only when the directory is listed again.
	simulate.Do(func() {
		q.HighWatermark = logEnd
		q.Leader = 3
		q.Epoch++
	})
	if got := endOfBatches(t, log); got != committedEnd {
		t.Errorf("before Reopen, the log ends at offset %d, want %d", got, committedEnd)
	}
	log, err = log.Reopen()
	must(t, err)
	if got := endOfBatches(t, log); got != logEnd {
		t.Errorf("after Reopen, the log ends at offset %d, want %d", got, logEnd)
	}
	end, err := log.End()
	must(t, err)
	if end.Offset != logEnd {
		t.Errorf("End().Offset = %d, want %d", end.Offset, logEnd)
	}
}

// requestsPerSnapshot is the number of FetchSnapshot requests after which replaceSnapshots
// deletes a snapshot. With smallSnapshotChunk, a download takes more than that.
const (
	requestsPerSnapshot = 5
	smallSnapshotChunk  = 1000
)

// replaceSnapshots makes q serve one snapshot at a time, identified by its end offset. Each
// but the last is deleted while it is being downloaded. The result counts the FetchSnapshot
// requests.
func replaceSnapshots(q *simulate.Quorum, endOffsets []int64) *atomic.Int64 {
	var requests atomic.Int64
	q.MaxSnapshotChunk = smallSnapshotChunk
	q.KeepOnlySnapshot(endOffsets[0])

	// The simulated controllers call Lie for every response before they send it.
	q.Lie = func(req kmsg.Request, _ kmsg.Response) {
		if _, ok := req.(*kmsg.FetchSnapshotRequest); !ok {
			return
		}
		count := int(requests.Add(1))
		current := min(count/requestsPerSnapshot, len(endOffsets)-1)
		q.KeepOnlySnapshot(endOffsets[current])
	}
	return &requests
}

// A snapshot that takes many requests is read correctly, even if it is replaced meanwhile.
func TestSnapshotReplacedDuringDownload(t *testing.T) {
	load := func(servers []string) *image.Image {
		t.Helper()
		log, err := openView(t, kafka.DefaultTimeout, servers...)
		must(t, err)
		state, _, err := image.LoadSkippingDamage(log, image.End)
		must(t, err)
		return state
	}

	stable, _, stableServers := newQuorum(t)
	stable.MaxSnapshotChunk = smallSnapshotChunk
	want := load(stableServers)
	if want.Provenance.Offset < newestSnapshotEnd {
		t.Errorf("the image ends at offset %d, want at least %d", want.Provenance.Offset, newestSnapshotEnd)
	}

	changing, _, changingServers := newQuorum(t)
	replaceSnapshots(changing, []int64{olderSnapshotEnd, newestSnapshotEnd})
	got := load(changingServers)
	if got.Provenance != want.Provenance {
		t.Errorf("with a replaced snapshot, Provenance = %v, want %v", got.Provenance, want.Provenance)
	}
	if got.Topics.Len() != want.Topics.Len() {
		t.Errorf("with a replaced snapshot, got %d topics, want %d", got.Topics.Len(), want.Topics.Len())
	}
}

// If each snapshot is deleted before it has been read, the view gives up and explains why.
func TestSnapshotsRemovedTooSoon(t *testing.T) {
	q, _, servers := newQuorum(t)
	requests := replaceSnapshots(q, snapshotEnds)
	log, err := openView(t, kafka.DefaultTimeout, servers...)
	must(t, err)
	_, _, err = image.LoadSkippingDamage(log, image.End)
	checkError(t, err, "faster than they can be read")

	// The view must give up before the last snapshot, which is never deleted, is served.
	maxRequests := int64(requestsPerSnapshot * (len(snapshotEnds) - 1))
	if got := requests.Load(); got > maxRequests {
		t.Errorf("got %d FetchSnapshot requests, want at most %d", got, maxRequests)
	}
}

// A corrupt batch that follows valid ones is not requested again, because the leader would log
// an error.
func TestCorruptBatchIsNotRequestedAgain(t *testing.T) {
	const corruptOffset = newestSnapshotEnd + 3
	q, _, servers := newQuorum(t)
	corrupt := simulate.Lies(corruptOffset)["512 bytes are zero"]
	var requests atomic.Int64
	q.Lie = func(req kmsg.Request, resp kmsg.Response) {
		if fetch, ok := req.(*kmsg.FetchRequest); ok && fetch.Topics[0].Partitions[0].FetchOffset == corruptOffset {
			requests.Add(1)
		}
		corrupt(req, resp)
	}
	log, err := openView(t, kafka.DefaultTimeout, servers...)
	must(t, err)

	// The second load must fail in the same way without a request.
	for range 2 {
		_, _, err := image.LoadSkippingDamage(log, image.End)
		if damage, ok := errors.AsType[*kafka.DamageError](err); !ok || damage.Server == "" {
			t.Errorf("Load error = %v, want a DamageError that names the server", err)
		}
		checkError(t, err, fmt.Sprintf("at offset %d", corruptOffset))
	}
	if got := requests.Load(); got > 0 {
		t.Errorf("got %d requests for offset %d, want none", got, corruptOffset)
	}
}

// A response may take longer than the timeout as long as it makes progress.
func TestSlowConnection(t *testing.T) {
	const singleSegment = 1 << 40 // larger than any log
	dir := t.TempDir()
	must(t, simulate.Write(dir, simulate.Options{Size: mib, SegmentSize: singleSegment, Seed: 3}))
	q, err := simulate.NewQuorum(os.DirFS(dir), metalog.PartitionDir)
	must(t, err)
	q.Leader = 1

	synctest.Test(t, func(t *testing.T) {
		address := &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 9093}
		controller := q.Controller(1, address)
		server := &pipedServer{serve: func(conn net.Conn) { controller.Serve(&singleListener{conn: slowConn{conn}}) }}
		const timeout = 400 * time.Millisecond
		options := kafka.Options{Servers: []string{address.String()}, Timeout: timeout, Dial: server.dial}
		log, err := openViewWith(t, options)
		must(t, err)

		start := time.Now()
		if got := len(readAllBatches(t, log)); got < mib {
			t.Errorf("read %d bytes, want at least 1 MiB", got)
		}
		if elapsed := time.Since(start); elapsed < time.Second {
			t.Errorf("reading took %v, want at least 1s so that it exceeds the timeout", elapsed)
		}
	})
}

// slowConn pauses for 100 ms after every 64 KiB of a write, so that one MiB takes a second
// and a half.
type slowConn struct{ net.Conn }

func (c slowConn) Write(b []byte) (int, error) {
	written := 0
	for chunk := range slices.Chunk(b, 64*kib) {
		if written > 0 {
			time.Sleep(100 * time.Millisecond)
		}
		n, err := c.Conn.Write(chunk)
		written += n
		if err != nil {
			return written, err
		}
	}
	return written, nil
}
