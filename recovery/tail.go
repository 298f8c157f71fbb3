package recovery

import (
	"crypto/sha256"
	"encoding/hex"
	"hash"
	"io"
	"iter"
	"math"

	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/recovery/reconcile"
)

// A batch ends at whichever of these limits it reaches first. Kafka accepts metadata
// batches of up to 8 MiB.
const (
	maxBatchRecords = 1000
	maxBatchBytes   = 512 << 10
)

// A Tail is the batches that a recovery appends to a metadata log, in a new Raft epoch.
// It has a record for every partition, so the batches are generated each time they are
// read instead of being kept in memory.
type Tail struct {
	Offset  int64   // the offset of the first record
	Epoch   int32   // the Raft epoch of every batch
	Advance Advance // how far the tail advances producer IDs and partition epochs

	time    int64              // the timestamp of every record, in ms since 1970
	control []metadata.Control // the first batch, which starts the epoch
	base    *replayed          // the state before Offset

	topics     []metadata.Record             // create the topics that are adopted from the brokers' disks
	partitions iter.Seq[reconcile.Partition] // the new state of all partitions, before the advance
	changes    [][]byte                      // framed metadata records that follow the partitions
	retention  Retention                     // its records follow the changes
}

// nextSeedEpoch returns the Raft epoch of a recovery, given the latest known epoch.
func nextSeedEpoch(last int32) (int32, error) {
	if last > math.MaxInt32-2*EpochStep {
		return 0, conflictError("omit the metadata log that has this epoch from the arguments; the value is corrupt "+
			"or was edited manually",
			"cannot start a new epoch because epoch %d is too close to the maximum", last)
	}

	// Round up to a multiple of EpochStep, leaving room for the elections that the lost
	// voters may have held after last.
	const minGap = EpochStep / 10
	steps := (max(last, 0)+minGap)/EpochStep + 1
	return steps * EpochStep, nil
}

// leaderChange returns the control record with which leader starts an epoch.
func leaderChange(leader int32, voters []int32) *metadata.LeaderChangeMessage {
	message := &metadata.LeaderChangeMessage{
		LeaderId:       leader,
		GrantingVoters: []metadata.LeaderChangeVoter{{VoterId: leader}},
	}
	for _, id := range voters {
		message.Voters = append(message.Voters, metadata.LeaderChangeVoter{VoterId: id})
	}
	return message
}

// encode generates the tail, the snapshot that follows it, or both. Most of their records are the same,
// and take seconds to compute for a large cluster. Either function can be nil; see [batchWriter].
func (t *Tail) encode(yieldLog, yieldSnapshot func([]byte) bool) {
	log := &batchWriter{out: metalog.BatchBuilder{Next: t.Offset, Epoch: t.Epoch}, time: t.time, yield: yieldLog}
	snapshot := &batchWriter{out: metalog.BatchBuilder{Epoch: t.Epoch}, time: t.time, yield: yieldSnapshot}
	t.beginLog(log)
	t.beginSnapshot(snapshot)

	for value, isChange := range t.Advance.records(t.base.state, t.partitions) {
		if log.isDone() && snapshot.isDone() {
			return
		}
		if isChange {
			log.add(value)
		}
		snapshot.add(value)
	}
	log.endBatch()
	snapshot.endBatch()

	for value := range t.changeRecords {
		log.add(value)
		snapshot.add(value)
	}
	log.endBatch()
	snapshot.addControl(&metadata.SnapshotFooterRecord{})
}

// beginLog writes the records that start the epoch and create the adopted topics.
func (t *Tail) beginLog(log *batchWriter) {
	log.addControl(t.control...)

	// Abort an unfinished transaction first. Inside it, the records would have no effect, and
	// a snapshot must not end inside a transaction.
	hasRecords := t.Advance != Advance{} || len(t.changes) > 0 || len(t.retention.Suspended) > 0
	if t.base.openTransaction >= 0 && (hasRecords || t.hasSnapshot()) {
		log.add(metadata.AppendFramed(nil, &metadata.AbortTransactionRecord{}, 0))
	}
	for _, topicRecord := range t.topics {
		log.add(metadata.AppendFramed(nil, topicRecord, 0))
	}
}

// changeRecords yields the framed metadata records that follow the partitions.
func (t *Tail) changeRecords(yield func([]byte) bool) {
	for _, change := range t.changes {
		if !yield(change) {
			return
		}
	}
	t.retention.records(yield)
}

// batches yields the encoded batches. Each is valid until the next one is yielded.
func (t *Tail) batches(yield func([]byte) bool) {
	t.encode(yield, nil)
}

// batchWriter groups records into batches.
type batchWriter struct {
	out  metalog.BatchBuilder
	time int64

	// yield receives each batch, which is valid only during the call. If it is nil or has
	// returned false, the writer discards all records.
	yield func([]byte) bool

	values [][]byte // the records of the current batch
	copied []byte   // the memory of values
}

func (w *batchWriter) isDone() bool { return w.yield == nil }

// add copies a framed metadata record into the current batch.
func (w *batchWriter) add(value []byte) {
	if w.isDone() {
		return
	}
	w.copied = append(w.copied, value...)
	w.values = append(w.values, w.copied[len(w.copied)-len(value):])
	if len(w.values) >= maxBatchRecords || len(w.copied) >= maxBatchBytes {
		w.endBatch()
	}
}

// addControl writes control records as a batch of their own.
func (w *batchWriter) addControl(records ...metadata.Control) {
	w.endBatch()
	w.out.Control(w.time, records...)
	w.flush()
}

// endBatch writes the current batch, unless it is empty.
func (w *batchWriter) endBatch() {
	if len(w.values) == 0 {
		return
	}
	w.out.Values(w.time, w.values...)
	w.values = w.values[:0]
	w.copied = w.copied[:0]
	w.flush()
}

func (w *batchWriter) flush() {
	if !w.isDone() && !w.yield(w.out.Data) {
		w.yield = nil
	}
	w.out.Data = w.out.Data[:0]
}

// tailExtent describes the encoded batches of a tail.
type tailExtent struct {
	endOffset int64
	size      int64  // in bytes
	crc       uint32 // the value of Seed.CRC
}

// measure adds the batches to checksum, and returns their extent. If the seed ends with a snapshot,
// it also returns that file.
func (t *Tail) measure(checksum hash.Hash) (extent tailExtent, snapshots []stage.File) {
	measureLog := func(data []byte) bool {
		checksum.Write(data)
		header, _ := record.ParseHeader(data) // cannot fail: the batch was just encoded
		extent.endOffset = header.NextOffset()
		extent.size += int64(len(data))
		extent.crc = addCRC(extent.crc, &header)
		return true
	}
	if !t.hasSnapshot() {
		t.encode(measureLog, nil)
		return extent, nil
	}

	snapshot := stage.File{Mode: stage.Secret, Open: t.openSnapshot}
	snapshotChecksum := sha256.New()
	t.encode(measureLog, func(data []byte) bool {
		snapshotChecksum.Write(data)
		snapshot.Size += int64(len(data))
		return true
	})
	snapshot.SHA256 = hex.EncodeToString(snapshotChecksum.Sum(nil))
	snapshot.Path = metadataFolder + metalog.SnapshotName(extent.endOffset, t.Epoch)
	return extent, []stage.File{snapshot}
}

// Open returns a reader of the batches, as they appear in a log segment.
func (t *Tail) Open() io.ReadCloser {
	return openBatches(t.batches)
}

// openBatches returns a reader that generates the batches as they are read.
func openBatches(batches iter.Seq[[]byte]) io.ReadCloser {
	next, stop := iter.Pull(batches)
	return &batchReader{next: next, stop: stop}
}

// batchReader reads the chunks that a pull iterator yields. unread is the rest of the
// current chunk.
type batchReader struct {
	next   func() ([]byte, bool)
	stop   func()
	unread []byte
}

func (r *batchReader) Read(p []byte) (int, error) {
	if len(r.unread) == 0 {
		var ok bool
		r.unread, ok = r.next()
		if !ok {
			return 0, io.EOF
		}
	}
	n := copy(p, r.unread)
	r.unread = r.unread[n:]
	return n, nil
}

func (r *batchReader) Close() error {
	r.stop()
	return nil
}
