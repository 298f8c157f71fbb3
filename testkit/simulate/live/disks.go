package live

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

const epochsFile = "leader-epoch-checkpoint"

// ConfigFile returns the path at which [Cluster.WriteNodes] writes the configuration of a node.
func ConfigFile(root string, id int32) string { return LogDir(root, id) + ".properties" }

// LogDir returns the path at which [Cluster.WriteNodes] writes the log directory of a node.
func LogDir(root string, id int32) string { return filepath.Join(root, fmt.Sprint("node", id)) }

// fileSettings returns the content of a node's configuration file.
func (c *Cluster) fileSettings(id int32) map[string]string {
	voters := sliceutil.Map(Controllers, func(id int32) string { return fmt.Sprintf("%d@%s", id, Address(id)) })
	settings := map[string]string{
		"node.id":                   fmt.Sprint(id),
		"process.roles":             "controller",
		"listeners":                 "CONTROLLER://" + Address(id),
		"controller.listener.names": "CONTROLLER",
		"controller.quorum.voters":  strings.Join(voters, ","),
		"log.dirs":                  filepath.ToSlash(LogDir(c.Root, id)),
	}
	if slices.Contains(Brokers, id) {
		settings["process.roles"] = "broker"
		settings["listeners"] = "PLAINTEXT://" + Address(id)
		maps.Copy(settings, c.Settings)
	}
	return settings
}

// WriteNodes replaces the configuration file and the log directory of each node in [Cluster.Root].
// The caller must lock the directories of the running nodes; see also [Cluster.MarkCleanShutdown].
func (c *Cluster) WriteNodes() {
	for _, id := range slices.Concat(Controllers, Brokers) {
		properties := []byte("# kraftctl:ignore log-dir-in-tmp this is a test\n")
		settings := c.fileSettings(id)
		for _, key := range sliceutil.SortedKeys(settings) {
			properties = fmt.Appendf(properties, "%s=%s\n", key, settings[key])
		}
		check(os.WriteFile(ConfigFile(c.Root, id), properties, 0o600))

		dir := LogDir(c.Root, id)
		check(os.RemoveAll(dir))
		c.writeFiles(dir, map[string][]byte{
			".lock": nil,
			"meta.properties": fmt.Appendf(nil, "version=1\nnode.id=%d\ncluster.id=%s\ndirectory.id=%s\n",
				id, ClusterID, directoryID(id)),
		})
		c.writeMetadataLog(filepath.Join(dir, metalog.PartitionDir))
		if slices.Contains(Brokers, id) {
			c.writeReplicas(dir)
		}
	}
}

// MarkCleanShutdown writes the file that a broker writes last when it shuts down cleanly.
func (c *Cluster) MarkCleanShutdown(id int32) {
	if broker := c.state().Brokers[id]; broker != nil {
		marker := fmt.Appendf(nil, `{"version":0,"brokerEpoch":%d}`, broker.Epoch)
		c.writeFiles(LogDir(c.Root, id), map[string][]byte{".kafka_cleanshutdown": marker})
	}
}

func (c *Cluster) writeMetadataLog(dir string) {
	const noVote = -1
	state := metalog.Quorum{DataVersion: 1, LeaderID: leaderID, LeaderEpoch: c.log.Epoch, VotedID: noVote}
	c.writeFiles(dir, c.snapshots)
	c.writeFiles(dir, map[string][]byte{
		metalog.SegmentName(0): c.log.Data,
		epochsFile:             metalog.MarshalEpochs(c.epochs),
		"partition.metadata":   []byte("version: 0\ntopic_id: AAAAAAAAAAAAAAAAAAAAAQ"),
		"quorum-state":         state.Marshal(),
	})
}

// writeReplicas writes a replica of each partition, and the checkpoints of their offsets.
func (c *Cluster) writeReplicas(dir string) {
	var records metalog.BatchBuilder
	records.Values(c.now.UnixMilli(), []byte("x"))

	// An offset checkpoint has a version, an entry count, and one line per partition.
	checkpoint := fmt.Appendf(nil, "0\n%d\n", c.state().Topics.Partitions())
	for topic, partition := range c.state().Topics.All() {
		checkpoint = fmt.Appendf(checkpoint, "%s %d %d\n", topic.Name, partition.ID, recordsPerPartition)
		c.writeFiles(filepath.Join(dir, fmt.Sprintf("%s-%d", topic.Name, partition.ID)), map[string][]byte{
			metalog.SegmentName(0): records.Data,
			epochsFile:             metalog.MarshalEpochs([]metalog.EpochStart{{}}),
			"partition.metadata":   fmt.Appendf(nil, "version: 0\ntopic_id: %s", topic.ID),
		})
	}
	c.writeFiles(dir, map[string][]byte{
		"recovery-point-offset-checkpoint": checkpoint,
		"replication-offset-checkpoint":    checkpoint,
	})
}

// writeFiles creates dir and its files. They get the time of the latest record, instead of the real time.
func (c *Cluster) writeFiles(dir string, files map[string][]byte) {
	check(os.MkdirAll(dir, 0o750))
	for name, data := range files {
		path := filepath.Join(dir, name)
		check(os.WriteFile(path, data, 0o600))
		check(os.Chtimes(path, c.now, c.now))
	}
}
