package simulate

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// The default sizes of a cluster that starts empty, and of one that starts with topics.
const (
	smallClusterBrokers   = 12
	smallClusterDisks     = 1
	smallClusterMaxTopics = 4000
	largeClusterBrokers   = 60
)

// randomStream is the fixed half of the random generator's seed: "kraft" in ASCII.
const randomStream = 0x6b72616674

// Options describe the metadata log that [Write] generates.
type Options struct {
	// Size is the minimum size of the log in bytes. Writing stops once it is reached.
	Size int64
	// SegmentSize is the maximum size of a segment in bytes.
	SegmentSize int64
	// Seed selects one of the possible logs.
	Seed uint64
	// ClockSkew is the number of milliseconds by which the clock of each leader is behind
	// the clock of the previous leader.
	ClockSkew int64
	// Partitions is the approximate number of partitions throughout the log. If it is
	// set, the cluster has 60 brokers, and the log has a snapshot at its start and another
	// in the middle. Otherwise the cluster has 12 brokers and starts without topics, and
	// the log has no snapshots.
	Partitions int
	// Brokers replaces the default number of brokers. It must be 0 or at least 3.
	Brokers int
	// Tenants, if it has topics, defines the initial topics instead of Partitions. The number
	// of brokers and the snapshots are then the same as with Partitions.
	Tenants Tenants
	// FailedRacks is the number of racks, of three, whose brokers all crash after the log has reached Size.
	FailedRacks int
}

// Write generates the log directory of a controller in the directory out. If out ends in
// ".log", Write instead generates a single segment of that name, with its indexes.
func Write(out string, opts Options) error {
	_, err := runCluster(out, opts)
	return err
}

// runCluster is like [Write], and also returns the cluster's state at the end of the log.
func runCluster(out string, opts Options) (*cluster, error) {
	if opts.Brokers != 0 && opts.Brokers < replicationFactor {
		return nil, fmt.Errorf("invalid number of brokers %d: must be at least %d", opts.Brokers, replicationFactor)
	}

	log := newLogWriter(out, opts)
	if err := os.MkdirAll(log.dir, 0o750); err != nil {
		return nil, err
	}

	c := newCluster(log, opts)
	c.runUntilSize(opts.Size)
	c.failRacks(opts.FailedRacks)
	log.closeSegment()
	if log.err != nil {
		return nil, log.err
	}
	if log.singleSegment != "" {
		return c, nil
	}
	return c, c.writeNodeFiles(out, "")
}

// runUntilSize applies random events until the log has at least size bytes. Errors are
// stored in c.log.
func (c *cluster) runUntilSize(size int64) {
	// The records of the initial topics are not in the log, so such a log needs a snapshot at
	// its start. It gets a second snapshot in the middle.
	var snapshotsDue []int64 // log sizes in bytes
	if len(c.topics) > 0 {
		snapshotsDue = []int64{0, size / 2}
	}

	for c.log.err == nil && c.log.totalSize < size {
		if len(snapshotsDue) > 0 && c.log.totalSize >= snapshotsDue[0] {
			c.log.err = c.writeSnapshot()
			snapshotsDue = snapshotsDue[1:]
		}
		c.step()
	}
}

// newCluster returns a bootstrapped cluster that appends to log.
func newCluster(log *logWriter, opts Options) *cluster {
	c := &cluster{
		random:    rand.New(rand.NewPCG(opts.Seed, randomStream)),
		log:       log,
		now:       startMillis,
		clockSkew: opts.ClockSkew,
		maxTopics: smallClusterMaxTopics,
		settings:  latestRecords{},
	}
	switch {
	case opts.Tenants.Topics > 0:
		c.bootstrapTenants(cmp.Or(opts.Brokers, largeClusterBrokers), opts.Tenants)
	case opts.Partitions > 0:
		c.bootstrapLarge(cmp.Or(opts.Brokers, largeClusterBrokers), opts.Partitions)
	default:
		c.bootstrap(cmp.Or(opts.Brokers, smallClusterBrokers), smallClusterDisks)
	}
	return c
}

// writeNodeFiles writes the files that a controller keeps in logDir in addition to
// segments, indexes and snapshots. An empty clusterID stands for a random ID.
func (c *cluster) writeNodeFiles(logDir, clusterID string) error {
	clusterID = cmp.Or(clusterID, c.randomUUID().String())
	directoryID := c.randomUUID()
	properties := fmt.Appendf(nil, "version=1\nnode.id=101\ncluster.id=%s\ndirectory.id=%s", clusterID, directoryID)
	propertiesErr := os.WriteFile(filepath.Join(logDir, "meta.properties"), properties, 0o600)

	// Node 101, the second controller, follows the first and has not voted in this epoch. The quorum is
	// static, so Kafka writes version 0 of the file, which lists the voters.
	const noVote = -1
	quorum := metalog.Quorum{LeaderID: firstControllerID, LeaderEpoch: c.log.Epoch, VotedID: noVote}
	for i := range int32(controllerCount) {
		quorum.Voters = append(quorum.Voters, firstControllerID+i)
	}
	partitionErr := writeFiles(c.log.dir, map[string][]byte{
		"leader-epoch-checkpoint": metalog.MarshalEpochs(c.log.epochs),
		"partition.metadata":      []byte("version: 0\ntopic_id: AAAAAAAAAAAAAAAAAAAAAQ"),
		"quorum-state":            quorum.Marshal(),
	})
	return errors.Join(propertiesErr, partitionErr)
}
