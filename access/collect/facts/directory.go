package facts

import (
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/identity"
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
	// HasBootstrapFile is true if the directory contains bootstrap.checkpoint, which has the feature
	// levels that it was formatted with.
	HasBootstrapFile bool `json:"hasBootstrapFile,omitempty"`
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

	// EncodingFault is [metaprops.Properties.EncodingFault]. It only explains a finding, and is not stored.
	EncodingFault string `json:"-"`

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

// HasNodeID reports whether the file has the given node ID.
func (m Meta) HasNodeID(id int32) bool { return m.NodeID != nil && *m.NodeID == id }

// MetaState is the state of a meta.properties file.
type MetaState string

// The states of a meta.properties file.
const (
	Unformatted MetaState = "unformatted" // the file does not exist
	Formatted   MetaState = "formatted"   // the file can be parsed, although it may be empty
	Unreadable  MetaState = "unreadable"  // the file is corrupt, or the disk has failed
	Recovering  MetaState = "recovering"  // an unfinished recovery has renamed the file
)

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

// MetaOf converts a parsed meta.properties file.
func MetaOf(properties metaprops.Properties) Meta {
	meta := Meta{State: Formatted, DirectoryID: properties.DirectoryID, IsFromZooKeeper: properties.IsFromZooKeeper()}
	meta.EncodingFault = properties.EncodingFault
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

// IsFull reports whether the free space of the directory's disk is below both 1% and 1 GiB.
func (d *Directory) IsFull() bool {
	const gibibyte = 1 << 30
	onePercent := d.TotalBytes / 100
	return d.FreeBytes < min(onePercent, gibibyte)
}

// InaccessibleFile is a file that Kafka's user cannot read or write as Kafka requires.
// Kafka's user is taken to be the user who owns most of Kafka's files in the directory.
type InaccessibleFile struct {
	Path      string `json:"path"`
	KafkaUser string `json:"kafkaUser"` // a user name or a numeric ID

	// SharedDirectory is true if other programs also keep data in the log directory.
	SharedDirectory bool `json:"sharedDirectory,omitempty"`
}
