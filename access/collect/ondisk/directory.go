package ondisk

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/datadir"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/metaprops"
)

// cleanShutdownFile is written by a broker after it has flushed and closed all logs
// (org.apache.kafka.storage.internals.checkpoint.CleanShutdownFileHandler).
const cleanShutdownFile = ".kafka_cleanshutdown"

// ReadDirectory returns the facts about a log directory and its replicas.
func ReadDirectory(disk fsx.FS, path string) *facts.Directory {
	return readDirectory(disk, path, true, withoutSkipping)
}

// ReadDirectoryWithoutReplicas is like [ReadDirectory], but leaves [facts.Directory.Contents] unknown.
func ReadDirectoryWithoutReplicas(disk fsx.FS, path string) *facts.Directory {
	return readDirectory(disk, path, false, withoutSkipping)
}

// readDirectory implements [ReadDirectory]. The replicas that have not changed since a clean
// shutdown are inferred from the result of loadMetadata instead of being read.
func readDirectory(disk fsx.FS, path string, readReplicas bool, loadMetadata metadataLoader) *facts.Directory {
	dir := &facts.Directory{Path: path, Meta: ReadMeta(disk, path)}
	readFileSystemFacts(dir, disk)

	entries, listErr := disk.ReadDir(path)
	if errors.Is(listErr, fs.ErrNotExist) {
		dir.Absent = true
		listErr = nil
	}

	// Several steps need the owner or the change time of each entry, so each entry is
	// examined once, in parallel.
	forEachRead(len(entries), func(i int) { entries[i] = cacheInfo(entries[i]) })

	files := fsx.Dir(disk, path)
	summarize(dir, files, entries)
	if dir.IsFull() {
		dir.TopicBytes = measureTopics(files, entries)
	}

	owners := newOwnershipScan(disk, path, entries)
	if readReplicas {
		dir.Contents = facts.Gather(func() (*facts.Contents, error) {
			if listErr != nil {
				return unreadableContents(path, listErr)
			}
			reader := contentsReader{files: files, dir: dir, owners: owners}

			// After a crash, every replica is read, so there is no need to wait for the metadata.
			if dir.CleanShutdown {
				if metadata := loadMetadata(); metadata != nil && metadata.isUnchangedSinceShutdown(files, entries) {
					reader.inferFrom = metadata
				}
			}
			return reader.read(entries)
		})
	}
	dir.InaccessibleFile = owners.finish()
	findNestedLogDirs(dir, disk, entries)
	return dir
}

// findNestedLogDirs sets NestedLogDirs. A name such as kafka-1 looks like a partition, but opening every
// partition would slow down each restart, so that is done only if there is another sign of a fault.
func findNestedLogDirs(d *facts.Directory, disk fsx.FS, entries []fs.DirEntry) {
	hasEmptyPartition := d.Contents.Known() && d.Contents.Value.Summary().HasNoSegment
	opensPartitions := d.Meta.Value.State == facts.Unformatted || hasEmptyPartition
	for _, entry := range entries {
		if !entry.IsDir() || !opensPartitions && !isForeignDirectory(entry) {
			continue
		}
		if meta := ReadMeta(disk, filepath.Join(d.Path, entry.Name())).Value; meta.State == facts.Formatted {
			if d.NestedLogDirs == nil {
				d.NestedLogDirs = map[string]facts.Meta{}
			}
			d.NestedLogDirs[entry.Name()] = meta
		}
	}
}

// readFileSystemFacts sets ModTime, FreeBytes, TotalBytes and ReadOnly. What cannot be
// determined remains zero.
func readFileSystemFacts(d *facts.Directory, disk fsx.FS) {
	if info, err := disk.Stat(d.Path); err == nil {
		d.ModTime = info.ModTime().UTC()
	}
	if _, isUnpacked := disk.(unpackedDisk); isUnpacked {
		return // an archive says nothing about the node's file system
	}
	if free, total, err := fsx.SpaceOf(disk, d.Path); err == nil {
		d.FreeBytes = free
		d.TotalBytes = total
	}
	d.ReadOnly = errors.Is(disk.Writable(d.Path), syscall.EROFS)
}

// summarize sets the facts that follow from the names of the directory's entries.
func summarize(d *facts.Directory, files fs.FS, entries []fs.DirEntry) {
	hasMetaProperties := slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() == metaprops.Name })

	for _, entry := range entries {
		switch name := entry.Name(); name {
		case cleanShutdownFile:
			d.CleanShutdown = true
			if epoch, ok := readShutdownEpoch(files); ok {
				d.ShutdownEpoch = max(epoch, 0) // -1 if the broker had not registered
			}
		case recoveryPointFile, highWatermarkFile:
			// A broker rewrites these files by path, so they can end up in the mount point of a
			// disk that was unmounted while the broker was running.
			d.UsedByBroker = d.UsedByBroker || hasMetaProperties
		case fsx.NodeLockName:
			// An older lock file is left over from "rm -r DIR/*", which skips hidden files.
			d.LockedSinceFormatting = isNewer(files, name, metaprops.Name)
		case metalog.BootstrapName:
			d.HasBootstrapFile = true
		case lostAndFound:
			// A new file system has this directory, so it does not count as data.
		default:
			if datadir.IsDirectory(files, entry) {
				noteSubdirectory(d, name)
			}
		}
	}
}

// isNewer reports whether both files exist, and name was modified later than other.
func isNewer(files fs.FS, name, other string) bool {
	info, err := fs.Stat(files, name)
	if err != nil {
		return false
	}
	otherInfo, err := fs.Stat(files, other)
	return err == nil && info.ModTime().After(otherInfo.ModTime())
}

// noteSubdirectory sets the facts that follow from the existence of a subdirectory.
func noteSubdirectory(d *facts.Directory, name string) {
	d.HasData = true
	if name == metalog.PartitionDir {
		d.HasMetadataLog = true
	} else if _, isPartition := datadir.ParsePartitionDirectory(name); isPartition {
		d.UsedByBroker = true
	}
}

// ReadMeta reads only the meta.properties file of a log directory.
func ReadMeta(disk fsx.FS, path string) facts.Fact[facts.Meta] {
	loaded := format.LoadDirectories(disk, []string{path})[0]
	switch {
	case loaded.State == metaprops.Empty:
		return facts.Observe(facts.Meta{State: facts.Unformatted})
	case loaded.State == metaprops.Formatted:
		return facts.Observe(facts.MetaOf(loaded.Properties))
	case errors.Is(loaded.Err, metaprops.ErrRecoveryUnfinished):
		return facts.Observe(facts.Meta{State: facts.Recovering, Error: loaded.Err.Error()})
	case isOwnLimitation(loaded.Err):
		return facts.NotKnown[facts.Meta](facts.FileErrorReason(loaded.Err))
	default:
		_, readFailed := errors.AsType[*fs.PathError](loaded.Err)
		return facts.Observe(facts.Meta{State: facts.Unreadable, Error: loaded.Err.Error(), ReadFailed: readFailed})
	}
}

// isOwnLimitation reports whether err is caused by the permissions or the resource limits
// of this process. Such an error says nothing about what Kafka will be able to read.
func isOwnLimitation(err error) bool {
	return errors.Is(err, fs.ErrPermission) ||
		fsx.IsTooLarge(err) ||
		errors.Is(err, syscall.EMFILE) ||
		errors.Is(err, syscall.ENFILE) ||
		errors.Is(err, syscall.ENOMEM)
}
