package simulate

import (
	"bufio"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// Options say what to write.
type Options struct {
	// Size is the size of the log in bytes, which it exceeds by less than a batch; SegmentSize that of a segment at most.
	Size, SegmentSize int64
	// Seed chooses one of the possible logs.
	Seed uint64
	// Behind is by how many ms the clock of each controller is behind that of the one before.
	Behind int64
	// Partitions is about how many partitions the cluster has all the time. It has 60 brokers then, and the log, which begins with a snapshot, has
	// another one in the middle. With 0 there are 12 brokers, few topics in the beginning, and no snapshots.
	Partitions int
	// Brokers replaces the default number of brokers. It must be 0 or at least 3.
	Brokers int
	// Tenants replaces Partitions if it has topics. The brokers and snapshots are the same.
	Tenants Tenants
}

// Write writes a log to the directory out, or to the one segment out if its name ends in .log.
func Write(out string, o Options) error {
	_, err := play(out, o)
	return err
}

// play is like [Write], and also returns the cluster as it is at the end of the log.
func play(out string, o Options) (*cluster, error) {
	if o.Brokers != 0 && o.Brokers < replication {
		return nil, fmt.Errorf("invalid number of brokers %d: must be at least %d", o.Brokers, replication)
	}

	l := &log{dir: filepath.Join(out, metalog.PartitionDir), most: o.SegmentSize}
	if strings.HasSuffix(out, ".log") {
		l.dir, l.single, l.most = filepath.Dir(out), strings.TrimSuffix(filepath.Base(out), ".log"), o.Size+(1<<30)
	}
	if err := os.MkdirAll(l.dir, 0o750); err != nil {
		return nil, err
	}
	c := &cluster{
		Rand: rand.New(rand.NewPCG(o.Seed, 0x6b72616674)), log: l, now: startMillis, behind: o.Behind, mostTopics: 4000, settings: settings{},
	}
	switch {
	case o.Tenants.Topics > 0:
		c.growTenants(cmp.Or(o.Brokers, 60), o.Tenants)
	case o.Partitions > 0:
		c.grow(cmp.Or(o.Brokers, 60), o.Partitions)
	default:
		c.start(cmp.Or(o.Brokers, 12), 1)
	}
	hasSnapshots := len(c.topics) > 0
	for snapshots := int64(0); l.err == nil && l.total < o.Size; c.step() {
		if hasSnapshots && l.total >= snapshots*o.Size/2 {
			c.snapshot()
			snapshots++
		}
	}
	l.close()
	if l.err == nil && l.single == "" {
		l.surround(out, c)
	}
	return c, l.err
}

// indexInterval is how many bytes lie between two index entries (log.index.interval.bytes).
const indexInterval = 4096

// log writes segments and indexes like a controller does. After an error it does nothing.
type log struct {
	metalog.Batches
	dir, single string
	most, total int64
	// removed is set while what is written is older than the first snapshot, so that a controller has removed it since.
	removed bool
	epochs  []metalog.EpochStart
	err     error

	segment    *bufio.Writer
	file       *os.File
	base, size int64
	// index and times are what its indexes hold; indexed is where the batch of the last entry ended.
	index, times []byte
	indexed      int64
	lastTime     int64
}

// write writes the batch that was made.
func (l *log) write(now int64) {
	if l.err != nil || l.removed {
		l.Data = l.Data[:0]
		return
	}
	first := int64(binary.BigEndian.Uint64(l.Data))
	if l.segment == nil || l.size+int64(len(l.Data)) > l.most {
		l.close()
		l.base, l.size, l.indexed, l.lastTime, l.index, l.times = first, 0, 0, 0, nil, nil
		if l.file, l.err = os.Create(l.path(".log")); l.err != nil {
			return
		}
		l.segment = bufio.NewWriterSize(l.file, 1<<20)
	}
	if l.size-l.indexed > indexInterval {
		last := uint32(l.Next - 1 - l.base)
		l.index = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(l.index, last), uint32(l.size))
		if now > l.lastTime {
			l.times = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(l.times, uint64(now)), last)
		}
		l.indexed = l.size
	}
	if n := len(l.epochs); n == 0 || l.epochs[n-1].Epoch != l.Epoch {
		l.epochs = append(l.epochs, metalog.EpochStart{Epoch: l.Epoch, Offset: first})
	}
	_, l.err = l.segment.Write(l.Data)
	l.lastTime = max(l.lastTime, now)
	l.size += int64(len(l.Data))
	l.total += int64(len(l.Data))
	l.Data = l.Data[:0]
}

// path is that of a file of the present segment.
func (l *log) path(extension string) string {
	return filepath.Join(l.dir, cmp.Or(l.single, fmt.Sprintf("%020d", l.base))+extension)
}

// close ends a segment.
func (l *log) close() {
	if l.segment != nil {
		l.err = errors.Join(l.err, l.segment.Flush(), l.file.Close(),
			os.WriteFile(l.path(".index"), l.index, 0o600), os.WriteFile(l.path(".timeindex"), l.times, 0o600))
	}
}

// surround writes the small files of a node.
func (l *log) surround(out string, c *cluster) {
	id, directory := c.uuid(), c.uuid()
	quorum := metalog.Quorum{DataVersion: 1, LeaderID: 100, LeaderEpoch: l.Epoch, VotedID: -1}
	for path, text := range map[string][]byte{
		filepath.Join(l.dir, "leader-epoch-checkpoint"): metalog.MarshalEpochs(l.epochs),
		filepath.Join(l.dir, "partition.metadata"):      []byte("version: 0\ntopic_id: AAAAAAAAAAAAAAAAAAAAAQ"),
		filepath.Join(l.dir, "quorum-state"):            quorum.Marshal(),
		filepath.Join(out, "meta.properties"):           fmt.Appendf(nil, "version=1\nnode.id=101\ncluster.id=%s\ndirectory.id=%s", id, directory),
	} {
		l.err = errors.Join(l.err, os.WriteFile(path, text, 0o600))
	}
}
