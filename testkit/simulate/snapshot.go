package simulate

import (
	"bufio"
	"errors"
	"io"
	"os"
	"path/filepath"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

const (
	// maxBatchBytes is the limit on the size of a batch in org.apache.kafka.raft.KafkaRaftClient.
	maxBatchBytes = 8 << 20
	// snapshotBatchBytes is the total size of the records at which a snapshot batch ends.
	// It leaves room for headers.
	snapshotBatchBytes = maxBatchBytes * 9 / 10
)

// writeSnapshot writes the current state of the cluster as a snapshot at the log end offset.
func (c *cluster) writeSnapshot() error {
	file, err := os.Create(filepath.Join(c.log.dir, metalog.SnapshotName(c.log.Next, c.log.Epoch)))
	if err != nil {
		return err
	}

	out := bufio.NewWriterSize(file, writeBufferSize)
	w := &snapshotWriter{out: out, batches: metalog.BatchBuilder{Epoch: c.log.Epoch}, timestamp: c.now}
	w.writeControl(&metadata.SnapshotHeaderRecord{LastContainedLogTimestamp: c.now})
	c.addState(w)
	w.writeControl(&metadata.SnapshotFooterRecord{})

	return errors.Join(w.err, out.Flush(), file.Close())
}

// addState adds the records that recreate the cluster's state, in the order in which
// org.apache.kafka.image.MetadataImage writes them.
func (c *cluster) addState(w *snapshotWriter) {
	w.addRecord(metadataVersionRecord, defaultRecordVersion)
	for i := range c.brokers {
		w.addRecord(&c.brokers[i].registration, registerBrokerRecordVersion)
	}

	for i := range c.topics {
		t := &c.topics[i]
		w.addRecord(&metadata.TopicRecord{Name: t.name, TopicId: t.id}, defaultRecordVersion)
		for index := range t.partitions {
			w.addRecord(c.partitionRecord(t, index), partitionRecordVersion)
		}
	}

	for _, t := range c.topics {
		w.addLatest(t.configs)
	}
	w.addLatest(c.settings)
}

// snapshotWriter groups the records of a snapshot into batches and writes them to out.
type snapshotWriter struct {
	out       io.Writer
	batches   metalog.BatchBuilder
	timestamp int64 // of all batches, in milliseconds since the Unix epoch

	pending     [][]byte // the encoded records of the next batch
	pendingSize int
	err         error // the first write error
}

func (w *snapshotWriter) addRecord(rec metadata.Record, version int16) {
	w.addEncoded(metadata.AppendFramed(nil, rec, version))
}

// addLatest adds records in the order of their keys, so that snapshots are reproducible.
func (w *snapshotWriter) addLatest(records latestRecords) {
	for _, key := range sliceutil.SortedKeys(records) {
		w.addEncoded(records[key])
	}
}

func (w *snapshotWriter) addEncoded(value []byte) {
	w.pending = append(w.pending, value)
	w.pendingSize += len(value)
	if w.pendingSize > snapshotBatchBytes {
		w.flush()
	}
}

// writeControl writes the pending records, and then a batch with one control record.
func (w *snapshotWriter) writeControl(rec metadata.Control) {
	w.flush()
	w.batches.Control(w.timestamp, rec)
	w.flush()
}

// flush encodes the pending records as a batch and writes all encoded batches.
func (w *snapshotWriter) flush() {
	if len(w.pending) > 0 {
		w.batches.Values(w.timestamp, w.pending...)
	}
	if w.err == nil {
		_, w.err = w.out.Write(w.batches.Data)
	}

	w.batches.Data = w.batches.Data[:0]
	w.pending = w.pending[:0]
	w.pendingSize = 0
}
