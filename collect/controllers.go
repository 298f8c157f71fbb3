package collect

import (
	"context"
	"maps"
	"slices"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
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

	cluster, err := connector.Connect(controllers)
	if err == nil {
		defer cluster.Close()
		err = cluster.Unusable()
	}
	if err != nil {
		// Kafka supports settings that kraftctl cannot use, such as Kerberos. They make no
		// difference as long as there is no controller to authenticate with.
		if !connector.AllUnreachable(controllers.Servers) {
			return NotKnown[*Metadata](ReasonOf(classifyQueryError(err), err))
		}
		reason := ReasonOf(Unreachable, err)
		reason.Message = "no controller is reachable, and kraftctl cannot use the security settings (" +
			err.Error() + ")"
		reason.HasUnusableSettings = true
		return NotKnown[*Metadata](reason)
	}

	peers := quorum.Peers(context.Background(), cluster)
	doubt := quorum.CheckClusterMayBeNew(readErr, peers)
	hasMember := slices.ContainsFunc(peers, func(peer quorum.Peer) bool { return peer.Member })
	switch {
	case doubt == nil:
		return NotKnown[*Metadata](ReasonOf(Unreachable, readErr))
	case hasMember && remote.IsLeaderless(doubt):
		return NotKnown[*Metadata](ReasonOf(NoLeader, doubt))
	default:
		return NotKnown[*Metadata](ReasonOf(classifyQueryError(doubt), doubt))
	}
}

// classifyQueryError returns the cause of a failed request to a cluster.
func classifyQueryError(err error) Cause {
	switch {
	case remote.IsLocal(err):
		return LocalError
	case fault.KindOf(err) == fault.Usage:
		return ClientSettings
	default:
		return NoAnswer
	}
}

// QueryOtherControllers sets LiveMetadata and Partial if the quorum has voters that are not
// among the nodes. If all voters are among them, the nodes' own logs decide what happens.
func (c *Cluster) QueryOtherControllers(connector Connector) {
	local := c.controllerIDs()
	for _, node := range c.Nodes {
		settings := node.Settings()
		isStatic := len(settings.Voters) > 0
		areAllVotersLocal := isStatic && containsAll(local, settings.VoterIDs())
		if node.Config.Value.Refusal != nil || areAllVotersLocal {
			continue
		}

		live := QueryControllers(connector, settings)
		if !isStatic && settings.IsController() {
			// The bootstrap addresses may all belong to the local controllers.
			allAreDown := live.Reason.Cause == Unreachable && len(settings.BootstrapServers) <= len(local)
			allAreLocal := live.Known() && containsAll(local, slices.Collect(maps.Keys(live.Value.Voters)))
			if allAreDown || allAreLocal {
				return
			}
		}

		c.LiveMetadata = live
		if live.Known() {
			c.probeAddedListeners()
		}
		switch live.Reason.Cause {
		case ClientSettings, LocalError, InternalError:
			c.Partial = true // the other controllers may well be running
		}
		return
	}
}

// HasAllControllers reports whether the nodes include every controller that their
// configurations refer to. It is false if there is no controller among them.
func (c *Cluster) HasAllControllers() bool {
	local := c.controllerIDs()
	for _, node := range c.Nodes {
		settings := node.Settings()
		hasUnknownServers := len(settings.Voters) == 0 && len(settings.BootstrapServers) > len(local)
		if hasUnknownServers || !containsAll(local, settings.VoterIDs()) {
			return false
		}
	}
	return len(local) > 0
}

func (c *Cluster) controllerIDs() map[int32]bool {
	ids := map[int32]bool{}
	for _, node := range c.Nodes {
		if node.Settings().IsController() {
			ids[node.Settings().NodeID] = true
		}
	}
	return ids
}

func containsAll(set map[int32]bool, ids []int32) bool {
	return !slices.ContainsFunc(ids, func(id int32) bool { return !set[id] })
}
