package ondisk

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/kraft/datadir"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

const (
	lostAndFound = "lost+found"

	// remoteIndexCache is created by tiered storage. Kafka skips it when it loads logs.
	remoteIndexCache = "remote-log-index-cache"
)

// unreadableContents returns the contents of a directory whose listing failed with err. It
// returns err itself if Kafka may be able to list the directory.
func unreadableContents(path string, err error) (*facts.Contents, error) {
	if isOwnLimitation(err) {
		return nil, err
	}
	return &facts.Contents{BadFiles: []facts.BadFile{{Path: path, Fault: facts.ReadFailed, Error: err.Error()}}}, nil
}

// contentsReader reads the contents of one log directory.
type contentsReader struct {
	files fs.FS // the log directory
	dir   *facts.Directory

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
	replicas    []facts.Replica
	checkpoints map[string]facts.Checkpoint // by TOPIC-PARTITION

	contents facts.Contents
}

// read returns the contents of the directory that has the given entries. It returns an
// error only if kraftctl cannot read something that Kafka may be able to.
func (r *contentsReader) read(entries []fs.DirEntry) (*facts.Contents, error) {
	if err := r.readCheckpoints(); err != nil {
		return nil, err
	}

	partitions := r.listPartitions(entries)
	r.replicas = make([]facts.Replica, 0, len(partitions))
	if r.inferFrom != nil {
		partitions = r.inferReplicas(partitions)
	}
	for batch := range slices.Chunk(partitions, partitionsPerBatch) {
		if err := r.addPartitions(batch); err != nil {
			return nil, err
		}
	}

	r.contents.SetReplicas(r.replicas, r.checkpoints)
	for replica := range r.contents.Replicas.All() {
		r.noteTiering(&replica)
	}
	return new(r.contents), nil // a pointer into r would keep the unpacked replicas in memory
}

// listPartitions returns the partition directories that Kafka loads, and records the
// subdirectories that are not partitions.
func (r *contentsReader) listPartitions(entries []fs.DirEntry) []datadir.PartitionDirectory {
	partitions := make([]datadir.PartitionDirectory, 0, len(entries))
	for _, entry := range entries {
		name := entry.Name()
		if name == remoteIndexCache {
			r.contents.Tiering.HasIndexCache = true
			continue
		}
		if name == metalog.PartitionDir || !datadir.IsDirectory(r.files, entry) {
			continue
		}

		parsed, ok := datadir.ParsePartitionDirectory(name)
		if !ok {
			r.contents.ForeignDirectories = append(r.contents.ForeignDirectories, name)
			continue
		}
		if parsed.IsMetadataLog() {
			continue
		}
		partitions = append(partitions, parsed)
	}
	return partitions
}

// inferReplicas adds the replicas that need not be read, and returns the other partitions.
func (r *contentsReader) inferReplicas(
	partitions []datadir.PartitionDirectory,
) (remaining []datadir.PartitionDirectory) {
	for _, parsed := range partitions {
		replica := r.inferFrom.inferReplica(parsed, r.checkpoints)
		if replica == nil || !parsed.IsActive() {
			remaining = append(remaining, parsed)
			continue
		}
		r.replicas = append(r.replicas, *replica)
		r.contents.HasInferredReplicas = true
		r.owners.skip(parsed.Name)
	}
	return remaining
}

// addPartitions reads partitions, and adds them to the contents in the given order.
func (r *contentsReader) addPartitions(partitions []datadir.PartitionDirectory) error {
	results := r.readActiveReplicas(partitions)
	for i, parsed := range partitions {
		if !parsed.IsActive() {
			r.addInactiveReplica(parsed)
			continue
		}

		result := results[i]
		if result.listing != nil {
			r.owners.examine(parsed.Name, result.listing)
		}
		if result.err != nil {
			return result.err
		}
		r.replicas = append(r.replicas, *result.replica)
		r.contents.BadFiles = append(r.contents.BadFiles, result.badFiles...)
	}
	return nil
}

// addInactiveReplica adds a deleted, stray or future replica, and passes its files to the ownership
// scan. It checks the file names, because Kafka loads such a replica like any other.
func (r *contentsReader) addInactiveReplica(parsed datadir.PartitionDirectory) {
	entries, err := fs.ReadDir(r.files, parsed.Name)
	if err == nil {
		r.reportInvalidNames(parsed.Name, parsed.Topic, listInvalidNames(entries))
	} else {
		// These records are not served, so they must not make the other replicas unknown.
		_ = r.handleReadError(parsed.Name, err)
	}
	r.owners.examine(parsed.Name, entries)

	replica := facts.InactiveReplica{Directory: parsed.Name, Partition: parsed.Partition, Suffix: parsed.Suffix}
	replica.Bytes = sizeOfSegments(entries)
	if parsed.Suffix == "stray" {
		// A running broker may be deleting the directory.
		data, _ := fs.ReadFile(r.files, parsed.Name+"/"+facts.TopicIDFile)
		if id, err := metalog.ParsePartitionMetadata(data); err == nil {
			replica.TopicID = id
		}
	}
	r.contents.Inactive = append(r.contents.Inactive, replica)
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
		r.addBadFile(filepath.Join(directory, name), topic, facts.InvalidSegmentName, nil)
	}
}

// addBadFile records a problem with a file, whose name is relative to the log directory.
func (r *contentsReader) addBadFile(name, topic string, fault facts.FileFault, err error) {
	bad := facts.BadFile{Path: filepath.Join(r.dir.Path, name), Fault: fault, Topic: topic}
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
		r.addBadFile(name, "", facts.ReadFailed, err)
		return nil
	}
}
