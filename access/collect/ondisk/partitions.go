package ondisk

import (
	"io/fs"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/kraft/datadir"
)

const (
	// MaxReaders bounds the number of partitions that are read at once in one log directory.
	// The time goes into waiting for small reads, of which network volumes and SSDs can serve
	// many in parallel.
	MaxReaders = 32
	// maxDirectoryReaders bounds the number of log directories that are read at once. Each
	// usually has its own disk.
	maxDirectoryReaders = 4
	// partitionsPerReader is the number of partitions that justifies one more goroutine.
	partitionsPerReader = 4
	// partitionsPerBatch bounds the number of directory listings that are held in memory.
	partitionsPerBatch = 4 * MaxReaders
)

// partitionResult is what was found in the directory of one active replica.
type partitionResult struct {
	replica  *facts.Replica
	listing  []fs.DirEntry // nil if the ownership scan is done, or if the listing failed
	badFiles []facts.BadFile
	err      error // set if kraftctl cannot read a file that Kafka may be able to read
}

// readActiveReplicas reads partitions concurrently. The results are in the order of
// partitions, and are empty for inactive replicas.
func (r *contentsReader) readActiveReplicas(partitions []datadir.PartitionDirectory) []partitionResult {
	needsOwners := !r.owners.isDone()

	results := make([]partitionResult, len(partitions))
	forEachRead(len(partitions), func(i int) {
		if !partitions[i].IsActive() {
			return
		}

		// A separate reader keeps the bad files of different partitions from interleaving.
		reader := contentsReader{files: r.files, dir: r.dir}
		replica, listing, err := reader.readReplica(partitions[i])
		results[i] = partitionResult{replica: replica, badFiles: reader.contents.BadFiles, err: err}
		if needsOwners {
			// The ownership scan is sequential, so its stat calls are made here, in parallel.
			results[i].listing = cacheAllInfo(listing)
		}
	})
	return results
}

// cachedEntry is a directory entry that remembers the result of Info. For a plain entry,
// each call of Info is a system call.
type cachedEntry struct {
	fs.DirEntry
	info fs.FileInfo
	err  error
}

func (e *cachedEntry) Info() (fs.FileInfo, error) { return e.info, e.err }

// cacheInfo calls entry.Info once, and returns an entry that repeats the result.
func cacheInfo(entry fs.DirEntry) fs.DirEntry {
	info, err := entry.Info()
	return &cachedEntry{DirEntry: entry, info: info, err: err}
}

// cacheAllInfo returns a copy of entries with [cacheInfo] applied to each entry.
func cacheAllInfo(entries []fs.DirEntry) []fs.DirEntry {
	cached := slices.Clone(entries)
	for i, entry := range entries {
		cached[i] = cacheInfo(entry)
	}
	return cached
}
