package backup_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/rescue/backup"
)

const (
	liveNodeID = 7

	// firstTimestamp is the time of the batch at offset 0, in Unix milliseconds.
	firstTimestamp = 1_700_000_000_000
)

// liveNode writes a metadata log as Kafka does. It appends batches, rolls segments,
// writes snapshots, deletes the files that they make obsolete, and truncates its log
// after elections.
type liveNode struct {
	t    *testing.T
	dir  string // the directory of the metadata log
	rand *rand.Rand

	epoch     int64
	next      int64       // the log end offset
	segments  []int64     // the base offset of each segment
	batches   []batchInfo // the batches in the active segment
	snapshots []metalog.Name
	topics    []string // topics[i] was created at offsets[i]
	offsets   []int64

	mu     sync.Mutex          // guards states
	states map[logEnd][]string // the topics that existed at each end that the log has had
}

// logEnd identifies a state of the log by its end offset and its last epoch.
type logEnd struct {
	offset int64
	epoch  int64
}

// batchInfo locates a batch in the active segment.
type batchInfo struct {
	offset   int64
	position int64 // in bytes
}

// newLiveNode creates the log directory of a node and starts its first epoch.
func newLiveNode(t *testing.T, seed uint64) *liveNode {
	t.Helper()
	root := t.TempDir()
	n := &liveNode{
		t:      t,
		dir:    filepath.Join(root, metalog.PartitionDir),
		rand:   rand.New(rand.NewPCG(seed, 1)),
		states: map[logEnd][]string{},
	}

	must(t, os.Mkdir(n.dir, 0o755))
	properties := fmt.Sprintf("version=1\nnode.id=%d\ncluster.id=AAAAAAAAQACAAAAAAAAACQ\n", liveNodeID)
	must(t, os.WriteFile(filepath.Join(root, "meta.properties"), []byte(properties), 0o600))
	topicID := "version: 0\ntopic_id: AAAAAAAAAAAAAAAAAAAAAQ"
	must(t, os.WriteFile(n.path("partition.metadata"), []byte(topicID), 0o600))

	n.segments = []int64{0}
	n.elect()
	return n
}

// must fails the test and stops the calling goroutine if err is not nil. Unlike t.Fatal,
// it may be called from any goroutine.
func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Error(err)
		runtime.Goexit()
	}
}

func (n *liveNode) path(base string) string { return filepath.Join(n.dir, base) }

// activeSegment returns the path of the last segment.
func (n *liveNode) activeSegment() string {
	return n.path(fmt.Sprintf("%020d.log", n.segments[len(n.segments)-1]))
}

// appendBatch appends a batch in two writes, so that a reader can see an incomplete
// batch.
func (n *liveNode) appendBatch(attributes int16, records ...record.Record) {
	b := record.NewBatch(n.next, int32(n.epoch), firstTimestamp+n.next)
	b.Attributes = attributes
	for i := range records {
		records[i].OffsetDelta = int64(i)
	}

	data := record.AppendBatch(nil, b, records)

	f, err := os.OpenFile(n.activeSegment(), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	must(n.t, err)
	info, err := f.Stat()
	must(n.t, err)
	n.batches = append(n.batches, batchInfo{offset: n.next, position: info.Size()})

	splitAt := n.rand.IntN(len(data))
	n.next += int64(len(records))
	n.recordState()
	for _, part := range [][]byte{data[:splitAt], data[splitAt:]} {
		_, err = f.Write(part)
		must(n.t, err)
		time.Sleep(time.Duration(n.rand.IntN(100)) * time.Microsecond)
	}

	must(n.t, f.Close())
}

// recordState records the current topics. It must be called before they are written to
// the log.
func (n *liveNode) recordState() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.states[logEnd{offset: n.next, epoch: n.epoch}] = slices.Clone(n.topics)
}

// elect starts a new epoch.
func (n *liveNode) elect() {
	n.epoch++
	quorum := metalog.Quorum{
		LeaderID:    liveNodeID,
		LeaderEpoch: int32(n.epoch),
		VotedID:     -1,
		Voters:      []int32{liveNodeID},
	}
	must(n.t, os.WriteFile(n.path("quorum-state.tmp"), quorum.Marshal(), 0o600))
	must(n.t, os.Rename(n.path("quorum-state.tmp"), n.path("quorum-state")))

	message := &metadata.LeaderChangeMessage{LeaderId: liveNodeID}
	control := record.Record{Key: record.ControlKey(message.ControlType()), Value: message.Append(nil, 0)}
	n.appendBatch(record.ControlAttributes, control)
}

// createTopics appends a batch that creates up to five topics.
func (n *liveNode) createTopics() {
	var records []record.Record
	for range 1 + n.rand.IntN(5) {
		topic := metadata.NewTopicRecord()
		topic.Name = fmt.Sprintf("topic-%d-%d", n.epoch, n.next+int64(len(records)))

		// Derive a unique topic ID from the epoch and the offset.
		topic.TopicId[0] = 1
		topic.TopicId[7] = byte(n.epoch)
		for i := range 7 {
			topic.TopicId[15-i] = byte((n.next + int64(len(records))) >> (8 * i))
		}

		n.topics = append(n.topics, topic.Name)
		n.offsets = append(n.offsets, n.next+int64(len(records)))
		records = append(records, record.Record{Value: metadata.AppendFramed(nil, topic, 0)})
	}
	n.appendBatch(0, records...)
}

// roll starts a new segment, unless the active segment is empty.
func (n *liveNode) roll() {
	if n.segments[len(n.segments)-1] == n.next {
		return
	}

	n.segments = append(n.segments, n.next)
	n.batches = nil
	f, err := os.Create(n.activeSegment())
	must(n.t, err)
	must(n.t, f.Close())
}

// truncate removes up to three batches from the active segment and starts a new epoch. It
// does nothing if a snapshot includes any of these batches.
func (n *liveNode) truncate() {
	if len(n.batches) < 4 {
		return
	}

	at := n.batches[len(n.batches)-1-n.rand.IntN(3)]
	if len(n.snapshots) > 0 && n.snapshots[len(n.snapshots)-1].Offset > at.offset {
		return
	}
	for len(n.offsets) > 0 && n.offsets[len(n.offsets)-1] >= at.offset {
		n.offsets = n.offsets[:len(n.offsets)-1]
		n.topics = n.topics[:len(n.topics)-1]
	}

	for n.batches[len(n.batches)-1].offset >= at.offset {
		n.batches = n.batches[:len(n.batches)-1]
	}
	must(n.t, os.Truncate(n.activeSegment(), at.position))
	n.next = at.offset
	n.elect()
}

// writeSnapshot writes a snapshot of the current state and deletes obsolete files.
func (n *liveNode) writeSnapshot() {
	if len(n.snapshots) > 0 && n.snapshots[len(n.snapshots)-1].Offset == n.next {
		return
	}

	name := metalog.ParseName(metalog.SnapshotName(n.next, int32(n.epoch)))
	header := &metadata.SnapshotHeaderRecord{}
	footer := &metadata.SnapshotFooterRecord{}
	control := func(body metadata.Control) []record.Record {
		return []record.Record{{Key: record.ControlKey(body.ControlType()), Value: body.Append(nil, 0)}}
	}

	batch := func(dst []byte, offset int64, attributes int16, records []record.Record) []byte {
		b := record.NewBatch(offset, name.Epoch, firstTimestamp)
		b.Attributes = attributes
		return record.AppendBatch(dst, b, records)
	}

	data := batch(nil, 0, record.ControlAttributes, control(header))
	var records []record.Record
	for i, topic := range n.topics {
		rec := metadata.NewTopicRecord()
		rec.Name = topic
		rec.TopicId[0] = 2
		rec.TopicId[14] = byte(i >> 8)
		rec.TopicId[15] = byte(i)
		records = append(records, record.Record{OffsetDelta: int64(i), Value: metadata.AppendFramed(nil, rec, 0)})
	}
	if len(records) > 0 {
		data = batch(data, 1, 0, records)
	}

	data = batch(data, int64(1+len(records)), record.ControlAttributes, control(footer))
	must(n.t, os.WriteFile(n.path(name.Base+".part"), data, 0o600))
	must(n.t, os.Rename(n.path(name.Base+".part"), n.path(name.Base)))
	n.snapshots = append(n.snapshots, name)
	n.deleteObsoleteFiles()
}

// deleteObsoleteFiles keeps two snapshots and the segments that the older snapshot needs.
func (n *liveNode) deleteObsoleteFiles() {
	for len(n.snapshots) > 2 {
		n.remove(n.snapshots[0].Base)
		n.snapshots = n.snapshots[1:]
	}

	for len(n.segments) > 1 && n.segments[1] <= n.snapshots[0].Offset {
		n.remove(fmt.Sprintf("%020d.log", n.segments[0]))
		n.segments = n.segments[1:]
	}
}

// remove deletes a file as Kafka does, by renaming it first.
func (n *liveNode) remove(base string) {
	must(n.t, os.Rename(n.path(base), n.path(base+".deleted")))
	must(n.t, os.Remove(n.path(base+".deleted")))
}

// run changes the log at random until stop is closed.
func (n *liveNode) run(stop <-chan struct{}) {
	for {
		select {
		case <-stop:
			return
		default:
		}

		switch percentile := n.rand.IntN(100); {
		case percentile < 70:
			n.createTopics()
		case percentile < 82:
			n.roll()
		case percentile < 92:
			n.truncate()
		default:
			n.writeSnapshot()
		}

		time.Sleep(time.Duration(n.rand.IntN(200)) * time.Microsecond)
	}
}

// TestBackupOfRunningNode takes backups while a node changes its files far more often
// than a real node does. Each backup must contain a state that the node really had.
func TestBackupOfRunningNode(t *testing.T) {
	n := newLiveNode(t, 42)
	stop := make(chan struct{})
	done := make(chan struct{})
	go func() {
		defer close(done)
		n.run(stop)
	}()

	root := os.DirFS(filepath.Dir(n.dir))
	var retries, gaveUp, snapshots, cuts int

	// Vary the options, so that the backups cover whole logs and different pauses.
	deadline := time.Now().Add(4 * time.Second)
	const minRounds = 20
	rounds := 0
	for ; time.Now().Before(deadline) || rounds < minRounds; rounds++ {
		got, err := takeBackup(t, root, metalog.PartitionDir, backup.Options{
			Whole: rounds%3 == 0,
			Pause: func(int) {
				retries++
				time.Sleep(time.Duration(rounds%5) * time.Millisecond)
			},
		})
		if strings.Contains(fmt.Sprint(err), "changed during each of") {
			gaveUp++
			continue
		}
		if err != nil {
			t.Errorf("backup %d: %v", rounds, err)
			break
		}
		if got.details.Snapshot != "" {
			snapshots++
		}
		if got.details.Cut != nil {
			cuts++
		}

		n.checkBackup(got)
	}
	close(stop)
	<-done
	t.Logf("%d backups: %d with a snapshot, %d cut within a batch, %d attempts were repeated, %d given up, "+
		"%d topics, epoch %d",
		rounds, snapshots, cuts, retries, gaveUp, len(n.topics), n.epoch)
	if gaveUp > rounds/2 {
		t.Errorf("%d of %d backups gave up, want at most half", gaveUp, rounds)
	}
	if snapshots == 0 {
		t.Errorf("none of %d backups had a snapshot, want at least 1", rounds)
	}
}

// checkBackup checks that a backup has the topics that the node had at the same offset
// and epoch.
func (n *liveNode) checkBackup(got *openBackup) {
	n.t.Helper()
	const pastEndOfLog = 1 << 62
	img := loadImage(n.t, got.FS, metalog.PartitionDir, pastEndOfLog)
	names := img.Topics.Names()

	end := logEnd{offset: got.details.EndOffset, epoch: int64(got.details.LastEpoch)}
	n.mu.Lock()
	want, known := n.states[end]
	want = slices.Clone(want)
	n.mu.Unlock()

	slices.Sort(names)
	slices.Sort(want)
	if !known {
		n.t.Errorf("the backup ends at %+v, where the node's log never ended", end)
	} else if !slices.Equal(names, want) {
		n.t.Errorf("topics at %+v = %q, want %q", end, names, want)
	}
	if got.details.NodeID != liveNodeID {
		n.t.Errorf("node ID = %d, want %d", got.details.NodeID, liveNodeID)
	}
	if got.details.Objects.Topics != len(names) {
		n.t.Errorf("number of topics = %d, want %d", got.details.Objects.Topics, len(names))
	}
}
