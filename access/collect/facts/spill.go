// This file moves the replicas of a log directory to a temporary file and back.

package facts

import (
	"encoding/binary"
	"fmt"

	"github.com/kraftctl/kraftctl/internal/inputfs"
)

// startSize is the size, in bytes, of an element of ReplicaList.starts in a spool.
const startSize = 4

// spilledReplicas locates the replicas of one directory in a spool. The spool has the packed
// replicas, followed by their positions.
type spilledReplicas struct {
	spool  *inputfs.Spool
	offset int64 // in bytes
	size   int   // of the packed replicas, in bytes

	summary ReplicaSummary
}

// Spill moves [Contents.Replicas] out of memory, because the replicas of a large cluster need
// hundreds of megabytes. The field is empty afterward, so everything that reads it must call
// [Directory.Load] first. The spool must stay open until then, and must not have concurrent
// writers.
func (d *Directory) Spill(spool *inputfs.Spool) error {
	contents := d.Contents.Value
	if !d.Contents.Known() || contents.Replicas.Len() == 0 {
		return nil
	}

	list := contents.Replicas
	starts := make([]byte, 0, startSize*list.Len())
	for _, start := range list.starts {
		starts = binary.BigEndian.AppendUint32(starts, start)
	}

	offset := spool.Size()
	for _, data := range [][]byte{list.packed, starts} {
		if _, err := spool.Write(data); err != nil {
			return err
		}
	}
	contents.spilled = &spilledReplicas{spool: spool, offset: offset, size: len(list.packed), summary: list.summary}
	contents.Replicas = ReplicaList{}
	return nil
}

// Load returns the directory with its replicas in memory. After [Directory.Spill], the result is
// a new copy on each call, and d remains spilled.
func (d *Directory) Load() (*Directory, error) {
	if !d.Contents.Known() || d.Contents.Value.spilled == nil {
		return d, nil
	}

	spilled := d.Contents.Value.spilled
	data := make([]byte, spilled.size+startSize*spilled.summary.Count)
	if _, err := spilled.spool.ReadAt(data, spilled.offset); err != nil {
		return nil, fmt.Errorf("cannot read the replica list of log directory %q from a temporary file: %w",
			d.Path, err)
	}

	contents := *d.Contents.Value
	contents.spilled = nil
	contents.Replicas = ReplicaList{
		packed:  data[:spilled.size],
		starts:  make([]uint32, spilled.summary.Count),
		summary: spilled.summary,
	}
	for i := range contents.Replicas.starts {
		contents.Replicas.starts[i] = binary.BigEndian.Uint32(data[spilled.size+startSize*i:])
	}

	loaded := *d
	loaded.Contents.Value = &contents
	return &loaded, nil
}

// Summary describes the replicas, even after [Directory.Spill].
func (c *Contents) Summary() ReplicaSummary {
	if c.spilled != nil {
		return c.spilled.summary
	}
	return c.Replicas.summary
}
