// This file implements [Options.SkipUnchangedReplicas].
//
// Reading a replica takes about six disk reads, which delay the start of the broker.
// After a clean shutdown, however, the checkpoint files say where each log ends, and the
// broker's own metadata says which topic ID each replica has. One stat call per partition
// shows whether that may have changed since.
//
// The stat call does not reveal a file that was overwritten or truncated in place. A replica
// is therefore always read if the cluster may depend on its records.

package ondisk

import (
	"encoding/json"
	"io/fs"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/datadir"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// brokerMetadata is a broker's own copy of the cluster metadata.
type brokerMetadata struct {
	nodeID int32
	state  *image.Image
	now    time.Time // when the metadata was read
}

// WasShutDownCleanly reports whether every log directory that holds a node's replicas has
// the file that a broker writes at a clean shutdown.
func WasShutDownCleanly(settings *config.Node) bool {
	for _, path := range settings.Directories() {
		if !facts.HoldsReplicas(settings, path) {
			continue
		}
		if _, err := settings.Disk.Stat(fsx.Join(path, cleanShutdownFile)); err != nil {
			return false
		}
	}
	return true
}

// metadataLoader waits for the result of [metadataForSkipping], and returns it. It must be
// safe for concurrent use.
type metadataLoader func() *brokerMetadata

// withoutSkipping is the [metadataLoader] that causes all replicas to be read.
func withoutSkipping() *brokerMetadata { return nil }

// metadataForSkipping returns the metadata from which a broker's unchanged replicas can be
// inferred, or nil if all of its replicas must be read.
func metadataForSkipping(node *facts.Node, now time.Time) *brokerMetadata {
	settings := node.Settings()

	// A controller's log can become the cluster's metadata, so it is compared with every replica.
	if settings.IsController() || !node.MetadataLog.Known() {
		return nil
	}
	log := node.MetadataLog.Value
	if log.Survey.HasFault() {
		return nil
	}

	// A new or failed disk shows that the node is not simply being restarted.
	for _, path := range settings.Directories() {
		if meta := ReadMeta(settings.Disk, path).Value; !meta.HasNodeID(settings.NodeID) {
			return nil
		}
	}
	return &brokerMetadata{nodeID: settings.NodeID, state: log.State.Image, now: now}
}

// isUnchangedSinceShutdown reports whether a log directory is as the broker left it at a
// clean shutdown, and whether the metadata is that of the same run of the broker.
//
// A single changed partition rules out the whole log directory, because whoever has copied
// or repaired that partition may have edited others.
func (m *brokerMetadata) isUnchangedSinceShutdown(files fs.FS, entries []fs.DirEntry) bool {
	shutdown, ok := readCleanShutdown(files)
	if !ok {
		return false
	}

	// If the clean shutdown file has a newer broker epoch, the metadata is outdated. If it has
	// an older one, the log directory may have missed a run of the broker, as a restored volume
	// snapshot has. Topics may have been recreated since, so their IDs cannot be inferred.
	registration := m.state.Brokers[m.nodeID]
	if registration == nil || registration.Epoch != shutdown.brokerEpoch {
		return false
	}

	// If the clock has been set back, later changes can have earlier timestamps.
	if shutdown.time.After(m.now) {
		return false
	}

	for _, entry := range entries {
		// The metadata log is exempt, because the broker closes it after it has written the
		// clean shutdown file.
		parsed, isPartition := datadir.ParsePartitionDirectory(entry.Name())
		if !isPartition || parsed.IsMetadataLog() {
			continue
		}
		if !isDirectoryOlderThan(entry, shutdown.time) {
			return false
		}
	}
	return true
}

// isDirectoryOlderThan reports whether entry is a directory whose change time is known to
// be before limit.
func isDirectoryOlderThan(entry fs.DirEntry, limit time.Time) bool {
	info, err := entry.Info()
	if err != nil || !info.IsDir() {
		return false
	}
	changed, ok := fsx.ChangeTime(info)
	return ok && changed.Before(limit)
}

// maxShutdownFileDelay is a generous bound on the time between Kafka's last write of the
// [recoveryPointFile] and its write of the [cleanShutdownFile], which follows directly.
const maxShutdownFileDelay = 5 * time.Minute

// cleanShutdown describes a [cleanShutdownFile].
type cleanShutdown struct {
	time        time.Time
	brokerEpoch int64
}

// readCleanShutdown reads the [cleanShutdownFile]. It returns false if the file is missing
// or has no broker epoch. The file is empty if Kafka 3.6 or earlier wrote it, or if an
// operator created it to skip log recovery.
func readCleanShutdown(files fs.FS) (cleanShutdown, bool) {
	info, err := fs.Stat(files, cleanShutdownFile)
	if err != nil {
		return cleanShutdown{}, false
	}
	epoch, ok := readShutdownEpoch(files)
	if !ok {
		return cleanShutdown{}, false
	}

	// A copy made with "rsync -a old/* new" lacks the hidden file. If an operator copies it
	// afterwards, it is newer than all partitions, but its time is not that of the shutdown.
	checkpoint, err := fs.Stat(files, recoveryPointFile)
	if err != nil || info.ModTime().Sub(checkpoint.ModTime()) > maxShutdownFileDelay {
		return cleanShutdown{}, false
	}

	// A backup that is restored with its modification times keeps this time, but its
	// partitions get a new change time.
	return cleanShutdown{time: info.ModTime(), brokerEpoch: epoch}, true
}

// readShutdownEpoch returns the broker epoch in the [cleanShutdownFile], and whether there is one.
func readShutdownEpoch(files fs.FS) (int64, bool) {
	// Opening a named pipe would block.
	if info, err := fs.Stat(files, cleanShutdownFile); err != nil || !info.Mode().IsRegular() {
		return 0, false
	}
	data, err := fs.ReadFile(files, cleanShutdownFile)
	if err != nil {
		return 0, false
	}

	var content struct {
		BrokerEpoch *int64 `json:"brokerEpoch"`
	}
	if err := json.Unmarshal(data, &content); err != nil || content.BrokerEpoch == nil {
		return 0, false
	}
	return *content.BrokerEpoch, true
}

// inferReplica describes a replica in an unchanged log directory without reading it. It
// returns nil if the replica must be read.
func (m *brokerMetadata) inferReplica(
	parsed datadir.PartitionDirectory,
	checkpoints map[string]facts.Checkpoint,
) *facts.Replica {
	// At a clean shutdown, the broker flushes each log that it serves, and records the log's
	// end as the recovery point (LogManager.shutdown).
	checkpoint, wasServed := checkpoints[parsed.Partition]
	if !wasServed || checkpoint.RecoveryPoint < checkpoint.HighWatermark {
		return nil
	}

	topic := m.state.Topics.ByName(parsed.Topic)
	if topic == nil {
		return nil
	}
	partition, exists := topic.Partition(parsed.Number)
	if !exists || !slices.Contains(partition.Replicas, m.nodeID) {
		return nil
	}

	// The remote segments of a tiered partition depend on each replica's leader epochs.
	if facts.HasRemoteStorageEnabled(m.state, topic.Name) {
		return nil
	}

	// The cluster may depend on this replica unless another broker is in the ISR.
	// Eligible leader replicas do not count. Kafka prefers this broker to them if it is the
	// last one in the ISR, and may elect it first if the ISR is empty.
	isOtherBroker := func(id int32) bool { return id != m.nodeID }
	if !slices.ContainsFunc(partition.ISR, isOtherBroker) {
		return nil
	}

	return &facts.Replica{
		Name:       parsed.Partition,
		Topic:      parsed.Topic,
		Partition:  parsed.Number,
		TopicID:    topic.ID,
		EndOffset:  checkpoint.RecoveryPoint,
		HasRecords: checkpoint.RecoveryPoint > 0,
	}
}

// ReadSkippedReplicas reads the replicas that [collect.Needs.SkipUnchangedReplicas] has left out.
// Call it before comparing them with other metadata than the node's own copy.
func ReadSkippedReplicas(n *facts.Node) {
	for i, dir := range n.Directories {
		if dir.Contents.Known() && dir.Contents.Value.HasInferredReplicas {
			n.Directories[i] = ReadDirectory(n.Settings().Disk, dir.Path)
		}
	}
}
