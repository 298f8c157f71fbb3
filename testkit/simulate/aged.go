package simulate

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// Kafka's defaults that shape the log of a quiet cluster. Times are in milliseconds.
const (
	hourMillis       = int64(time.Hour / time.Millisecond)
	noOpInterval     = 500                 // metadata.max.idle.interval.ms
	snapshotInterval = hourMillis          // metadata.log.max.snapshot.interval.ms
	segmentInterval  = 7 * 24 * hourMillis // metadata.log.segment.ms
	agedSegmentBytes = 1 << 30             // metadata.log.segment.bytes
	retentionBytes   = 100 << 20           // metadata.max.retention.bytes

	// retainedSnapshots is the number of hourly snapshots within metadata.max.retention.ms.
	retainedSnapshots = 7 * 24
)

const (
	agedNewTopics  = 20  // the number of topics by which the cluster can grow
	noOpsPerChange = 600 // a change about every 5 minutes
)

// AgedBrokers is the number of brokers in the log of [WriteAged]. Their IDs start at 0.
const AgedBrokers = 6

// AgedOptions describe the metadata log that [WriteAged] generates.
type AgedOptions struct {
	// Partitions is the approximate number of partitions throughout the log. It must be positive.
	Partitions int
	// Hours is the age of the cluster. The log ends half an hour after the last snapshot.
	Hours int
	// Seed selects one of the possible logs.
	Seed uint64
	// ClusterID is the ID in meta.properties. If it is empty, the ID depends on Seed.
	ClusterID string
}

// WriteAged generates, in the directory out, the log directory of a controller that has run for a
// long time with Kafka's defaults. Nearly all records are no-op records, and retention has deleted
// the early snapshots, so the oldest segment can begin long before the oldest snapshot.
func WriteAged(out string, aged AgedOptions) error {
	if aged.Partitions <= 0 {
		return fmt.Errorf("invalid number of partitions %d: must be at least 1", aged.Partitions)
	}

	opts := Options{SegmentSize: agedSegmentBytes, Seed: aged.Seed, Partitions: aged.Partitions, Brokers: AgedBrokers}
	log := newLogWriter(out, opts)
	if err := os.MkdirAll(log.dir, 0o750); err != nil {
		return err
	}

	c := newCluster(log, opts)
	c.maxTopics += agedNewTopics
	if err := c.idleUntil(c.now + int64(aged.Hours)*hourMillis + hourMillis/2); err != nil {
		return err
	}
	return c.writeNodeFiles(out, aged.ClusterID)
}

// idleUntil writes no-op records and rare changes until the time end, and then closes the active
// segment.
func (c *cluster) idleUntil(end int64) error {
	nextSnapshot := c.now
	nextRoll := c.now + segmentInterval
	for c.now < end && c.log.err == nil {
		if c.now >= nextSnapshot {
			c.log.err = c.writeSnapshotWithRetention()
			nextSnapshot += snapshotInterval
		}
		if c.now >= nextRoll {
			c.log.roll(c.log.Next)
			nextRoll += segmentInterval
		}

		c.now += noOpInterval
		c.addNoOp()
		c.flush()
		if c.oneIn(noOpsPerChange) {
			c.applyRareChange()
			c.flush()
		}
	}
	c.log.closeSegment()
	return c.log.err
}

// applyRareChange applies one of the changes that occur in a healthy cluster.
func (c *cluster) applyRareChange() {
	switch perMille := c.random.IntN(1000); {
	case perMille < 2:
		c.electLeader()
	case perMille < 20:
		c.createTopic()
	case perMille < 35:
		c.deleteTopic()
	case perMille < 80:
		c.alterConfig()
	case perMille < 100:
		c.createACL()
	case perMille < 600:
		c.allocateProducerIDs()
	default:
		c.lagBriefly()
	}
}

// lagBriefly makes a follower leave the ISR of one partition and return.
func (c *cluster) lagBriefly() {
	const lagMillis = 200
	if len(c.topics) == 0 {
		c.addNoOp()
		return
	}

	t := c.randomTopic()
	p := &t.partitions[0]
	p.isr = slices.Clone(p.replicas[:replicationFactor-1])
	c.addPartitionChange(t, 0, p.leader)
	c.flush()

	c.now += lagMillis
	p.isr = slices.Clone(p.replicas[:])
	c.addPartitionChange(t, 0, p.leader)
}

// writeSnapshotWithRetention writes a snapshot, and then deletes the oldest snapshots until the log
// is within its limits. As in Kafka, a segment is deleted only if it ends before the oldest
// remaining snapshot.
func (c *cluster) writeSnapshotWithRetention() error {
	if err := c.writeSnapshot(); err != nil {
		return err
	}

	for {
		log, err := metalog.OpenLog(os.DirFS(c.log.dir), ".", c.log.dir)
		if err != nil {
			return err
		}
		size, err := totalSize(c.log.dir, slices.Concat(log.Snapshots, log.Segments))
		if err != nil {
			return err
		}
		isWithinLimits := size <= retentionBytes && len(log.Snapshots) <= retainedSnapshots
		if isWithinLimits || len(log.Snapshots) < 2 {
			return nil
		}

		expired := []string{log.Snapshots[0].Base}
		if len(log.Segments) > 1 && log.Segments[1].Offset <= log.Snapshots[1].Offset {
			stem := strings.TrimSuffix(log.Segments[0].Base, ".log")
			expired = append(expired, stem+".log", stem+".index", stem+".timeindex")
		}
		for _, name := range expired {
			if err := os.Remove(filepath.Join(c.log.dir, name)); err != nil {
				return err
			}
		}
	}
}

// totalSize returns the number of bytes in the named files of dir.
func totalSize(dir string, names []metalog.Name) (int64, error) {
	var size int64
	for _, name := range names {
		info, err := os.Stat(filepath.Join(dir, name.Base))
		if err != nil {
			return 0, err
		}
		size += info.Size()
	}
	return size, nil
}
