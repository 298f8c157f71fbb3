package collect

import (
	"io/fs"
	"slices"
)

const (
	// maxReaders bounds the number of partitions that are read at once. The time goes into
	// waiting for small reads, of which network volumes and SSDs can serve many in parallel.
	maxReaders = 32
	// partitionsPerReader is the least work for which another reader is started.
	partitionsPerReader = 4
	// partitionsPerBatch bounds the number of directory listings that are held in memory.
	partitionsPerBatch = 4 * maxReaders
)

// partitionResult is what was found in the directory of one active replica.
type partitionResult struct {
	replica  *Replica
	listing  []fs.DirEntry
	badFiles []BadFile
	err      error
}

// readActiveReplicas reads partitions concurrently. The results are in the order of
// partitions, and are empty for inactive replicas.
func (r *contentsReader) readActiveReplicas(partitions []partitionDirectory) []partitionResult {
	needsOwners := !r.owners.isDone()

	results := make([]partitionResult, len(partitions))
	forEachRead(len(partitions), func(i int) {
		if !partitions[i].isActive() {
			return
		}
		result := &results[i]

		// A separate reader keeps the bad files of different partitions from interleaving.
		reader := contentsReader{files: r.files, dir: r.dir}
		result.replica, result.listing, result.err = reader.readReplica(partitions[i])
		result.badFiles = reader.contents.BadFiles
		if needsOwners {
			result.listing = withInfo(result.listing)
		}
	})
	return results
}

// describedEntry is a directory entry that remembers its description. Otherwise, each call
// of Info is a system call.
type describedEntry struct {
	fs.DirEntry
	info fs.FileInfo
	err  error
}

func (e *describedEntry) Info() (fs.FileInfo, error) { return e.info, e.err }

// cacheInfo returns an entry whose Info method does no I/O.
func cacheInfo(entry fs.DirEntry) fs.DirEntry {
	info, err := entry.Info()
	return &describedEntry{DirEntry: entry, info: info, err: err}
}

// withInfo returns entries whose Info method does no I/O.
func withInfo(entries []fs.DirEntry) []fs.DirEntry {
	described := slices.Clone(entries)
	for i, entry := range entries {
		described[i] = cacheInfo(entry)
	}
	return described
}
