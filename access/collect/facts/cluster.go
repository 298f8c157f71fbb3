package facts

import (
	"time"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/inspect/zkmigration"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Cluster holds everything that is known about some nodes of one cluster.
type Cluster struct {
	// Time is when the facts were collected. If it is zero, checks that depend on the
	// date, such as the expiry of certificates, find nothing.
	Time time.Time `json:"time,omitzero"`

	// Version is the Kafka version that the nodes run, or are about to run.
	Version Fact[release.Release] `json:"kafkaVersion,omitzero"`

	Nodes []*Node `json:"nodes"`

	// Partial is true if the cluster may have other nodes that are running or starting,
	// and nothing is known about them.
	Partial bool `json:"partial,omitempty"`

	// LiveMetadata is the cluster metadata according to the active controller or, if
	// [ClusterRuntime.BrokerView] is set, according to a broker.
	LiveMetadata Fact[*Metadata] `json:"-"`

	// LeaderSnapshot comes from the active controller, or else from the controller with the most
	// up-to-date log. It is collected only if a node has [Node.UnlistedReplicas].
	LeaderSnapshot Fact[*copies.LeaderSnapshot] `json:"leaderSnapshot,omitzero"`

	// LeaderDeletions are the topics of the nodes' unlisted replicas whose deletion is in the segments of
	// that controller. They are collected together with LeaderSnapshot.
	LeaderDeletions Fact[[]clusterid.ID] `json:"leaderDeletions,omitzero"`

	// LeaderElectsUncleanly is the active controller's value of [Unclean], which may come from its file. It
	// is collected only if a node may have a replicated partition without a running leader.
	LeaderElectsUncleanly Fact[bool] `json:"leaderElectsUncleanly,omitzero"`

	// SilentBrokers are unfenced in LiveMetadata, although nothing shows that they are running. After a
	// crash, that lasts until their session expires. They are collected only if a broker is about to start.
	SilentBrokers []int32 `json:"silentBrokers,omitempty"`

	// ReplicaEnds covers the replicated partitions that have no running leader in LiveMetadata.
	ReplicaEnds ReplicaEnds `json:"replicaEnds,omitempty"`

	// ReportedClusterIDs has an entry for each controller that reported its cluster ID; see
	// [online.QueryClusterIDs].
	ReportedClusterIDs Fact[[]ReportedClusterID] `json:"reportedClusterIds,omitzero"`

	// LogComparison compares the metadata logs of the nodes. Its value is nil if fewer
	// than two nodes have a metadata log.
	LogComparison Fact[*LogComparison] `json:"logComparison,omitzero"`

	Intent Intent `json:"intent,omitzero"`

	// Migration is the state of a migration from ZooKeeper; see [KindMigration].
	Migration Fact[*zkmigration.State] `json:"-"`

	Premises Premises `json:"-"`
	Access   Access   `json:"-"`

	ClusterRuntime
}

// Premises state how the facts are to be understood. They are not collected: the caller sets
// them according to the question that it asks.
type Premises struct {
	// VersionMayChange is true if [Cluster.Version] may differ from the version of the
	// running nodes.
	VersionMayChange bool

	// NoVersionLoads is true if [Cluster.Version] is assumed, and no older version loads the metadata
	// logs either. A failure to load them then does not depend on the assumption.
	NoVersionLoads bool

	// MayBeCopies is true if the log directories may have been copied for diagnosis: without
	// the topic data, or one after another while Kafka was running.
	MayBeCopies bool

	// NeedsFindingPerNode is true if the caller selects findings by their node, so that several nodes
	// that are down must not be reported together.
	NeedsFindingPerNode bool

	// OtherClusters are examined together with this cluster. A node that has the disk of another
	// cluster is a cluster of its own, and its real peers are in one of these.
	OtherClusters []*Cluster
}

// Metadata is the state of the cluster at one offset of the metadata log.
type Metadata struct {
	*image.Image
}

// AddUnusable records an argument about which nothing could be collected.
func (c *Cluster) AddUnusable(name string, reason Reason) {
	c.UnusableInputs = append(c.UnusableInputs, UnusableInput{Name: name, Reason: reason})
}
