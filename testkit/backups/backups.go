// Package backups writes the archives that 'kraftctl backup' would create on the brokers of a
// simulated cluster. It is separate from package simulate, because it imports package collect.
package backups

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/collect/ondisk"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/archive"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// The invented history of each replica.
const (
	minEndOffset     = 1_000_000_000
	recordsPerEpoch  = 100_000_000
	epochsPerReplica = 3 // the greatest length of the leader epoch history
)

// Options describe the archives of 'kraftctl backup' to generate.
type Options struct {
	Dir string // the output directory
	// Time is the date of the backups. A recovery ignores the replicas in an old backup.
	Time time.Time
	// LogCount is the number of brokers whose archive includes the metadata log. These
	// are the brokers with the IDs 0 to LogCount-1.
	LogCount int
	// EpochsAhead is the number of leader elections in each partition after the end of the log.
	EpochsAhead int
}

// Write writes an archive for each broker in the metadata log in logDir. The
// brokers are stopped, and have every replica that is assigned to them.
func Write(logDir string, opts Options) error {
	dirs, err := metalog.Find(os.DirFS(logDir), ".", logDir)
	if err != nil {
		return err
	}
	state, _, err := image.LoadSkippingDamage(dirs[0].Log, image.End)
	if err != nil {
		return err
	}
	clusterID, err := readClusterID(logDir)
	if err != nil {
		return err
	}
	logFiles, err := readLogFiles(logDir)
	if err != nil {
		return err
	}

	if err := os.MkdirAll(opts.Dir, 0o750); err != nil {
		return err
	}
	for id, broker := range state.Brokers {
		disks := newDisks(broker, clusterID)
		addReplicas(disks, broker, state, opts.EpochsAhead)

		var files archive.Files
		if int(id) < opts.LogCount {
			// The metadata log is on the broker's first disk.
			disks[0].HasMetadataLog = true
			files = append(slices.Clone(logFiles), newMetaProperties(broker, clusterID))
		}

		node := facts.NodeOfDirectories(disks, release.Newest(), nil)
		path := filepath.Join(opts.Dir, fmt.Sprintf("broker%d.tar.zst", id))
		if err := writeArchive(path, node, files, opts.Time); err != nil {
			return err
		}
	}
	return nil
}

// readClusterID returns the cluster ID in the meta.properties file of logDir.
func readClusterID(logDir string) (string, error) {
	data, err := os.ReadFile(filepath.Join(logDir, metaprops.Name))
	if err != nil {
		return "", err
	}
	properties, err := metaprops.Parse(data)
	if err != nil {
		return "", err
	}
	return properties.ClusterID, nil
}

// newMetaProperties returns the meta.properties file of a broker's first disk.
func newMetaProperties(broker *image.Broker, clusterID string) archive.File {
	properties := metaprops.Properties{
		Version:     1,
		ClusterID:   clusterID,
		NodeID:      broker.ID,
		DirectoryID: &broker.Directories[0],
	}
	return newFile(metaprops.Name, properties.Marshal(release.Newest(), time.Time{}))
}

// newFile returns an archive entry.
func newFile(name string, data []byte) archive.File {
	return archive.File{Name: name, Mode: 0o600, Content: inputfs.Bytes(data, time.Time{})}
}

// readLogFiles reads all files in the metadata partition of logDir into memory.
func readLogFiles(logDir string) (archive.Files, error) {
	entries, err := os.ReadDir(filepath.Join(logDir, metalog.PartitionDir))
	if err != nil {
		return nil, err
	}

	var files archive.Files
	for _, entry := range entries {
		data, err := os.ReadFile(filepath.Join(logDir, metalog.PartitionDir, entry.Name()))
		if err != nil {
			return nil, err
		}
		files = append(files, newFile(metalog.PartitionDir+"/"+entry.Name(), data))
	}
	return files, nil
}

// newDisks returns the log directories of a broker, formatted but without replicas.
func newDisks(broker *image.Broker, clusterID string) []*facts.Directory {
	var disks []*facts.Directory
	for i := range broker.Directories {
		disks = append(disks, &facts.Directory{
			Path: fmt.Sprintf("/data/disk%d", i),
			Meta: facts.Observe(facts.Meta{
				State:       facts.Formatted,
				ClusterID:   clusterID,
				NodeID:      &broker.ID,
				DirectoryID: &broker.Directories[i],
			}),
			HasData:      true,
			UsedByBroker: true,
			Contents:     facts.Observe(&facts.Contents{}),
		})
	}
	return disks
}

// addReplicas adds to the disks of a broker the replicas that state assigns to it. The leader
// epochs of the replicas exceed those in state by epochsAhead.
func addReplicas(disks []*facts.Directory, broker *image.Broker, state *image.Image, epochsAhead int) {
	byDisk := make([][]facts.Replica, len(disks))
	for topic, partition := range state.Topics.All() {
		replicaIndex := slices.Index(partition.Replicas, broker.ID)
		if replicaIndex < 0 {
			continue
		}

		// A replica goes on the first disk if its directory is not one of the broker's.
		diskIndex := max(0, slices.Index(broker.Directories, partition.Directories[replicaIndex]))
		replica := newReplica(topic.Name, topic.ID, partition.ID, partition.LeaderEpoch+int32(epochsAhead))
		byDisk[diskIndex] = append(byDisk[diskIndex], replica)
	}

	for i, disk := range disks {
		disk.Contents.Value.Replicas = facts.NewReplicaList(byDisk[i]...)
	}
}

// newReplica returns a replica with about a billion records. All replicas of a partition
// are equal.
func newReplica(topic string, topicID clusterid.ID, partition, leaderEpoch int32) facts.Replica {
	// An arbitrary byte of the topic ID makes the end offsets differ between topics.
	topicVariation := 1000 * int64(topicID[1])

	replica := facts.Replica{
		Name:           metadata.PartitionName(topic, partition),
		Topic:          topic,
		Partition:      partition,
		TopicID:        topicID,
		EndOffset:      minEndOffset + topicVariation + int64(partition),
		HasRecords:     true,
		LastBatchEpoch: leaderEpoch,
		LatestEpoch:    leaderEpoch,
	}
	replica.Checkpoint = facts.Checkpoint{RecoveryPoint: replica.EndOffset, HighWatermark: replica.EndOffset}

	oldestEpoch := max(0, leaderEpoch-epochsPerReplica+1)
	for epoch := oldestEpoch; epoch <= leaderEpoch; epoch++ {
		epochsToEnd := int64(leaderEpoch - epoch + 1)
		start := replica.EndOffset - epochsToEnd*recordsPerEpoch
		replica.Epochs = append(replica.Epochs, metalog.EpochStart{Epoch: epoch, Offset: start})
	}
	return replica
}

// writeArchive writes a backup that contains files and the facts about node.
func writeArchive(path string, node *facts.Node, files archive.Files, created time.Time) error {
	backup := &ondisk.Backup{Time: created, Node: node}
	facts, err := backup.Files()
	if err != nil {
		return err
	}

	out, err := os.Create(path)
	if err != nil {
		return err
	}
	_, err = archive.Write(out, archive.Backup, "biglog", backup.Time, append(files, facts...),
		backup.BackupDetails)
	return errors.Join(err, out.Close())
}
