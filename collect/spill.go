// This file moves the replicas of a log directory to a temporary file and back. The format
// is private to one process, so it has no version.

package collect

import (
	"fmt"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/internal/varint"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// spilledReplicas locates the replicas and checkpoints of one directory in a spool.
type spilledReplicas struct {
	spool  *inputfs.Spool
	offset int64 // in bytes
	size   int64 // in bytes
	count  int   // the number of replicas
}

// Spill moves [Contents.Replicas] and [Contents.Checkpoints] out of memory, because the
// replicas of a large cluster need gigabytes. Both fields are nil afterward, so everything
// that reads them must call [Directory.Load] first. The spool must stay open until then,
// and must not have concurrent writers.
func (d *Directory) Spill(spool *inputfs.Spool) error {
	contents := d.Contents.Value
	if !d.Contents.Known() || len(contents.Replicas) == 0 {
		return nil
	}

	// The checkpoints follow the replicas and extend to the end, so they need no count.
	var data varint.Writer
	for _, replica := range contents.Replicas {
		encodeReplica(&data, replica)
	}
	for name, checkpoint := range contents.Checkpoints {
		data.Text(name)
		data.Int(checkpoint.RecoveryPoint)
		data.Int(checkpoint.HighWatermark)
	}

	offset := spool.Size()
	if _, err := spool.Write(data); err != nil {
		return err
	}
	contents.spilled = &spilledReplicas{
		spool:  spool,
		offset: offset,
		size:   int64(len(data)),
		count:  len(contents.Replicas),
	}
	contents.Replicas = nil
	contents.Checkpoints = nil
	return nil
}

// Load returns the directory with its replicas and checkpoints in memory. After
// [Directory.Spill], the result is a new copy on each call, and d remains spilled.
func (d *Directory) Load() (*Directory, error) {
	if !d.Contents.Known() || d.Contents.Value.spilled == nil {
		return d, nil
	}

	spilled := d.Contents.Value.spilled
	data := make(varint.Reader, spilled.size)
	if _, err := spilled.spool.ReadAt(data, spilled.offset); err != nil {
		return nil, fmt.Errorf("cannot read the replica list of log directory %q from a temporary file: %w",
			d.Path, err)
	}

	contents := *d.Contents.Value
	contents.spilled = nil
	contents.Replicas = make([]*Replica, spilled.count)
	for i := range contents.Replicas {
		contents.Replicas[i] = decodeReplica(&data)
	}
	contents.Checkpoints = make(map[string]Checkpoint, spilled.count)
	for len(data) > 0 {
		name := data.Text()
		contents.Checkpoints[name] = Checkpoint{RecoveryPoint: data.Int(), HighWatermark: data.Int()}
	}

	loaded := *d
	loaded.Contents.Value = &contents
	return &loaded, nil
}

// ReplicaCount returns the number of replicas, even after [Directory.Spill].
func (c *Contents) ReplicaCount() int {
	if c.spilled != nil {
		return c.spilled.count
	}
	return len(c.Replicas)
}

// encodeReplica encodes the fields in the order in which decodeReplica decodes them.
func encodeReplica(w *varint.Writer, replica *Replica) {
	w.Text(replica.Name)
	w.Text(replica.Topic)
	w.Int32(replica.Partition)
	*w = append(*w, replica.TopicID[:]...)
	w.Int(replica.FirstSegmentOffset)
	w.Int(replica.EndOffset)
	w.Int(replica.TrailingGap)
	w.Int32(replica.LastBatchEpoch)
	w.Int32(replica.LatestEpoch)
	w.Text(replica.UntrimmedSegment)
	w.Flags(replica.HasRecords, replica.HasNoSegment, replica.HasNoIndex,
		replica.LacksEpochFile, replica.HasEmptyEpochFile)
	w.Int(replica.Bytes)
	w.Int(replica.OldestTime)

	w.Int(int64(len(replica.Epochs)))
	for _, start := range replica.Epochs {
		w.Int32(start.Epoch)
		w.Int(start.Offset)
	}
}

// decodeReplica consumes what encodeReplica wrote. The fields of the literals are evaluated
// in order, so they must not be rearranged.
func decodeReplica(r *varint.Reader) *Replica {
	replica := &Replica{
		Name:               r.Text(),
		Topic:              r.Text(),
		Partition:          r.Int32(),
		TopicID:            clusterid.ID(r.Bytes(len(clusterid.Zero))),
		FirstSegmentOffset: r.Int(),
		EndOffset:          r.Int(),
		TrailingGap:        r.Int(),
		LastBatchEpoch:     r.Int32(),
		LatestEpoch:        r.Int32(),
		UntrimmedSegment:   r.Text(),
	}
	r.Flags(&replica.HasRecords, &replica.HasNoSegment, &replica.HasNoIndex,
		&replica.LacksEpochFile, &replica.HasEmptyEpochFile)
	replica.Bytes = r.Int()
	replica.OldestTime = r.Int()

	if count := r.Int(); count > 0 {
		replica.Epochs = make([]metalog.EpochStart, count)
	}
	for i := range replica.Epochs {
		replica.Epochs[i] = metalog.EpochStart{Epoch: r.Int32(), Offset: r.Int()}
	}
	return replica
}
