package collect

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/metaprops"
)

// Directory holds the facts about one log directory.
type Directory struct {
	Path string     `json:"path"`
	Meta Fact[Meta] `json:"meta,omitzero"`

	// IsInArchive is true if Path names a copy in an archive, which a shell command cannot change.
	IsInArchive bool `json:"-"`

	// Absent is true if the directory does not exist.
	Absent bool `json:"absent,omitempty"`
	// ModTime is when an entry was last added to or removed from the directory.
	ModTime time.Time `json:"modTime,omitzero"`

	// HasData is true if the directory has any subdirectory other than lost+found.
	HasData bool `json:"hasData,omitempty"`
	// HasMetadataLog is true if the directory contains __cluster_metadata-0.
	HasMetadataLog bool `json:"hasMetadataLog,omitempty"`
	// NestedLogDirs has the meta.properties of each subdirectory that is formatted itself, by name.
	NestedLogDirs map[string]Meta `json:"nestedLogDirs,omitempty"`
	// UsedByBroker is true if the directory contains partitions, or has meta.properties and the
	// checkpoint files that a broker creates at startup. It is false for a new disk.
	UsedByBroker bool `json:"usedByBroker,omitempty"`
	// LockedSinceFormatting is true if the directory has a .lock file that is newer than its
	// meta.properties. Kafka creates that file at startup, and leaves it behind if it is killed.
	LockedSinceFormatting bool `json:"lockedSinceFormatting,omitempty"`
	// CleanShutdown is true if the broker flushed all of its logs before it stopped.
	CleanShutdown bool `json:"cleanShutdown,omitempty"`
	// ShutdownEpoch is the broker epoch at that shutdown. It is 0 if none was recorded.
	ShutdownEpoch int64 `json:"shutdownEpoch,omitempty"`

	ReadOnly bool `json:"readOnly,omitempty"`
	// FreeBytes and TotalBytes describe the file system. Both are 0 if they are unknown.
	FreeBytes  uint64 `json:"freeBytes,omitempty"`
	TotalBytes uint64 `json:"totalBytes,omitempty"`
	// TopicBytes is the size of the segments in the directory, by topic. It includes the metadata
	// log and the inactive replicas, and is set only if [Directory.IsFull] is true.
	TopicBytes map[string]int64 `json:"topicBytes,omitempty"`

	// InaccessibleFile is the first file found that Kafka's user cannot use, or nil.
	InaccessibleFile *InaccessibleFile `json:"inaccessibleFile,omitempty"`

	Contents Fact[*Contents] `json:"contents,omitzero"`

	// WillBeFormatted is true if Meta describes a meta.properties file that has been
	// planned but not yet written; see [Cluster.AssumeFormatted].
	WillBeFormatted bool `json:"willBeFormatted,omitempty"`
}

// Meta is what Kafka will find when it reads a directory's meta.properties.
type Meta struct {
	State MetaState `json:"state"`

	// ClusterID, NodeID and DirectoryID are set only in the state [Formatted], and only
	// if the file has them. Kafka 3.6 and earlier do not write a directory ID.
	ClusterID   string        `json:"clusterId,omitempty"`
	NodeID      *int32        `json:"nodeId,omitempty"`
	DirectoryID *clusterid.ID `json:"directoryId,omitempty"`

	// EmptyClusterID is true if the file has the key cluster.id with an empty value. Kafka
	// accepts that ID, and cp-kafka 8.1 and later writes it if CLUSTER_ID is not set.
	EmptyClusterID bool `json:"emptyClusterId,omitempty"`

	// IsFromZooKeeper is true if a broker in ZooKeeper mode created the file. The broker may
	// have been migrated to KRaft since then.
	IsFromZooKeeper bool `json:"fromZooKeeper,omitempty"`

	// Error is why the file cannot be read, in the states [Unreadable] and [Recovering].
	Error string `json:"error,omitempty"`
	// ReadFailed is true if Error comes from the disk, and not from the content of the file.
	ReadFailed bool `json:"readFailed,omitempty"`
}

// HasClusterID reports whether the file has a cluster ID, which may be empty.
func (m Meta) HasClusterID() bool { return m.ClusterID != "" || m.EmptyClusterID }

// Owner returns the IDs that the file has.
func (m Meta) Owner() identity.Owner {
	owner := identity.Owner{NodeID: m.NodeID}
	if m.HasClusterID() {
		owner.ClusterID = &m.ClusterID
	}
	return owner
}

// hasNodeID reports whether the file has the given node ID.
func (m Meta) hasNodeID(id int32) bool { return m.NodeID != nil && *m.NodeID == id }

// MetaState is the state of a meta.properties file.
type MetaState string

// The states of a meta.properties file.
const (
	Unformatted MetaState = "unformatted" // the file does not exist
	Formatted   MetaState = "formatted"   // the file can be parsed, although it may be empty
	Unreadable  MetaState = "unreadable"  // the file is corrupt, or the disk has failed
	Recovering  MetaState = "recovering"  // an unfinished recovery has renamed the file
)

// cleanShutdownFile is written by a broker after it has flushed and closed all logs
// (org.apache.kafka.storage.internals.checkpoint.CleanShutdownFileHandler).
const cleanShutdownFile = ".kafka_cleanshutdown"

// NeedsFormatting reports whether the directory has no meta.properties, or one that
// identifies neither a node nor a cluster. A power failure can leave such a file.
func (d *Directory) NeedsFormatting() bool {
	meta := d.Meta.Value
	isBlank := meta.State == Formatted && meta.NodeID == nil && meta.ClusterID == ""
	return meta.State == Unformatted || isBlank
}

// IsListed reports whether Contents is known, and the directory itself could be read. Otherwise, the
// absence of a replica proves nothing.
func (d *Directory) IsListed() bool {
	isDirectory := func(file BadFile) bool { return file.Path == d.Path }
	return d.Contents.Known() && !slices.ContainsFunc(d.Contents.Value.BadFiles, isDirectory)
}

// Values for the last argument of [ReadDirectory].
const (
	withReplicas    = true
	withoutReplicas = false
)

// ReadDirectory returns the facts about a log directory. It sets [Directory.Contents] only
// if readReplicas is true.
func ReadDirectory(disk fsx.FS, path string, readReplicas bool) *Directory {
	return readDirectory(disk, path, readReplicas, withoutSkipping)
}

// readDirectory implements [ReadDirectory]. The replicas that have not changed since a clean
// shutdown are inferred from the result of loadMetadata instead of being read.
func readDirectory(disk fsx.FS, path string, readReplicas bool, loadMetadata metadataLoader) *Directory {
	dir := &Directory{Path: path, Meta: ReadMeta(disk, path)}
	dir.readFileSystemFacts(disk)

	entries, listErr := disk.ReadDir(path)
	if errors.Is(listErr, fs.ErrNotExist) {
		dir.Absent = true
		listErr = nil
	}

	// Several steps need the owner or the change time of each entry, so each entry is
	// examined once, in parallel.
	forEachRead(len(entries), func(i int) { entries[i] = cacheInfo(entries[i]) })

	files := fsx.Dir(disk, path)
	dir.summarize(files, entries)
	if dir.IsFull() {
		dir.TopicBytes = measureTopics(files, entries)
	}

	owners := newOwnershipScan(disk, path, entries)
	if readReplicas {
		dir.Contents = gather(func() (*Contents, error) {
			if listErr != nil {
				return unreadableContents(path, listErr)
			}
			reader := contentsReader{files: files, dir: dir, owners: owners}

			// After a crash, every replica is read, so there is no need to wait for the metadata.
			if !dir.CleanShutdown {
				return reader.read(entries)
			}
			metadata := loadMetadata()
			if metadata != nil && metadata.isUnchangedSinceShutdown(files, entries) {
				reader.inferFrom = metadata
			}
			return reader.read(entries)
		})
	}
	dir.InaccessibleFile = owners.finish()
	dir.findNestedLogDirs(disk, entries)
	return dir
}

// findNestedLogDirs sets NestedLogDirs. A name such as kafka-1 looks like a partition, but opening every
// partition would slow down each restart, so that is done only if there is another sign of a fault.
func (d *Directory) findNestedLogDirs(disk fsx.FS, entries []fs.DirEntry) {
	hasEmptyPartition := d.Contents.Known() && d.Contents.Value.Summary().HasNoSegment
	opensPartitions := d.Meta.Value.State == Unformatted || hasEmptyPartition
	for _, entry := range entries {
		if !entry.IsDir() || !opensPartitions && !isForeignDirectory(entry) {
			continue
		}
		if meta := ReadMeta(disk, filepath.Join(d.Path, entry.Name())).Value; meta.State == Formatted {
			if d.NestedLogDirs == nil {
				d.NestedLogDirs = map[string]Meta{}
			}
			d.NestedLogDirs[entry.Name()] = meta
		}
	}
}

// readFileSystemFacts sets ModTime, FreeBytes, TotalBytes and ReadOnly. What cannot be
// determined remains zero.
func (d *Directory) readFileSystemFacts(disk fsx.FS) {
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
func (d *Directory) summarize(files fs.FS, entries []fs.DirEntry) {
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
		case lostAndFound:
			// A new file system has this directory, so it does not count as data.
		default:
			if isDirectory(files, entry) {
				d.noteSubdirectory(name)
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
func (d *Directory) noteSubdirectory(name string) {
	d.HasData = true
	if name == metalog.PartitionDir {
		d.HasMetadataLog = true
	} else if _, isPartition := parsePartitionDirectory(name); isPartition {
		d.UsedByBroker = true
	}
}

// isDirectory reports whether an entry is a directory or a symbolic link to one. Kafka
// follows such links.
func isDirectory(files fs.FS, entry fs.DirEntry) bool {
	if entry.Type()&fs.ModeSymlink == 0 {
		return entry.IsDir()
	}
	info, err := fs.Stat(files, entry.Name())
	return err == nil && info.IsDir()
}

// ReadMeta reads only the meta.properties file of a log directory.
func ReadMeta(disk fsx.FS, path string) Fact[Meta] {
	loaded := format.LoadDirectories(disk, []string{path})[0]
	switch {
	case loaded.State == metaprops.Empty:
		return Observe(Meta{State: Unformatted})
	case loaded.State == metaprops.Formatted:
		return Observe(metaOf(loaded.Properties))
	case errors.Is(loaded.Err, metaprops.ErrRecoveryUnfinished):
		return Observe(Meta{State: Recovering, Error: loaded.Err.Error()})
	case isOwnLimitation(loaded.Err):
		return NotKnown[Meta](fileErrorReason(loaded.Err))
	default:
		_, readFailed := errors.AsType[*fs.PathError](loaded.Err)
		return Observe(Meta{State: Unreadable, Error: loaded.Err.Error(), ReadFailed: readFailed})
	}
}

// metaOf converts a parsed meta.properties file.
func metaOf(properties metaprops.Properties) Meta {
	meta := Meta{State: Formatted, DirectoryID: properties.DirectoryID, IsFromZooKeeper: properties.IsFromZooKeeper()}
	if !properties.NoClusterID {
		meta.ClusterID = properties.ClusterID
		meta.EmptyClusterID = properties.ClusterID == ""
	}
	if !properties.NoNodeID {
		meta.NodeID = &properties.NodeID
	}
	return meta
}

// HasSameID reports whether both directories have a directory ID, and it is the same.
func (d *Directory) HasSameID(other *Directory) bool {
	id := d.Meta.Value.DirectoryID
	otherID := other.Meta.Value.DirectoryID
	return id != nil && otherID != nil && *id == *otherID
}

// LockName is the file in a log directory that a running node keeps locked.
const LockName = fsx.NodeLockName
