package collect

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// Connector reaches running clusters. It applies the user's connection flags, such as
// --command-config and --timeout.
type Connector interface {
	// Connect prepares connections to servers. It does not use the network yet.
	Connect(remote.Options) (*remote.Cluster, error)
	// ClusterState fetches the metadata log from the active controller and replays it.
	ClusterState(remote.Options) (*image.Image, error)
	// ReadClusterLog passes the metadata log of the active controller to read.
	ReadClusterLog(controllers remote.Options, read func(*metalog.Log) error) error
	// AllUnreachable reports whether none of the servers accepts connections. It works
	// even if the security settings are unusable.
	AllUnreachable(servers []string) bool
}

// QueryControllers returns the cluster metadata according to the active controller, which
// it finds through a node's configuration.
//
// If that fails, it queries each controller for signs of an existing cluster. The cause of
// the unknown fact is [Unreachable] only if no controller shows such a sign, and no error
// could have hidden one.
func QueryControllers(connector Connector, settings *config.Node) Fact[*Metadata] {
	fact := queryControllersOnce(connector, settings)
	if fact.Reason.Cause == NoLeader {
		// A new cluster may have elected its first leader between the two queries.
		fact = queryControllersOnce(connector, settings)
	}
	return fact
}

// queryControllersOnce is one attempt of [QueryControllers].
func queryControllersOnce(connector Connector, settings *config.Node) (fact Fact[*Metadata]) {
	defer func() {
		if problem := recover(); problem != nil {
			fact = NotKnown[*Metadata](PanicReason(problem))
		}
	}()

	controllers := quorum.ControllerOptions(settings)
	state, readErr := connector.ClusterState(controllers)
	if readErr == nil {
		return Observe(&Metadata{state})
	}
	return NotKnown[*Metadata](explainReadFailure(connector, controllers, readErr))
}

// explainReadFailure determines why fetching the metadata from the controllers failed with
// readErr. It queries each controller for signs of an existing cluster.
func explainReadFailure(connector Connector, controllers remote.Options, readErr error) Reason {
	cluster, err := connector.Connect(controllers)
	if err == nil {
		defer cluster.Close()
		err = cluster.Unusable()
	}
	if err != nil {
		return explainUnusableSettings(connector, controllers.Servers, err)
	}

	peers := quorum.Peers(context.Background(), cluster)
	notNewErr := quorum.CheckClusterMayBeNew(readErr, peers)
	hasMember := slices.ContainsFunc(peers, func(peer quorum.Peer) bool { return peer.Member })
	switch {
	case notNewErr == nil:
		return ReasonOf(Unreachable, readErr)
	case hasMember && remote.IsLeaderless(notNewErr):
		return ReasonOf(NoLeader, notNewErr)
	default:
		return queryErrorReason(notNewErr)
	}
}

// explainUnusableSettings returns the reason for err, which occurred while preparing
// connections to servers.
//
// Kafka supports settings that kraftctl cannot use, such as plugins. They make no
// difference as long as there is no controller to authenticate with.
func explainUnusableSettings(connector Connector, servers []string, err error) Reason {
	if !connector.AllUnreachable(servers) {
		return queryErrorReason(err)
	}

	reason := ReasonOf(Unreachable, err)
	reason.Message = "no controller is reachable, and kraftctl cannot use the security settings (" + err.Error() + ")"
	reason.HasUnusableSettings = true
	return reason
}

// queryErrorReason returns the reason for a failed request to a cluster.
func queryErrorReason(err error) Reason {
	return ReasonOf(classifyQueryError(err), err)
}

// classifyQueryError returns the cause of a failed request to a cluster.
func classifyQueryError(err error) Cause {
	switch {
	case remote.IsLate(err):
		return TimedOut
	case remote.IsLocal(err):
		return LocalError
	case fault.KindOf(err) == fault.Usage || remote.IsDeclined(err):
		return ClientSettings
	default:
		return NoAnswer
	}
}

// ReportedClusterID is the cluster ID according to one controller.
type ReportedClusterID struct {
	Server    string `json:"server"` // HOST:PORT, which several controllers can share
	ClusterID string `json:"clusterId"`
}

// promptTimeout limits a query that delays a start that is probably routine.
const promptTimeout = 2 * time.Second

// QueryClusterIDs returns [Cluster.ReportedClusterIDs] for the controllers in a node's
// configuration. The fact is unknown if no controller reports an ID promptly. A controller
// reports none before Kafka 3.7, or until it has followed a leader.
func QueryClusterIDs(connector Connector, settings *config.Node) Fact[[]ReportedClusterID] {
	cluster, err := connector.Connect(quorum.ControllerOptions(settings))
	if err != nil {
		return NotKnown[[]ReportedClusterID](queryErrorReason(err))
	}
	defer cluster.Close()

	ctx, cancel := context.WithTimeout(context.Background(), promptTimeout)
	defer cancel()

	var ids []ReportedClusterID
	reason := Reason{Cause: Unreachable, Message: "no controller reported a cluster ID"}
	for _, peer := range quorum.Peers(ctx, cluster) {
		if remote.IsClientError(peer.Err) {
			reason = queryErrorReason(peer.Err)
		}
		if peer.ClusterID != "" {
			ids = append(ids, ReportedClusterID{Server: peer.Server, ClusterID: peer.ClusterID})
		}
	}
	if len(ids) == 0 {
		return NotKnown[[]ReportedClusterID](reason)
	}
	return Observe(ids)
}

// queryOtherControllers sets LiveMetadata and Partial if the quorum has voters that are not
// among the nodes. If all voters are among them, the nodes' own logs decide what happens.
func (c *Cluster) queryOtherControllers(connector Connector, logs map[*Node]*metalog.Log) {
	localIDs := c.controllerIDs()

	// One query is enough. It uses the first valid configuration that may name another voter.
	node, found := sliceutil.Find(c.Nodes, func(node *Node) bool {
		settings := node.Settings()
		areAllVotersLocal := len(settings.Voters) > 0 && containsAll(localIDs, settings.VoterIDs())
		return node.Config.Known() && node.Config.Value.Refusal == nil && !areAllVotersLocal
	})
	if !found {
		return
	}

	live := QueryControllers(connector, node.Settings())
	if isLocalDynamicQuorum(node.Settings(), live, localIDs) {
		return
	}

	c.LiveMetadata = live
	if live.Known() {
		if ids := QueryClusterIDs(connector, node.Settings()); ids.Known() {
			c.ReportedClusterIDs = ids
		}
		c.probeAddedListeners()
		c.QueryReplicaEnds(connector)
		c.CompareWithLeader(connector)
		c.FetchLeaderSnapshot(connector, quorum.ControllerOptions(node.Settings()))
		c.compareOtherLogsWithLeader(connector, quorum.ControllerOptions(node.Settings()), logs)
	}

	// These failures are kraftctl's own, so the other controllers may well be running.
	switch live.Reason.Cause {
	case ClientSettings, LocalError, InternalError:
		c.Partial = true
	}
}

// isLocalDynamicQuorum reports whether settings describe a controller of a dynamic quorum
// that appears to have only the voters in localIDs. live is the result of querying the quorum.
func isLocalDynamicQuorum(settings *config.Node, live Fact[*Metadata], localIDs map[int32]bool) bool {
	isStatic := len(settings.Voters) > 0
	if isStatic || !settings.IsController() {
		return false
	}
	if live.Known() {
		return containsAll(localIDs, slices.Collect(maps.Keys(live.Value.Voters)))
	}
	// No controller is running, and the bootstrap addresses may all be those of local ones.
	return live.Reason.Cause == Unreachable && len(settings.BootstrapServers) <= len(localIDs)
}

// HasAllControllers reports whether the nodes include every controller that their
// configurations refer to. It is false if there is no controller among them.
func (c *Cluster) HasAllControllers() bool {
	localIDs := c.controllerIDs()
	for _, node := range c.Nodes {
		settings := node.Settings()

		// Without the configuration file, the other voters cannot be queried, so those of a
		// dynamic quorum are taken from the disk.
		if !node.Config.Known() && len(settings.Voters) == 0 {
			if voters, _ := node.lastVoters(); !containsAll(localIDs, voters) {
				return false
			}
		}

		// Bootstrap servers have no IDs, so only their number can be compared.
		hasUnknownServers := len(settings.Voters) == 0 && len(settings.BootstrapServers) > len(localIDs)
		if hasUnknownServers || !containsAll(localIDs, settings.VoterIDs()) {
			return false
		}
	}
	return len(localIDs) > 0
}

// controllerIDs returns the set of the IDs of the nodes that are controllers, except those
// whose files were read while they were running.
func (c *Cluster) controllerIDs() map[int32]bool {
	ids := map[int32]bool{}
	for _, node := range c.Nodes {
		if node.Settings().IsController() && !node.Running {
			ids[node.Settings().NodeID] = true
		}
	}
	return ids
}

func containsAll(set map[int32]bool, ids []int32) bool {
	return !slices.ContainsFunc(ids, func(id int32) bool { return !set[id] })
}
