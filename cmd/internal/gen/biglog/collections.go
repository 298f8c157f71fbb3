package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/source"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/rescue/archive"
	"github.com/kraftctl/kraftctl/rescue/collection"
)

// epochsPerReplica is the greatest length of a replica's leader epoch history.
const epochsPerReplica = 3

// collectionOptions describe the archives of 'kraftctl collect' to generate.
type collectionOptions struct {
	dir string // the output directory
	// logCount is the number of brokers whose archive includes the metadata log.
	logCount int
	// epochsAhead is the number of leader elections in each partition after the end of the log.
	epochsAhead int
}

// writeCollections writes an archive for each broker in the metadata log in logDir. The
// brokers are stopped, and have every replica that is assigned to them.
func writeCollections(logDir string, opts collectionOptions) error {
	dirs, err := metalog.Find(os.DirFS(logDir), ".", logDir)
	if err != nil {
		return err
	}
	state, err := image.Load(dirs[0].Log, image.End, nil)
	if err != nil {
		return err
	}

	data, err := os.ReadFile(filepath.Join(logDir, metaprops.Name))
	if err != nil {
		return err
	}
	properties, err := metaprops.Parse(data)
	if err != nil {
		return err
	}

	logFiles, err := readLogFiles(logDir)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(opts.dir, 0o750); err != nil {
		return err
	}

	for id, broker := range state.Brokers {
		disks := listDisks(state, broker, properties.ClusterID, opts.epochsAhead)

		var files archive.Files
		if int(id) < opts.logCount {
			disks[0].HasMetadataLog = true
			brokerProperties := metaprops.Properties{
				Version: 1, ClusterID: properties.ClusterID, NodeID: id, DirectoryID: &broker.Directories[0],
			}
			encoded := brokerProperties.Marshal(release.Newest(), time.Time{})
			files = append(slices.Clone(logFiles), newFile(metaprops.Name, encoded))
		}

		node := collect.NodeOfDirectories(disks, release.Newest(), nil)
		if err := writeArchive(filepath.Join(opts.dir, fmt.Sprintf("broker%d.tar.zst", id)), node, files); err != nil {
			return err
		}
	}
	return nil
}

func newFile(name string, data []byte) archive.File {
	return archive.File{Name: name, Mode: 0o600, Content: source.Bytes(data, time.Time{})}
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

// listDisks returns the log directories of a broker, with the replicas that state assigns
// to them. The leader epochs of the replicas exceed those in state by epochsAhead.
func listDisks(state *image.Image, broker *image.Broker, clusterID string, epochsAhead int) []*collect.Directory {
	var disks []*collect.Directory
	for i := range broker.Directories {
		disks = append(disks, &collect.Directory{
			Path: fmt.Sprintf("/data/disk%d", i),
			Meta: collect.Observe(collect.Meta{
				State: collect.Formatted, ClusterID: clusterID, NodeID: &broker.ID, DirectoryID: &broker.Directories[i],
			}),
			HasData:      true,
			UsedByBroker: true,
			Contents:     collect.Observe(&collect.Contents{Checkpoints: map[string]collect.Checkpoint{}}),
		})
	}

	for topic, partition := range state.Topics.All() {
		index := slices.Index(partition.Replicas, broker.ID)
		if index < 0 {
			continue
		}
		replica := newReplica(topic.Name, topic.ID, partition.ID, partition.LeaderEpoch+int32(epochsAhead))
		diskIndex := max(0, slices.Index(broker.Directories, partition.Directories[index]))
		contents := disks[diskIndex].Contents.Value
		contents.Replicas = append(contents.Replicas, replica)
		contents.Checkpoints[replica.Name] = collect.Checkpoint{
			RecoveryPoint: replica.EndOffset,
			HighWatermark: replica.EndOffset,
		}
	}

	for _, disk := range disks {
		slices.SortFunc(disk.Contents.Value.Replicas, func(a, b *collect.Replica) int {
			return cmp.Compare(a.Name, b.Name)
		})
	}
	return disks
}

// newReplica returns a replica with about a billion records. All replicas of a partition are equal.
func newReplica(topic string, topicID clusterid.ID, number, leaderEpoch int32) *collect.Replica {
	replica := &collect.Replica{
		Name:           fmt.Sprintf("%s-%d", topic, number),
		Topic:          topic,
		Partition:      number,
		TopicID:        topicID,
		EndOffset:      1_000_000_000 + 1000*int64(topicID[1]) + int64(number),
		HasRecords:     true,
		LastBatchEpoch: leaderEpoch,
		LatestEpoch:    leaderEpoch,
	}

	// Each of the most recent epochs has 100 million records.
	for epoch := max(0, leaderEpoch-epochsPerReplica+1); epoch <= leaderEpoch; epoch++ {
		start := replica.EndOffset - 100_000_000*int64(leaderEpoch-epoch+1)
		replica.Epochs = append(replica.Epochs, metalog.EpochStart{Epoch: epoch, Offset: start})
	}
	return replica
}

// writeArchive writes the collection of one node, with files in addition to its facts.
func writeArchive(path string, node *collect.Node, files archive.Files) error {
	facts, err := json.Marshal(&collect.Cluster{Nodes: []*collect.Node{node}, Partial: true})
	if err != nil {
		return err
	}
	files = append(files, newFile("kraftctl-facts.json", facts))

	out, err := os.Create(path)
	if err != nil {
		return err
	}
	_, err = archive.Write(out, archive.Collection, "biglog", time.Time{}, files, collection.Details{})
	return errors.Join(err, out.Close())
}
