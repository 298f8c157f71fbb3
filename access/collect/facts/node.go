package facts

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// Node holds the facts about one node.
type Node struct {
	// Config is unknown unless the node's configuration file is on this machine. It is assumed
	// if Kafka may be started with overrides or environment variables that kraftctl does not
	// see. The settings that identify the node, its log directories and the voters are relied
	// on even then.
	Config Fact[*Config] `json:"config"`

	// Layout is set if Config is unknown. It has the node's ID, roles, log directories and
	// static voters, as a backup has recorded them or as the disks show them.
	Layout *Config `json:"layout,omitempty"`

	// ImageClusterID is the cluster ID with which the node's image starts Kafka. It is empty unless
	// the configuration was read from the environment.
	ImageClusterID string `json:"-"`

	// IsRemote is true if the paths of the directories refer to another machine.
	IsRemote bool `json:"remote,omitempty"`

	// Ready is true if the node is running and serves all of its roles. All other nodes
	// are treated as about to start.
	Ready bool `json:"ready,omitempty"`

	// BrokerResponds is true if the broker listener has answered, even if the node is not ready.
	// The process has then completed its start.
	BrokerResponds bool `json:"brokerResponds,omitempty"`

	// UsesJAASFile is true if Kafka is started with java.security.auth.login.config.
	// That file can contain credentials that the configuration file does not show.
	UsesJAASFile Fact[bool] `json:"usesJaasFile,omitzero"`

	// Directories are the log directories, including metadata.log.dir. They are sorted
	// by path, which is the order in which Kafka examines them.
	Directories []*Directory `json:"directories,omitempty"`

	// MayHaveOtherDirectories is true if the user listed the directories, and the node's
	// configuration file is not available; see [NodeOfDirectories].
	MayHaveOtherDirectories bool `json:"mayHaveOtherDirectories,omitempty"`

	// CopiedControllers are the controllers' addresses in the configuration that came with a copy of
	// the node's disks. They appear in suggested commands, but are never queried.
	CopiedControllers []string `json:"-"`
	// CopiedVoters are the static voters in that configuration. They replace those that the disk shows.
	CopiedVoters []int32 `json:"-"`

	// Running is true if a process held the lock of one of the directories while they were
	// read. It is determined only if Config is unknown; otherwise, see Ready.
	Running bool `json:"running,omitempty"`

	// RunningDirectories are the Directories of a Running node with the replicas that were seen in them.
	// Only the replicas of partitions without a leader did not change while they were read.
	RunningDirectories []*Directory `json:"-"`

	MetadataLog Fact[*MetadataLog] `json:"metadataLog,omitzero"`

	// LogPath is where MetadataLog was read from, if Config is unknown. It is the name of the
	// log directory in the user's argument, which can be an archive or an address.
	LogPath string `json:"logPath,omitempty"`

	// LeaderComparison is collected if [Node.HasChangedVoters] or [Node.HasUnidentifiedLog] is true, or if
	// a brief query of the leader does not confirm the node's history. It is unknown without a leader.
	LeaderComparison Fact[LeaderComparison] `json:"leaderComparison,omitzero"`

	// LaterRecords is collected for a broker that is about to start, if the quorum leader has answered.
	LaterRecords Fact[LaterRecords] `json:"laterRecords,omitzero"`

	// StalledReplicas are collected for a broker that is about to start. Without the live metadata, they are
	// limited to the partitions for which a running broker reports that Kafka will elect this one.
	StalledReplicas StalledReplicas `json:"stalledReplicas,omitempty"`

	// AreStalledReplicasDenied is true if StalledReplicas may be incomplete without the live metadata,
	// because a running broker has denied the Describe or Read permission for a topic.
	AreStalledReplicasDenied bool `json:"stalledReplicasDenied,omitempty"`

	// EpochEnds has, by TOPIC-PARTITION, where the last leader epoch of a replica ends in the log of the running
	// leader. It covers the replicas of a stopped broker that have been out of sync since an unclean election.
	// It omits those whose leader has not answered, and is unknown if no leader has.
	EpochEnds Fact[map[string]metalog.OffsetAndEpoch] `json:"epochEnds,omitzero"`

	// NewerBroker is collected for the only controller if it is about to start. It is nil unless a running
	// broker has metadata that the controller's log lacks.
	NewerBroker *NewerBroker `json:"newerBroker,omitempty"`

	// KeptTopicConfigs is the result of [revival.InRunningBroker]. It is collected for a running broker.
	KeptTopicConfigs Fact[map[string]map[string]string] `json:"keptTopicConfigs,omitzero"`

	// UnrecordedTopics are the topics of stray replicas that the node's metadata log has never had,
	// although it is complete from offset 0. They are part of [KindReplicas].
	UnrecordedTopics []clusterid.ID `json:"unrecordedTopics,omitempty"`
	// DeletedStrayTopics are the topics of stray replicas whose deletion that log shows.
	DeletedStrayTopics []clusterid.ID `json:"deletedStrayTopics,omitzero"`

	// Stores has an entry for each listener that uses TLS, keyed by the listener's name
	// in upper case.
	Stores map[string]Fact[Stores] `json:"-"`

	// DynamicStores is like Stores, for the listeners whose TLS settings are changed by
	// dynamic configs. A broker opens Stores first, and then replaces them with these.
	DynamicStores map[string]Fact[Stores] `json:"-"`

	// Plugins are the classes in the configuration that are not part of Kafka.
	Plugins []Plugin `json:"plugins,omitempty"`

	// Network describes whether the node can open its listeners on this machine.
	Network Fact[*NodeNetwork] `json:"network,omitzero"`

	// CollectedFrom are the addresses or archives from which the node was read; see [Node.Arguments].
	CollectedFrom []string `json:"-"`

	NodeRuntime
}

// Settings returns the settings in the node's configuration file. If Kafka rejects the
// file, they are the settings that could be read. If the file is unknown, they are those
// of Layout.
func (n *Node) Settings() *config.Node {
	return n.KnownSettings().Node
}

// HasConfigFile reports whether the node was passed as a configuration file on this machine.
// Only such a node is queried, and has a file that a finding can point to.
func (n *Node) HasConfigFile() bool {
	return n.Layout == nil
}

// HasStorageSettings reports whether the node's roles, directories and controller addresses come from
// its configuration file, which may have been read on another machine.
func (n *Node) HasStorageSettings() bool {
	return n.Config.Known() || n.Layout != nil && !n.MayHaveOtherDirectories
}

// KnownSettings returns Layout if it is set, and otherwise the value of Config.
func (n *Node) KnownSettings() *Config {
	if n.Layout != nil {
		return n.Layout
	}
	return n.Config.Value
}

// HasMetadataLog reports whether one of the node's directories has a metadata log.
func (n *Node) HasMetadataLog() bool {
	return slices.ContainsFunc(n.Directories, func(dir *Directory) bool { return dir.HasMetadataLog })
}

// HasMetadataRecords reports whether the node's metadata log is known and not empty.
func (n *Node) HasMetadataRecords() bool {
	return n.MetadataLog.Known() && n.MetadataLog.Value.EndOffset > 0
}

// HasMisplacedLog reports whether a directory other than metadata.log.dir has a metadata log.
func (n *Node) HasMisplacedLog() bool {
	return slices.ContainsFunc(n.Directories, n.HasMisplacedLogIn)
}

// HasMisplacedLogIn reports whether dir has a metadata log, but is not metadata.log.dir.
func (n *Node) HasMisplacedLogIn(dir *Directory) bool {
	return dir.HasMetadataLog && format.IsWrongPlaceForLog(dir.Path, n.Settings().MetadataLogDir)
}

// Directory returns the node's log directory with the given path, or nil.
func (n *Node) Directory(path string) *Directory {
	index := slices.IndexFunc(n.Directories, func(dir *Directory) bool { return dir.Path == path })
	if index < 0 {
		return nil
	}
	return n.Directories[index]
}

// ClusterID returns the first cluster ID in the node's directories, or "" if none has one.
func (n *Node) ClusterID() string {
	for _, dir := range n.Directories {
		if id := dir.Meta.Value.ClusterID; id != "" {
			return id
		}
	}
	return ""
}

// Owner returns the IDs in the first of the node's directories that has a cluster ID.
func (n *Node) Owner() identity.Owner {
	for _, dir := range n.Directories {
		if dir.Meta.Value.HasClusterID() {
			return dir.Meta.Value.Owner()
		}
	}
	return identity.Owner{}
}

// IsUnformatted reports whether all of a node's directories are known to need
// formatting and hold no data. It is false if the node has no directories.
func (n *Node) IsUnformatted() bool {
	for _, dir := range n.Directories {
		if !dir.Meta.Known() || !dir.NeedsFormatting() || dir.HasData {
			return false
		}
	}
	return len(n.Directories) > 0
}

// RunsOnHost reports whether the node was running while it was read over SSH.
func (n *Node) RunsOnHost() bool {
	return n.Running && slices.ContainsFunc(n.CollectedFrom, source.IsSSH)
}

// IsAlreadyUp reports whether the node is not about to start, because it is ready, or because it
// held the lock of a directory that was passed without its configuration. A node that has a process
// but is not ready counts as about to start.
func (n *Node) IsAlreadyUp() bool {
	return n.Ready || n.Running
}

// MayBeServing reports whether the node may have appended topic records since its files were read.
func (n *Node) MayBeServing() bool {
	return n.IsAlreadyUp() || n.IsLocked || n.BrokerResponds
}

// HasNoMetadataRecords reports whether the node's metadata log is known to be empty. Neither this
// method nor [Node.HasMetadataRecords] is true for a log that was not read.
func (n *Node) HasNoMetadataRecords() bool {
	return n.MetadataLog.Known() && !n.HasMetadataRecords()
}
