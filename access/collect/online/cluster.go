package online

import (
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/collect/ondisk"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/internal/recoveryepoch"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// Cluster holds the nodes of a cluster and the means to query it, which are not part of
// its facts.
type Cluster struct {
	Name     string
	Nodes    []*Node                     // the nodes whose configuration files are on this machine
	Disks    []*ondisk.Disks             // the other nodes
	Routes   []*Route                    // the ways to reach the controllers
	Metadata facts.Fact[*facts.Metadata] // from the active controller; set by [Querier.ContactClusters]

	// These fields are set if Metadata comes from a broker instead; see [Querier.AddBrokerViews].
	View      *facts.BrokerView
	viewRoute *Route

	// These fields are set by the readFiles function of [Querier.QueryAll].
	Facts *facts.Cluster
	Logs  map[*facts.Node]*metalog.Log // the metadata logs that could be opened
}

// Node holds the means to query a node, and the facts that were collected so far.
type Node struct {
	facts.NodeRuntime
	Config         *facts.Config
	ImageClusterID string            // see [facts.Node.ImageClusterID]
	Log            *source.ServerLog // nil if the server log was not found
	IsLogArgument  bool              // the user has passed Log
	Member         quorum.Member
	listeners      []quorum.Listener
	Ready          bool

	// BrokerResponds is true if the broker listener has answered, even if the node is not ready.
	BrokerResponds bool
	// brokerLacksLeader is true if no quorum leader has answered through that listener.
	brokerLacksLeader bool

	// IsPassedAsDirectory is true if the user also passed one of the node's log directories.
	IsPassedAsDirectory bool
}

// Settings returns the node's parsed configuration.
func (n *Node) Settings() *config.Node {
	return n.Config.Node
}

// NeedsLogOf reports whether a node's metadata log is worth replaying. A ready node has just shown
// that it can load its log, but not that it has loaded the same history as other nodes. Without a
// leader, only the log shows the voters of a dynamic quorum. An observer may be a replaced voter,
// and after a recovery, any node may be the old machine of a replaced one.
func (c *Cluster) NeedsLogOf(node *Node) bool {
	isRecovered := c.Metadata.Known() && recoveryepoch.IsBetween(0, c.Metadata.Value.Provenance.Epoch)
	return !node.Ready || node.IsPassedAsDirectory || len(c.Nodes)+len(c.Disks) > 1 || isRecovered ||
		c.LeaderRoute() == nil || node.IsObserver || node.hasSuspectSnapshot(c.Metadata)
}

// mergeAddresses attaches each address that the user passed to the cluster that answers there.
func mergeAddresses(clusters []*Cluster) []*Cluster {
	var merged []*Cluster
	for _, c := range clusters {
		// A cluster without local nodes stands for an address.
		id := c.ClusterID()
		isIdentifiedAddress := len(c.Nodes) == 0 && id != ""
		target, isKnownCluster := sliceutil.Find(merged, func(other *Cluster) bool {
			return identity.SameCluster(other.ClusterID(), id)
		})
		if !isIdentifiedAddress || !isKnownCluster {
			merged = append(merged, c)
			continue
		}

		target.Routes = append(target.Routes, c.Routes...)
		if !target.Metadata.Known() {
			target.Metadata = c.Metadata
		}
	}
	return merged
}

// ClusterID returns the ID that the leader reports, or else the ID that most nodes are
// formatted with. It returns "" if there is neither.
func (c *Cluster) ClusterID() string {
	if leader := c.LeaderRoute(); leader != nil && leader.Status.Value.ClusterID != "" {
		return leader.Status.Value.ClusterID
	}

	if c.View != nil {
		return c.View.ClusterID
	}

	counts := map[string]int{}
	mostCommon := ""
	for _, node := range c.Nodes {
		if id := node.Member.ClusterID; id != "" {
			counts[id]++
			if counts[id] > counts[mostCommon] {
				mostCommon = id
			}
		}
	}
	if mostCommon == "" && len(c.Disks) > 0 {
		return c.Disks[0].ClusterID
	}
	return mostCommon
}

// localNode returns the configured node that has the given ID, or nil.
func (c *Cluster) localNode(id int32) *Node {
	for _, node := range c.Nodes {
		if node.Settings().NodeID == id {
			return node
		}
	}
	return nil
}

// HasNodes reports whether the files of any node were passed.
func (c *Cluster) HasNodes() bool {
	return len(c.Nodes)+len(c.Disks) > 0
}

// HasNode reports whether the cluster already has a node with a valid ID.
func (c *Cluster) HasNode(id int32) bool {
	hasDisks := slices.ContainsFunc(c.Disks, func(disks *ondisk.Disks) bool { return disks.NodeID == id })
	return id >= 0 && (hasDisks || c.localNode(id) != nil)
}

// IsReadyBroker reports whether the node is a broker that is ready and can be queried.
func (n *Node) IsReadyBroker() bool {
	return n.Ready && n.Settings().IsBroker() && len(n.listeners) > 0
}

// brokerOptions returns the options for connecting to a node for which isRespondingBroker is true.
func (n *Node) brokerOptions() kafka.Options {
	return n.listeners[0].Options
}

// CompleteFromFiles sets the facts that follow from the files and from [Querier.ContactClusters].
func (c *Cluster) CompleteFromFiles() {
	c.Facts.Partial = !c.Metadata.Known() && !c.Facts.HasAllControllers()
	for _, r := range c.Routes {
		c.Facts.Quorums = append(c.Facts.Quorums, r.QuorumQuery)
	}

	// A log on disk may be stale, so it stands in for the running cluster only if the user has
	// asked about that disk. It would merely repeat or contradict the live metadata.
	isPassedAsDirectory := func(node *Node) bool { return node.IsPassedAsDirectory }
	hasPassedDisks := len(c.Disks) > 0 || slices.ContainsFunc(c.Nodes, isPassedAsDirectory)
	if hasPassedDisks && !c.Metadata.Known() {
		c.Facts.StoredMetadata = c.Facts.NewestStoredMetadata()
	}
}

// WasEditedAfterLog reports whether the node's configuration file is newer than its server log. It is
// false if either time is unknown.
func (n *Node) WasEditedAfterLog(now time.Time) bool {
	// Files that were copied or unpacked together differ by a moment.
	const margin = time.Second

	info, err := n.Settings().Disk.Stat(n.Settings().File)
	idle := n.Log.IdleTime(now)
	return err == nil && idle > 0 && now.Sub(info.ModTime())+margin < idle
}
