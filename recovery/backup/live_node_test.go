package backup_test

import (
	"context"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

const (
	liveNodeID = 7

	// firstTimestamp is the time of the batch at offset 0, in Unix milliseconds.
	firstTimestamp = 1_700_000_000_000

	// dataAttributes are the attributes of a batch that is not a control batch.
	dataAttributes = 0

	// These delays give a concurrent backup time to see the intermediate states of the log.
	maxDelayAfterWrite     = 100 * time.Microsecond
	maxDelayBetweenChanges = 200 * time.Microsecond
)

// liveNode writes a metadata log as Kafka does. It appends batches, rolls segments,
// writes snapshots, deletes the files that they make obsolete, and truncates its log
// after elections.
type liveNode struct {
	t    *testing.T
	dir  string // the directory of the metadata log
	rand *rand.Rand

	epoch     int64          // the current leader epoch
	endOffset int64          // the offset of the next record
	segments  []int64        // the base offset of each segment
	batches   []batchInfo    // the batches in the active segment
	snapshots []metalog.Name // from oldest to newest
	topics    []liveTopic    // in the order of creation

	mu     sync.Mutex          // guards states
	states map[logEnd][]string // the sorted topic names at each past end of the log
}

// liveTopic is a topic in the log of a liveNode.
type liveTopic struct {
	name   string
	id     metadata.UUID
	offset int64 // of the record that created the topic
}

// newLiveTopic returns a topic whose name and ID are unique to the epoch and the offset.
func newLiveTopic(epoch, offset int64) liveTopic {
	topic := liveTopic{name: fmt.Sprintf("topic-%d-%d", epoch, offset), offset: offset}
	binary.BigEndian.PutUint64(topic.id[:8], uint64(epoch))
	binary.BigEndian.PutUint64(topic.id[8:], uint64(offset))
	return topic
}

// encode returns the record that creates the topic.
func (topic liveTopic) encode() record.Record {
	body := metadata.NewTopicRecord()
	body.Name = topic.name
	body.TopicId = topic.id
	return record.Record{Value: metadata.AppendFramed(nil, body, 0)}
}

// controlRecord returns the control record that contains body.
func controlRecord(body metadata.Control) record.Record {
	return record.Record{Key: record.ControlKey(body.ControlType()), Value: body.Append(nil, 0)}
}

// encodeBatch returns a batch that contains records, starting at offset base.
func encodeBatch(base, epoch int64, attributes int16, records ...record.Record) []byte {
	batch := record.NewBatch(base, int32(epoch), firstTimestamp+base)
	batch.Attributes = attributes
	for i := range records {
		records[i].OffsetDelta = int64(i)
	}
	return record.AppendBatch(nil, batch, records)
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
	return n.path(metalog.SegmentName(n.segments[len(n.segments)-1]))
}

// appendBatch appends a batch in two writes, so that a reader can see an incomplete
// batch.
func (n *liveNode) appendBatch(attributes int16, records ...record.Record) {
	data := encodeBatch(n.endOffset, n.epoch, attributes, records...)

	f, err := os.OpenFile(n.activeSegment(), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	must(n.t, err)
	info, err := f.Stat()
	must(n.t, err)
	n.batches = append(n.batches, batchInfo{offset: n.endOffset, position: info.Size()})

	splitAt := n.rand.IntN(len(data))
	n.endOffset += int64(len(records))
	n.recordState()
	for _, part := range [][]byte{data[:splitAt], data[splitAt:]} {
		_, err = f.Write(part)
		must(n.t, err)
		n.sleepUpTo(maxDelayAfterWrite)
	}

	must(n.t, f.Close())
}

// recordState remembers the current topics for topicsAt. It must be called before the
// batch is written, because a backup may read the batch immediately.
func (n *liveNode) recordState() {
	var names []string
	for _, topic := range n.topics {
		names = append(names, topic.name)
	}
	slices.Sort(names)

	n.mu.Lock()
	defer n.mu.Unlock()
	n.states[logEnd{offset: n.endOffset, epoch: n.epoch}] = names
}

// elect starts a new epoch.
func (n *liveNode) elect() {
	n.epoch++
	quorum := metalog.Quorum{
		LeaderID:    liveNodeID,
		LeaderEpoch: int32(n.epoch),
		VotedID:     -1, // no vote
		Voters:      []int32{liveNodeID},
	}
	must(n.t, os.WriteFile(n.path("quorum-state.tmp"), quorum.Marshal(), 0o600))
	must(n.t, os.Rename(n.path("quorum-state.tmp"), n.path("quorum-state")))

	n.appendBatch(record.ControlAttributes, controlRecord(&metadata.LeaderChangeMessage{LeaderId: liveNodeID}))
}

// createTopics appends a batch that creates up to five topics.
func (n *liveNode) createTopics() {
	const maxTopics = 5
	count := 1 + n.rand.Int64N(maxTopics)

	var records []record.Record
	for i := range count {
		topic := newLiveTopic(n.epoch, n.endOffset+i)
		n.topics = append(n.topics, topic)
		records = append(records, topic.encode())
	}
	n.appendBatch(dataAttributes, records...)
}

// roll starts a new segment, unless the active segment is empty.
func (n *liveNode) roll() {
	if n.segments[len(n.segments)-1] == n.endOffset {
		return
	}

	n.segments = append(n.segments, n.endOffset)
	n.batches = nil
	f, err := os.Create(n.activeSegment())
	must(n.t, err)
	must(n.t, f.Close())
}

// truncate removes up to three batches from the active segment and starts a new epoch. It
// does nothing if a snapshot includes any of these batches.
func (n *liveNode) truncate() {
	const maxRemoved = 3
	if len(n.batches) <= maxRemoved {
		return
	}

	removed := 1 + n.rand.IntN(maxRemoved)
	kept := len(n.batches) - removed
	firstRemoved := n.batches[kept]
	if n.snapshotEnd() > firstRemoved.offset {
		return
	}

	n.batches = n.batches[:kept]
	n.topics = slices.DeleteFunc(n.topics, func(topic liveTopic) bool { return topic.offset >= firstRemoved.offset })
	must(n.t, os.Truncate(n.activeSegment(), firstRemoved.position))
	n.endOffset = firstRemoved.offset
	n.elect()
}

// snapshotEnd returns the end offset of the newest snapshot, or 0 if there is none.
func (n *liveNode) snapshotEnd() int64 {
	if len(n.snapshots) == 0 {
		return 0
	}
	return n.snapshots[len(n.snapshots)-1].Offset
}

// encodeSnapshot returns a snapshot of the current topics.
func (n *liveNode) encodeSnapshot() []byte {
	var records []record.Record
	for _, topic := range n.topics {
		records = append(records, topic.encode())
	}

	data := encodeBatch(0, n.epoch, record.ControlAttributes, controlRecord(&metadata.SnapshotHeaderRecord{}))
	if len(records) > 0 {
		data = append(data, encodeBatch(1, n.epoch, dataAttributes, records...)...)
	}
	footer := controlRecord(&metadata.SnapshotFooterRecord{})
	footerOffset := int64(1 + len(records))
	return append(data, encodeBatch(footerOffset, n.epoch, record.ControlAttributes, footer)...)
}

// writeSnapshot writes a snapshot of the current state and deletes obsolete files.
func (n *liveNode) writeSnapshot() {
	if n.snapshotEnd() == n.endOffset {
		return
	}

	name := metalog.ParseName(metalog.SnapshotName(n.endOffset, int32(n.epoch)))
	must(n.t, os.WriteFile(n.path(name.Base+".part"), n.encodeSnapshot(), 0o600))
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

	// The first segment is obsolete if the second one starts within the older snapshot.
	for len(n.segments) > 1 && n.segments[1] <= n.snapshots[0].Offset {
		n.remove(metalog.SegmentName(n.segments[0]))
		n.segments = n.segments[1:]
	}
}

// remove deletes a file as Kafka does, by renaming it first.
func (n *liveNode) remove(base string) {
	must(n.t, os.Rename(n.path(base), n.path(base+".deleted")))
	must(n.t, os.Remove(n.path(base+".deleted")))
}

// start changes the log at random in a new goroutine. The returned function stops that
// goroutine and waits for it. It may be called more than once.
func (n *liveNode) start() (stop func()) {
	ctx, cancel := context.WithCancel(n.t.Context())
	done := make(chan struct{})
	go func() {
		defer close(done)
		for ctx.Err() == nil {
			n.makeRandomChange()
			n.sleepUpTo(maxDelayBetweenChanges)
		}
	}()

	return func() {
		cancel()
		<-done
	}
}

// makeRandomChange changes the log once. Most changes append a batch.
func (n *liveNode) makeRandomChange() {
	// The probability of each change, in percent. The remaining changes are snapshots.
	const (
		appendPercent   = 70
		rollPercent     = 12
		truncatePercent = 10
	)

	switch draw := n.rand.IntN(100); {
	case draw < appendPercent:
		n.createTopics()
	case draw < appendPercent+rollPercent:
		n.roll()
	case draw < appendPercent+rollPercent+truncatePercent:
		n.truncate()
	default:
		n.writeSnapshot()
	}
}

// sleepUpTo sleeps for a random whole number of microseconds that is less than limit.
func (n *liveNode) sleepUpTo(limit time.Duration) {
	microseconds := n.rand.IntN(int(limit.Microseconds()))
	time.Sleep(time.Duration(microseconds) * time.Microsecond)
}

// topicsAt returns the sorted topic names that the node had when its log ended at end, and
// whether the log ever ended there. It may be called while the node is running.
func (n *liveNode) topicsAt(end logEnd) (names []string, found bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	names, found = n.states[end]
	return names, found
}
