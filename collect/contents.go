package collect

import (
	"errors"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/datadir"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// Contents is what a broker finds in a log directory when it loads its logs
// (kafka.log.LogManager.loadLogs).
type Contents struct {
	Replicas ReplicaList `json:"replicas,omitzero"`

	// Inactive are the replicas that are deleted, stray, or being moved from another
	// log directory.
	Inactive []InactiveReplica `json:"inactive,omitempty"`

	// UnmatchedCheckpoints are the checkpoints of the partitions that are not among Replicas,
	// keyed by TOPIC-PARTITION.
	UnmatchedCheckpoints map[string]Checkpoint `json:"checkpoints,omitempty"`

	// ForeignDirectories are the names of the subdirectories that are not partitions.
	ForeignDirectories []string `json:"foreignDirectories,omitempty"`

	BadFiles []BadFile `json:"badFiles,omitempty"`

	Tiering Tiering `json:"tiering,omitzero"`

	// CoordinatorLogs is set only by [Directory.ExamineStopped].
	CoordinatorLogs []CoordinatorLog `json:"coordinatorLogs,omitempty"`

	// HighestProducerID is the highest producer ID that the replicas remember, or 0. Only
	// [Directory.ExamineStopped] determines it completely.
	HighestProducerID int64 `json:"highestProducerId,omitempty"`

	// OpenTransactions are the sorted names of the replicas whose logs end inside a transaction. Only
	// [Directory.ExamineStopped] sets it.
	OpenTransactions []string `json:"openTransactions,omitempty"`

	// spilled is set if Replicas are not in memory; see [Directory.Spill].
	spilled *spilledReplicas

	// hasInferredReplicas is true if some replicas were not read; see [Needs.SkipUnchangedReplicas].
	hasInferredReplicas bool
}

// setReplicas sets Replicas and UnmatchedCheckpoints. It moves each of the checkpoints, which are
// keyed by TOPIC-PARTITION, to its replica if there is one, and so modifies both arguments.
func (c *Contents) setReplicas(replicas []Replica, checkpoints map[string]Checkpoint) {
	for i := range replicas {
		replica := &replicas[i]
		if checkpoint, exists := checkpoints[replica.Name]; exists {
			replica.Checkpoint = checkpoint
			delete(checkpoints, replica.Name)
		}
	}
	c.Replicas = NewReplicaList(replicas...)

	// A map does not shrink, so the few remaining entries are copied.
	c.UnmatchedCheckpoints = nil
	if len(checkpoints) > 0 {
		c.UnmatchedCheckpoints = maps.Collect(maps.All(checkpoints))
	}
}

// InactiveReplica is a partition directory that a broker does not serve.
type InactiveReplica struct {
	Directory string `json:"directory"`      // the name of the directory
	Partition string `json:"topicPartition"` // TOPIC-PARTITION
	Suffix    string `json:"suffix"`         // "delete", "stray" or "future"

	// Bytes is the total size of the files in the directory, as far as they can be listed.
	Bytes int64 `json:"size,omitempty"`

	// TopicID is read only for a stray replica. It is zero if partition.metadata is unusable.
	TopicID clusterid.ID `json:"topicId,omitzero"`
}

// BadFile is a file in a log directory that Kafka will fail to load.
type BadFile struct {
	Path  string    `json:"path"`
	Fault FileFault `json:"fault"`
	Error string    `json:"error,omitempty"`
	Topic string    `json:"topic,omitempty"` // set for the files of a partition
}

// FileFault describes what is wrong with a [BadFile]. Kafka's reaction depends on it.
type FileFault string

// The faults that a file in a log directory can have.
const (
	ReadFailed            FileFault = "read-failed"           // the disk returned an error
	CorruptCheckpoint     FileFault = "corrupt-checkpoint"    // a checkpoint file is malformed
	NonNumericLeaderEpoch FileFault = "non-numeric-epoch"     // leader-epoch-checkpoint has text for a number
	EmptyTopicIDFile      FileFault = "empty-topic-id-file"   // partition.metadata is empty
	CorruptTopicIDFile    FileFault = "corrupt-topic-id-file" // partition.metadata is malformed
	InvalidSegmentName    FileFault = "invalid-segment-name"  // a segment or index is not named after an offset
	MisnamedSegment       FileFault = "misnamed-segment"      // a file such as 5.log makes Kafka create a segment
)

const (
	lostAndFound  = "lost+found"
	metadataTopic = "__cluster_metadata"

	// remoteIndexCache is created by tiered storage. Kafka skips it when it loads logs.
	remoteIndexCache = "remote-log-index-cache"
)

// unreadableContents returns the contents of a directory whose listing failed with err. It
// returns err itself if Kafka may be able to list the directory.
func unreadableContents(path string, err error) (*Contents, error) {
	if isOwnLimitation(err) {
		return nil, err
	}
	return &Contents{BadFiles: []BadFile{{Path: path, Fault: ReadFailed, Error: err.Error()}}}, nil
}

// contentsReader reads the contents of one log directory.
type contentsReader struct {
	files fs.FS // the log directory
	dir   *Directory

	// owners receives the entries of each partition directory, so that it does not have
	// to list the directory again.
	owners *ownershipScan

	// inferFrom is the metadata from which unchanged replicas are inferred instead of being
	// read. It is nil if all replicas must be read.
	inferFrom *brokerMetadata

	// logStartOffsets is the content of log-start-offset-checkpoint, by TOPIC-PARTITION. It is
	// nil if that file is missing, empty or corrupt.
	logStartOffsets map[string]int64

	// replicas and checkpoints are added to contents once all partitions have been read.
	replicas    []Replica
	checkpoints map[string]Checkpoint // by TOPIC-PARTITION

	contents Contents
}

// read returns the contents of the directory that has the given entries. It returns an
// error only if kraftctl cannot read something that Kafka may be able to.
func (r *contentsReader) read(entries []fs.DirEntry) (*Contents, error) {
	if err := r.readCheckpoints(); err != nil {
		return nil, err
	}

	partitions := r.listPartitions(entries)
	r.replicas = make([]Replica, 0, len(partitions))
	if r.inferFrom != nil {
		partitions = r.inferReplicas(partitions)
	}
	for batch := range slices.Chunk(partitions, partitionsPerBatch) {
		if err := r.addPartitions(batch); err != nil {
			return nil, err
		}
	}

	r.contents.setReplicas(r.replicas, r.checkpoints)
	for replica := range r.contents.Replicas.All() {
		r.noteTiering(&replica)
	}
	return new(r.contents), nil // a pointer into r would keep the unpacked replicas in memory
}

// listPartitions returns the partition directories that Kafka loads, and records the
// subdirectories that are not partitions.
func (r *contentsReader) listPartitions(entries []fs.DirEntry) []partitionDirectory {
	partitions := make([]partitionDirectory, 0, len(entries))
	for _, entry := range entries {
		name := entry.Name()
		if name == remoteIndexCache {
			r.contents.Tiering.HasIndexCache = true
			continue
		}
		if name == metalog.PartitionDir || !isDirectory(r.files, entry) {
			continue
		}

		parsed, ok := parsePartitionDirectory(name)
		if !ok {
			r.contents.ForeignDirectories = append(r.contents.ForeignDirectories, name)
			continue
		}
		if parsed.topic == metadataTopic {
			continue // LogManager.loadLogs skips every partition of this topic
		}
		partitions = append(partitions, parsed)
	}
	return partitions
}

// inferReplicas adds the replicas that need not be read, and returns the other partitions.
func (r *contentsReader) inferReplicas(partitions []partitionDirectory) (remaining []partitionDirectory) {
	for _, parsed := range partitions {
		replica := r.inferFrom.inferReplica(parsed, r.checkpoints)
		if replica == nil || !parsed.isActive() {
			remaining = append(remaining, parsed)
			continue
		}
		r.replicas = append(r.replicas, *replica)
		r.contents.hasInferredReplicas = true
		r.owners.skip(parsed.name)
	}
	return remaining
}

// addPartitions reads partitions, and adds them to the contents in the given order.
func (r *contentsReader) addPartitions(partitions []partitionDirectory) error {
	results := r.readActiveReplicas(partitions)
	for i, parsed := range partitions {
		if !parsed.isActive() {
			if err := r.checkInactiveFileNames(parsed.name, parsed.topic); err != nil {
				return err
			}
			r.contents.Inactive = append(r.contents.Inactive, r.readInactiveReplica(parsed))
			continue
		}

		result := results[i]
		if result.listing != nil {
			r.owners.examine(parsed.name, result.listing)
		}
		if result.err != nil {
			return result.err
		}
		r.replicas = append(r.replicas, *result.replica)
		r.contents.BadFiles = append(r.contents.BadFiles, result.badFiles...)
	}
	return nil
}

// readInactiveReplica adds up the file sizes of a deleted, stray or future replica, and
// passes its files to the ownership scan.
func (r *contentsReader) readInactiveReplica(parsed partitionDirectory) InactiveReplica {
	replica := InactiveReplica{Directory: parsed.name, Partition: parsed.partition, Suffix: parsed.suffix}

	// Errors are ignored, because the size is only displayed, and a running broker may be
	// deleting the directory.
	entries, _ := fs.ReadDir(r.files, parsed.name)
	r.owners.examine(parsed.name, entries)
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil {
			replica.Bytes += info.Size()
		}
	}
	if parsed.suffix == "stray" {
		data, _ := fs.ReadFile(r.files, filepath.ToSlash(filepath.Join(parsed.name, topicIDFile)))
		if id, err := metalog.ParsePartitionMetadata(data); err == nil {
			replica.TopicID = id
		}
	}
	return replica
}

// checkInactiveFileNames checks the file names of a deleted, stray or future replica, which Kafka
// loads like any other replica.
func (r *contentsReader) checkInactiveFileNames(directory, topic string) error {
	entries, err := fs.ReadDir(r.files, directory)
	if isOwnLimitation(err) {
		return nil // these records are not served, so they must not make the other replicas unknown
	}
	if err != nil {
		return r.handleReadError(directory, err)
	}
	r.reportInvalidNames(directory, topic, listInvalidNames(entries))
	return nil
}

// listInvalidNames returns the files in a partition's directory whose names Kafka cannot parse.
func listInvalidNames(entries []fs.DirEntry) []string {
	var names []string
	for _, entry := range entries {
		if !entry.IsDir() && datadir.HasInvalidOffset(entry.Name()) {
			names = append(names, entry.Name())
		}
	}
	return names
}

// reportInvalidNames records a result of [listInvalidNames] as bad files.
func (r *contentsReader) reportInvalidNames(directory, topic string, names []string) {
	for _, name := range names {
		r.addBadFile(filepath.Join(directory, name), topic, InvalidSegmentName, nil)
	}
}

// addBadFile records a problem with a file, whose name is relative to the log directory.
func (r *contentsReader) addBadFile(name, topic string, fault FileFault, err error) {
	bad := BadFile{Path: filepath.Join(r.dir.Path, name), Fault: fault, Topic: topic}
	if err != nil {
		bad.Error = err.Error()
	}
	r.contents.BadFiles = append(r.contents.BadFiles, bad)
}

// readOptionalFile returns the content of a file that Kafka can do without. If the file
// does not exist, or the disk has failed, found is false.
func (r *contentsReader) readOptionalFile(name string) (data []byte, found bool, err error) {
	data, err = fs.ReadFile(r.files, name)
	if err != nil {
		return nil, false, r.handleReadError(name, err)
	}
	return data, true, nil
}

// handleReadError classifies a failure to read a file. It ignores a missing file, and
// records a disk failure as a bad file. It returns an error, with the full path, only if
// the cause is a limitation of this process, which leaves the contents unknown.
func (r *contentsReader) handleReadError(name string, err error) error {
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case isOwnLimitation(err):
		if pathErr, ok := errors.AsType[*fs.PathError](err); ok {
			return &fs.PathError{Op: pathErr.Op, Path: filepath.Join(r.dir.Path, name), Err: pathErr.Err}
		}
		return err
	default:
		r.addBadFile(name, "", ReadFailed, err)
		return nil
	}
}
