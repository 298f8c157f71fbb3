package facts

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/finding"
)

// DiskOwner is the node that a disk is formatted for.
type DiskOwner struct {
	Directory string `json:"directory"`
	ClusterID string `json:"clusterId"`
	NodeID    int32  `json:"nodeId"`

	// DirectoryID is that of the metadata log directory. It is nil if it is unknown.
	DirectoryID *clusterid.ID `json:"directoryId,omitempty"`
	// IsBackup is true for a copy from which Kafka cannot start, such as an archive.
	IsBackup bool `json:"isBackup,omitempty"`
}

// Readiness is the result of connecting to a node's own listeners.
type Readiness struct {
	// Listening is true if any of the listeners accepts connections.
	Listening bool `json:"listening,omitempty"`

	// ControllerResponds is true if the controller has answered, although it is not ready.
	ControllerResponds bool `json:"controllerResponds,omitempty"`

	// UnreadyRoles are the roles that the node does not serve, each with the reason.
	UnreadyRoles []quorum.Check `json:"unreadyRoles,omitempty"`

	// LoginError is set if the node rejects the credentials in its own configuration.
	LoginError string `json:"loginError,omitempty"`
}

// SettlingTime is how long a running node may take to become ready, and how long a
// replica may take to catch up, before that counts as a problem.
const SettlingTime = 2 * time.Second

// BrokerConfigs holds the configuration that each running broker reports, by broker ID.
type BrokerConfigs map[int32]Fact[map[string]kafka.BrokerConfig]

// RunningConfigOf returns the configuration that a local or remote broker has reported. The answer
// through a local node's own listener takes precedence.
func (c *Cluster) RunningConfigOf(id int32) Fact[map[string]kafka.BrokerConfig] {
	config, isQueried := c.RemoteConfigs[id]
	for _, node := range c.Nodes {
		local := node.RunningConfig
		if local.WasRequested() && node.Settings().NodeID == id && (local.Known() || !isQueried) {
			return local
		}
	}
	if isQueried {
		return config
	}
	for _, probe := range c.BrokerProbes {
		if probe.NodeID == id && probe.Failure != nil {
			return NotKnown[map[string]kafka.BrokerConfig](*probe.Failure)
		}
	}
	return NotKnown[map[string]kafka.BrokerConfig](Reason{Message: fmt.Sprintf("broker %d was not queried", id)})
}

// ClusterRuntime holds the facts about a cluster that a diagnosis needs.
type ClusterRuntime struct {
	// Name distinguishes the cluster from others on this machine. It is empty if the
	// configuration files describe only one cluster.
	Name string `json:"name,omitempty"`

	// Lint is the linter's result for the cluster's configuration files.
	Lint Fact[Lint] `json:"lint,omitzero"`

	// Quorums has an entry for each distinct list of controllers in the configurations of
	// the nodes, and for each address of the cluster that the user passed.
	Quorums []*QuorumQuery `json:"quorums,omitempty"`

	// BrokerView is set if [Cluster.LiveMetadata] comes from a broker. The cluster then has no Nodes.
	BrokerView *BrokerView `json:"brokerView,omitempty"`

	// SplitBrain is collected only if two leaders have answered.
	SplitBrain Fact[SplitBrain] `json:"splitBrain,omitzero"`

	Advertised Fact[Advertised] `json:"advertised,omitzero"`

	// AdvertisedHosts has an entry for each listener of each broker that is not fenced.
	AdvertisedHosts []*AdvertisedHost `json:"advertisedHosts,omitempty"`

	// Contacts has an entry for each broker that is unfenced or has replicas, and for each stopped voter.
	Contacts []*Contact `json:"contacts,omitempty"`

	// RemoteConfigs has the configurations of the running brokers that are not local nodes.
	RemoteConfigs BrokerConfigs `json:"remoteConfigs,omitempty"`

	// BrokerProbes has an entry for each running broker, if the cluster metadata is known.
	BrokerProbes []*BrokerProbe `json:"brokerProbes,omitempty"`
	// TLSListeners has the certificates that the running nodes present.
	TLSListeners []*TLSListener `json:"tlsListeners,omitempty"`

	// Recent is what happened in the last day of the cluster's metadata log.
	Recent Fact[*timeline.Recent] `json:"recent,omitzero"`

	// SecondLook is nil unless [collect.Result.LookAgain] was called.
	SecondLook *SecondLook `json:"secondLook,omitempty"`

	// ServerLogs are the server logs that cannot be attributed to a node.
	ServerLogs []*ServerLog `json:"serverLogs,omitempty"`

	// DiskOwners has an entry for each formatted node that was passed without a configuration
	// file, whichever cluster it belongs to.
	DiskOwners []DiskOwner `json:"diskOwners,omitempty"`

	// StoredMetadata is the cluster metadata in the most up-to-date log. It is set only if the
	// user has passed a node's disks, and no controller has provided the current metadata.
	StoredMetadata Fact[StoredMetadata] `json:"storedMetadata,omitzero"`

	// Pods is set if the nodes run on Kubernetes. It includes the pods whose volumes are unknown.
	Pods []*Pod `json:"pods,omitempty"`

	// UnusableInputs are the files and addresses about which nothing could be collected.
	UnusableInputs []UnusableInput `json:"unusableInputs,omitempty"`
}

// NodeRuntime holds the facts about a node that a diagnosis needs.
type NodeRuntime struct {
	// HasProcess is true if a Kafka process on this machine uses the node's configuration.
	HasProcess bool `json:"hasProcess,omitempty"`

	// IsLocked is true if a process on this machine uses one of the configured log directories.
	IsLocked bool `json:"isLocked,omitempty"`

	Readiness Fact[Readiness] `json:"readiness,omitzero"`

	// IsObserver is true if the node is a controller that replicates the metadata log but
	// is not a voter.
	IsObserver bool `json:"isObserver,omitempty"`

	// RunningConfig is the configuration that a ready broker reports, by key.
	RunningConfig Fact[map[string]kafka.BrokerConfig] `json:"runningConfig,omitzero"`

	// ServerLog is nil if the node's server log was not found.
	ServerLog *ServerLog `json:"serverLog,omitempty"`
}

// SecondLook holds facts that were collected again after a pause. They distinguish a
// problem from a change in progress, such as a replica that is catching up.
type SecondLook struct {
	Metadata Fact[*Metadata]      `json:"-"`
	Quorum   Fact[*quorum.Status] `json:"quorum,omitzero"`

	// StoppedBrokers had answered, but now neither fetch the metadata log nor answer.
	StoppedBrokers []int32 `json:"stoppedBrokers,omitempty"`

	// BrokerConfigs covers both local and remote brokers.
	BrokerConfigs BrokerConfigs `json:"brokerConfigs,omitempty"`

	// Brokers repeats [ClusterRuntime.BrokerProbes] if a transaction was open.
	Brokers []*BrokerProbe `json:"brokers,omitempty"`

	// Directories are the log directories of the ready brokers.
	Directories []*Directory `json:"directories,omitempty"`
}

// UnusableInput is a file or an address that could not be examined.
type UnusableInput struct {
	Name   string `json:"name"`
	Reason Reason `json:"reason"`
}

// Skipped returns the entry for the list of what was not checked. It is the one place that decides
// that an argument which was not read rules out a good verdict, whatever the cause.
//
// The parts of a Kubernetes workload are no arguments. Many users may not read its volumes or claims,
// and the running cluster is the evidence for its health.
func (u UnusableInput) Skipped() finding.Skipped {
	skipped := u.Reason.Skipped(u.Name)
	skipped.IsInput = true
	skipped.IsFailure = u.Reason.Cause != NotProvided
	return skipped
}

// Lint is the linter's result for some configuration files.
type Lint struct {
	Files []string `json:"files,omitempty"` // the files that could be read
	finding.Report

	// FromKubernetes lists the files of findings that were read from a Kubernetes cluster.
	FromKubernetes []string `json:"fromKubernetes,omitempty"`
}

// Owns reports whether a path is the node's configuration file, its server log, or in
// one of its log directories.
func (n *Node) Owns(path string) bool {
	hasPath := func(log *ServerLog) bool { return log.Path == path }
	isServerLog := n.ServerLog != nil && (hasPath(n.ServerLog) || slices.ContainsFunc(n.ServerLog.Companions, hasPath))
	if path == n.Settings().File || isServerLog {
		return true
	}
	return slices.ContainsFunc(n.Settings().Directories(), func(dir string) bool {
		return path == dir || strings.HasPrefix(path, strings.TrimSuffix(dir, "/")+"/")
	})
}

// IsDown reports whether none of the node's listeners accepts connections. It is false if
// that could not be determined.
func (n *Node) IsDown() bool {
	return n.Readiness.Known() && !n.Readiness.Value.Listening
}

// LeaderQuery returns the first query that the quorum leader answered, or nil.
func (c *Cluster) LeaderQuery() *QuorumQuery {
	for _, query := range c.Quorums {
		if query.Status.Known() {
			return query
		}
	}
	return nil
}
