package online

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/internal/majority"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// Connector reaches running clusters. It applies the user's connection flags, such as
// --command-config and --timeout.
type Connector interface {
	// Connect prepares connections to servers. It does not use the network yet.
	Connect(kafka.Options) (*kafka.Cluster, error)
	// ClusterState fetches the metadata log from the active controller and replays it.
	ClusterState(kafka.Options) (*image.Image, error)
	// ReadClusterLog passes the metadata log of the active controller to read.
	ReadClusterLog(controllers kafka.Options, read func(*metalog.Log) error) error
	// ReadClusterLogSince is like ReadClusterLog, but may omit the records before a time in Unix
	// milliseconds.
	ReadClusterLogSince(controllers kafka.Options, since int64, read func(*metalog.Log) error) error
	// AllUnreachable reports whether none of the servers accepts connections. It works
	// even if the security settings are unusable.
	AllUnreachable(servers []string) bool
	// HostResolver returns the resolver for host names.
	HostResolver() kafka.HostResolver
}

// QueryControllers returns the cluster metadata according to the active controller, which
// it finds through a node's configuration.
//
// If that fails, it queries each controller for signs of an existing cluster. The cause of
// the unknown fact is [facts.Unreachable] only if no controller shows such a sign, and no error
// could have hidden one.
func QueryControllers(connector Connector, settings *config.Node) facts.Fact[*facts.Metadata] {
	fact := queryControllersOnce(connector, settings)
	if fact.Reason.Cause == facts.NoLeader {
		// A new cluster may have elected its first leader between the two queries.
		fact = queryControllersOnce(connector, settings)
	}
	return fact
}

// queryControllersOnce is one attempt of [QueryControllers].
func queryControllersOnce(connector Connector, settings *config.Node) (fact facts.Fact[*facts.Metadata]) {
	defer func() {
		if problem := recover(); problem != nil {
			fact = facts.NotKnown[*facts.Metadata](facts.PanicReason(problem))
		}
	}()

	controllers := quorum.ControllerOptions(settings)
	state, readErr := connector.ClusterState(controllers)
	if readErr == nil {
		return facts.Observe(&facts.Metadata{Image: state})
	}
	return facts.NotKnown[*facts.Metadata](explainReadFailure(connector, controllers, readErr))
}

// explainReadFailure determines why fetching the metadata from the controllers failed with
// readErr. It queries each controller for signs of an existing cluster.
func explainReadFailure(connector Connector, controllers kafka.Options, readErr error) facts.Reason {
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
		return facts.ReasonOf(facts.Unreachable, readErr)
	case hasMember && kafka.IsLeaderless(notNewErr):
		return facts.ReasonOf(facts.NoLeader, notNewErr)
	default:
		return QueryErrorReason(notNewErr)
	}
}

// explainUnusableSettings returns the reason for err, which occurred while preparing
// connections to servers.
//
// Kafka supports settings that kraftctl cannot use, such as plugins. They make no
// difference as long as there is no controller to authenticate with.
func explainUnusableSettings(connector Connector, servers []string, err error) facts.Reason {
	if !connector.AllUnreachable(servers) {
		return QueryErrorReason(err)
	}

	reason := facts.ReasonOf(facts.Unreachable, err)
	reason.Message = "no controller is reachable, and kraftctl cannot use the security settings (" + err.Error() + ")"
	reason.HasUnusableSettings = true
	return reason
}

// QueryErrorReason returns the reason for a failed request to a cluster.
func QueryErrorReason(err error) facts.Reason {
	return facts.ReasonOf(classifyQueryError(err), err)
}

// classifyQueryError returns the cause of a failed request to a cluster.
func classifyQueryError(err error) facts.Cause {
	switch {
	case kafka.IsLate(err):
		return facts.TimedOut
	case kafka.IsLocal(err):
		return facts.LocalError
	case fault.KindOf(err) == fault.Usage || kafka.IsDeclined(err):
		return facts.ClientSettings
	default:
		return facts.NoAnswer
	}
}

// promptTimeout limits a query that delays a start that is probably routine.
const promptTimeout = 2 * time.Second

// LacksLeader applies [kafka.Cluster.LacksLeader] to the controllers in a node's configuration.
func LacksLeader(ctx context.Context, connector Connector, settings *config.Node) bool {
	cluster, err := connector.Connect(quorum.ControllerOptions(settings))
	if err != nil {
		return false // the settings are unusable
	}
	defer cluster.Close()
	return cluster.LacksLeader(ctx, promptTimeout)
}

// FindCluster applies [quorum.FindCluster] to the controllers in a node's configuration, if one of them
// promptly accepts a connection.
func FindCluster(connector Connector, settings *config.Node, clusterID string) (isFound bool, err error) {
	// If a firewall drops all packets, the whole command must still be done within promptTimeout.
	const limit = promptTimeout - 200*time.Millisecond
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()

	// In a new cluster, nothing is listening. Opening a keystore would take longer than formatting.
	controllers := quorum.ControllerOptions(settings)
	if !acceptsConnection(ctx, connector, controllers.Servers) {
		return false, nil
	}

	cluster, err := connector.Connect(controllers)
	if err != nil {
		return false, err
	}
	defer cluster.Close()
	return quorum.FindCluster(context.Background(), cluster, clusterID)
}

// acceptsConnection reports whether one of servers accepts a TCP connection before ctx ends.
func acceptsConnection(ctx context.Context, connector Connector, servers []string) bool {
	cluster, err := connector.Connect(kafka.Options{Servers: servers, KeepsProperties: true})
	if err != nil {
		return false
	}
	defer cluster.Close()

	answers := kafka.First(ctx, servers, func(ctx context.Context, server string) (struct{}, error) {
		return struct{}{}, cluster.Probe(ctx, server)
	})
	return answers[0].Err == nil
}

// QueryClusterIDs returns [facts.Cluster.ReportedClusterIDs] for the controllers in a node's
// configuration. The fact is unknown if no controller reports an ID promptly. A controller
// reports none before Kafka 3.7, or until it has followed a leader.
func QueryClusterIDs(connector Connector, settings *config.Node) facts.Fact[[]facts.ReportedClusterID] {
	cluster, err := connector.Connect(quorum.ControllerOptions(settings))
	if err != nil {
		return facts.NotKnown[[]facts.ReportedClusterID](QueryErrorReason(err))
	}
	defer cluster.Close()

	ctx, cancel := context.WithTimeout(context.Background(), promptTimeout)
	defer cancel()

	var ids []facts.ReportedClusterID
	reason := facts.Reason{Cause: facts.Unreachable, Message: "no controller reported a cluster ID"}
	peers := quorum.Peers(ctx, cluster)
	hasAnswered := func(peer quorum.Peer) bool { return peer.Unanswered == nil }
	if len(peers) > 0 && !slices.ContainsFunc(peers, hasAnswered) {
		reason.Cause = facts.NoAnswer
	}
	for _, peer := range peers {
		if kafka.IsClientError(peer.Err) {
			reason = QueryErrorReason(peer.Err)
		}
		if peer.ClusterID != "" {
			ids = append(ids, facts.ReportedClusterID{Server: peer.Server, ClusterID: peer.ClusterID})
		}
	}
	if len(ids) == 0 {
		return facts.NotKnown[[]facts.ReportedClusterID](reason)
	}
	return facts.Observe(ids)
}

// QueryOtherControllers sets LiveMetadata and Partial if the quorum has voters that are not
// among the nodes. If all voters are among them, the nodes' own logs decide what happens.
func QueryOtherControllers(c *facts.Cluster, connector Connector, logs map[*facts.Node]*metalog.Log) {
	localIDs := c.ControllerIDs()

	// One query is enough. It uses the first valid configuration that may name another voter.
	node, found := sliceutil.Find(c.Nodes, func(node *facts.Node) bool {
		settings := node.Settings()
		areAllVotersLocal := len(settings.Voters) > 0 && facts.ContainsAll(localIDs, settings.VoterIDs())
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
	if live.Reason.Cause != facts.Unreachable {
		ForEachQuery(c.Nodes, func(node *facts.Node) { probeLogin(connector, node) })
	}
	if live.Known() {
		// The controllers have just answered, so their silence is a failure. Old versions report no ID.
		if ids := QueryClusterIDs(connector, node.Settings()); ids.Known() || ids.Reason.IsFailure() {
			c.ReportedClusterIDs = ids
		}
		probeAddedListeners(c, connector.HostResolver())
		QueryReplicaEnds(c, connector)
		QueryElectionFacts(c, connector, quorum.ControllerOptions(node.Settings()))
		CompareWithLeader(c, connector)
		FetchLeaderSnapshot(c, connector, quorum.ControllerOptions(node.Settings()))
		compareHistories(c, connector, quorum.ControllerOptions(node.Settings()), logs)
		ReadLaterRecords(c, connector, quorum.ControllerOptions(node.Settings()))
	}

	// These failures are kraftctl's own, so the other controllers may well be running.
	switch live.Reason.Cause {
	case facts.ClientSettings, facts.LocalError, facts.InternalError:
		c.Partial = true
	case facts.NoLeader, facts.NoAnswer:
		if completesMajority(c, connector, node) {
			c.Partial = true
			QueryStalledReplicas(c, connector)
		}
	}
}

// isControllerAt reports whether server is the address of a node's controller listener.
func isControllerAt(n *facts.Node, server string) bool {
	settings := n.Settings()
	for _, voter := range settings.Voters {
		if voter.ID == settings.NodeID {
			return kafka.Server(voter.Host, int32(voter.Port)) == server
		}
	}
	return slices.ContainsFunc(settings.AdvertisedControllerListeners, func(e config.Endpoint) bool {
		return kafka.Server(e.Host, int32(e.Port)) == server
	})
}

// completesMajority reports whether the nodes and the controllers that run without a leader are enough voters
// for an election. Without it, the node whose start restores the quorum would seem to wait in vain.
func completesMajority(c *facts.Cluster, connector Connector, node *facts.Node) bool {
	voters := len(node.Settings().Voters)
	if node.HasMetadataRecords() {
		voters = cmp.Or(len(node.MetadataLog.Value.State.Voters), voters)
	}

	available := len(c.ControllerIDs())
	if available == 0 {
		return false // the running controllers have just failed to elect a leader by themselves
	}
	for _, reported := range QueryClusterIDs(connector, node.Settings()).Value {
		if !identity.SameCluster(reported.ClusterID, node.ClusterID()) {
			continue
		}
		if slices.ContainsFunc(c.Nodes, func(n *facts.Node) bool { return isControllerAt(n, reported.Server) }) {
			return false // one of the nodes is already running, and has no leader either
		}
		available++
	}
	return voters > 0 && majority.Reached(available, voters)
}

// isLocalDynamicQuorum reports whether settings describe a controller of a dynamic quorum
// that appears to have only the voters in localIDs. live is the result of querying the quorum.
func isLocalDynamicQuorum(settings *config.Node, live facts.Fact[*facts.Metadata], localIDs map[int32]bool) bool {
	isStatic := len(settings.Voters) > 0
	if isStatic || !settings.IsController() {
		return false
	}
	if live.Known() {
		return facts.ContainsAll(localIDs, slices.Collect(maps.Keys(live.Value.Voters)))
	}
	// No controller is running, and the bootstrap addresses may all be those of local ones.
	return live.Reason.Cause == facts.Unreachable && len(settings.BootstrapServers) <= len(localIDs)
}

// probeLogin sets [facts.NodeNetwork.LoginFailure]. The query for the metadata does not show it, because
// that uses the settings of only one node, or those of the user.
func probeLogin(connector Connector, node *facts.Node) {
	settings := node.Settings()
	isValid := node.Config.Known() && node.Config.Value.Refusal == nil
	if !node.Network.Known() || !isValid || settings.ProtocolMap[settings.ControllerListenerName()] == "PLAINTEXT" {
		return
	}

	options := quorum.ControllerOptions(settings)
	options.KeepsProperties = true
	conn, err := connector.Connect(options)
	if err != nil {
		node.Network.Value.LoginFailure = new(facts.ReasonOf(facts.ClientSettings, err))
		return
	}
	defer conn.Close()

	// The answers are the first success, or else all failures. A rejection says the most.
	for _, answer := range kafka.First(context.Background(), options.Servers, conn.Versions) {
		switch err := answer.Err; {
		case err == nil, kafka.IsUnreachable(err):
		case kafka.IsAuthenticationFailure(err), kafka.RejectionOf(err) != nil && len(node.DynamicStores) == 0:
			node.Network.Value.LoginFailure = new(facts.ReasonOf(facts.LoginRefused, err))
			return
		default:
			node.Network.Value.LoginFailure = new(QueryErrorReason(err))
		}
	}
}
