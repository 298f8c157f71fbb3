package collect

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/kraftctl/kraftctl/inspect/distribution"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// QuorumQuery is the result of asking some servers for the state of the controller quorum.
type QuorumQuery struct {
	// Either the user passed Address, or the servers are those in ConfigFiles. In the
	// second case, the query used the security settings in the first file.
	Address     string   `json:"address,omitempty"`
	ConfigFiles []string `json:"configFiles,omitempty"`

	Status Fact[*quorum.Status] `json:"status,omitzero"`

	// Progress says whether the quorum works. It is set if Status is known.
	Progress quorum.Progress `json:"progress,omitzero"`

	// ClockOffsetMillis is how far the leader's clock is ahead of this machine's, at least.
	// It is negative if the leader's clock is behind.
	ClockOffsetMillis int64 `json:"clockOffsetMs,omitempty"`

	// Origin is set if Status is known.
	Origin quorum.Origin `json:"origin,omitzero"`

	// IsForwarded is true if the connections went through port-forwards.
	IsForwarded bool `json:"forwarded,omitempty"`

	// IsViaLocalBroker is true if Address is that of a configured node, and the user has not passed it.
	IsViaLocalBroker bool `json:"-"`

	// BrokerListeners are the servers in ConfigFiles that turned out to be brokers.
	BrokerListeners []string `json:"brokerListeners,omitempty"`

	// SilentServers are the servers that have not answered at all. It is set only if Status is unknown.
	SilentServers []string `json:"silentServers,omitempty"`

	// MayBeCutOff is true if no leader was found only because servers are out of this machine's reach.
	// The quorum may then work for all other machines.
	MayBeCutOff bool `json:"mayBeCutOff,omitempty"`

	// Probes are set only for [Cluster.LeaderQuery].
	Probes quorum.Probes `json:"probes,omitzero"`

	// MetadataFailure says why the leader did not provide [Cluster.LiveMetadata].
	MetadataFailure *Reason `json:"metadataFailure,omitempty"`

	// HasReachedController is true if a local broker stands in for the active controller, although that
	// has answered. Neither a firewall nor the security settings then explain MetadataFailure.
	HasReachedController bool `json:"-"`
}

// route is a way to reach the controllers, together with its results.
type route struct {
	*QuorumQuery
	options remote.Options

	// forwardedBrokers has, by node ID, the listener of each broker to which a port-forward is open.
	forwardedBrokers map[int32]string

	// These fields are set together with Status.
	broker       string // a server in options that has answered as a KRaft broker, or ""
	isOutOfReach bool   // no server has answered, or the leader cannot be reached from here
	isUnanswered bool   // see [quorum.IsUnanswered]

	// awaitProgress is set by watchProgress, and returns its result.
	awaitProgress func() quorum.Progress
}

// addRoute adds the controllers in a node's configuration, as a route. Nodes that list the
// same controllers share one route.
func (c *clusterInputs) addRoute(settings *config.Node) {
	options := quorum.ControllerOptions(settings)
	for _, r := range c.routes {
		if len(options.Servers) > 0 && slices.Equal(r.options.Servers, options.Servers) {
			r.ConfigFiles = append(r.ConfigFiles, settings.File)
			return
		}
	}
	query := &QuorumQuery{ConfigFiles: []string{settings.File}}
	c.routes = append(c.routes, &route{QuorumQuery: query, options: options})
}

// leaderRoute returns the first route on which the quorum leader answered, or nil.
func (c *clusterInputs) leaderRoute() *route {
	for _, r := range c.routes {
		if r.Status.Known() {
			return r
		}
	}
	return nil
}

// describeQuorum asks the servers in options for the state of the quorum.
func describeQuorum(connector Connector, options remote.Options) Fact[*quorum.Status] {
	return (&route{QuorumQuery: &QuorumQuery{}, options: options}).describeQuorum(connector)
}

// describeQuorum returns the state of the quorum, and records in r which servers have answered.
func (r *route) describeQuorum(connector Connector) Fact[*quorum.Status] {
	options := r.options
	if len(options.Servers) == 0 {
		return NotKnown[*quorum.Status](ReasonOf(ClientSettings, options.Unusable))
	}
	conn, err := connector.Connect(options)
	if err != nil {
		return NotKnown[*quorum.Status](quorumErrorReason(err))
	}
	defer conn.Close()

	status, err := quorum.Describe(context.Background(), conn, conn.Servers()...)
	if err != nil {
		hasAnswered := func(server string) bool { return conn.RoleOf(server) != "" }
		r.SilentServers = sliceutil.Reject(options.Servers, hasAnswered)
		r.isOutOfReach = !slices.ContainsFunc(options.Servers, hasAnswered) || remote.IsUnknownHost(err) ||
			quorum.IsLeaderOutOfReach(err)
		r.isUnanswered = quorum.IsUnanswered(err)
		r.broker, _ = sliceutil.Find(options.Servers, conn.IsKRaftBroker)
		return NotKnown[*quorum.Status](quorumErrorReason(err))
	}
	r.broker, _ = sliceutil.Find(slices.Concat([]string{status.Answered}, options.Servers), conn.IsKRaftBroker)
	return Observe(status)
}

// nameSilentControllers adds to the reason for a missing leader which controllers do not answer. The
// user's address names only some of them, and without their IDs.
func (r *route) nameSilentControllers(connector Connector) {
	reason := &r.Status.Reason
	follower, found := sliceutil.Find(r.options.Servers, func(server string) bool {
		return server != r.broker && !slices.Contains(r.SilentServers, server)
	})
	if reason.Cause != NoLeader || r.Address == "" || r.IsForwarded || !found {
		return
	}
	conn, err := connector.Connect(r.options)
	if err != nil {
		return
	}
	defer conn.Close()

	silent := quorum.SilentControllers(context.Background(), conn, follower)
	for _, id := range sliceutil.SortedKeys(silent) {
		reason.IsSilent = reason.IsSilent || remote.IsSilent(silent[id])
		failure := silent[id].Error()
		reason.Details = sliceutil.Reject(reason.Details, func(detail string) bool { return detail == failure })
		reason.Details = append(reason.Details, fmt.Sprintf("controller %d does not answer: %s", id, failure))
	}
}

// skipSilentControllers keeps the route from connecting to controllers that are behind a firewall.
func (r *route) skipSilentControllers(connector Connector) {
	status := r.Status.Value
	if status.Answered != r.broker || r.Address == "" || r.IsForwarded {
		return
	}
	conn, err := connector.Connect(r.options)
	if err != nil {
		return // cannot happen, because the same options have led to the broker
	}
	defer conn.Close()

	r.options.Skipped = quorum.FirewalledControllers(conn, status)
}

// quorumErrorReason classifies an error of describeQuorum.
func quorumErrorReason(err error) Reason {
	explained, isExplained := errors.AsType[*fault.Error](err)
	broker := remote.RefusingBroker(err)
	switch {
	case broker != "":
		reason := ReasonOf(LoginRefusedByBroker, err)
		reason.Server = broker
		return reason
	case remote.IsAuthenticationFailure(err):
		return ReasonOf(LoginRefused, err)
	case remote.IsNotKRaft(err):
		reason := ReasonOf(ClientSettings, err) // another address is needed, and waiting does not help
		reason.Subject = "the state of the cluster"
		return reason
	case remote.IsLate(err):
		return ReasonOf(TimedOut, err)
	case !isExplained || remote.IsClientError(err):
		return queryErrorReason(err)
	case remote.IsClosedByServer(err):
		return ReasonOf(ConnectionClosed, err)
	default:
		reason := ReasonOf(NoLeader, explained)
		reason.IsSilent = quorum.HasSilentServer(err)
		slices.Sort(reason.Details) // the servers answer in any order
		return reason
	}
}

// probe queries the individual servers of a route whose Status is known. It sets Probes if
// this is the route to the cluster's leader, and BrokerListeners if the servers are from a
// configuration file.
func (r *route) probe(connector Connector, cluster *clusterInputs) {
	if !r.Status.Known() {
		return
	}
	conn, err := connector.Connect(r.options)
	if err != nil {
		failed := quorum.EndpointProbe{Server: r.options.Servers[0], Error: err.Error(), Inconclusive: true}
		r.Probes.Endpoints = []quorum.EndpointProbe{failed}
		return
	}
	defer conn.Close()

	ctx := context.Background()
	if r == cluster.leaderRoute() {
		// The other routes may lead to a second leader.
		var otherServers []string
		for _, other := range cluster.routes {
			otherServers = append(otherServers, other.options.Servers...)
		}
		r.Probes = quorum.Probe(ctx, conn, r.Status.Value, otherServers...)
	}
	if len(r.ConfigFiles) > 0 {
		r.BrokerListeners = findBrokerListeners(ctx, conn, r.options.Servers)
	}
}

// findBrokerListeners returns the servers that answer as brokers. A broker forwards
// DescribeQuorum to the leader, so the state of the quorum does not reveal them.
func findBrokerListeners(ctx context.Context, conn *remote.Cluster, servers []string) []string {
	// Each silent server takes a timeout, so the servers are queried at once.
	// For a server that has already answered on conn, IsBroker needs no further request.
	isBroker := make([]bool, len(servers))
	var group sync.WaitGroup
	for i, server := range servers {
		group.Go(func() { isBroker[i], _ = conn.IsBroker(ctx, server) }) // false after an error
	}
	group.Wait()

	var brokers []string
	for i, server := range servers {
		if isBroker[i] {
			brokers = append(brokers, server)
		}
	}
	return brokers
}

// fetchMetadata replays the metadata log of the active controller.
func fetchMetadata(connector Connector, options remote.Options) Fact[*Metadata] {
	state, err := connector.ClusterState(options)
	if err == nil {
		return gather(func() (*Metadata, error) {
			return &Metadata{state}, distribution.CheckFeatures("the cluster", state.Features)
		})
	}

	damage, isDamaged := errors.AsType[*remote.DamageError](err)
	if !isDamaged {
		return NotKnown[*Metadata](queryErrorReason(err))
	}
	reason := ReasonOf(CorruptMetadata, err)
	reason.Server = damage.Server
	reason.Message = damage.Problem
	return NotKnown[*Metadata](reason)
}
