package online

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/inspect/distribution"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// Route is a way to reach the controllers, together with its results.
type Route struct {
	*facts.QuorumQuery
	Options kafka.Options

	// forwardedBrokers has, by node ID, the listener of each broker that a port-forward can reach.
	forwardedBrokers map[int32]string

	// These fields are set together with Status.
	broker       string // a server in Options that has answered as a KRaft broker, or ""
	isOutOfReach bool   // no server has answered, or the leader cannot be reached from here
	isUnanswered bool   // see [quorum.IsUnanswered]

	// awaitProgress is set by watchProgress, and returns its result.
	awaitProgress func() quorum.Progress
}

// AddRoute adds the controllers in a node's configuration, as a route. Nodes that list the
// same controllers share one route.
func (c *Cluster) AddRoute(settings *config.Node) {
	options := quorum.ControllerOptions(settings)
	for _, r := range c.Routes {
		if len(options.Servers) > 0 && slices.Equal(r.Options.Servers, options.Servers) {
			r.ConfigFiles = append(r.ConfigFiles, settings.File)
			return
		}
	}
	query := &facts.QuorumQuery{ConfigFiles: []string{settings.File}}
	c.Routes = append(c.Routes, &Route{QuorumQuery: query, Options: options})
}

// LeaderRoute returns the first route on which the quorum leader answered, or nil.
func (c *Cluster) LeaderRoute() *Route {
	for _, r := range c.Routes {
		if r.Status.Known() {
			return r
		}
	}
	return nil
}

// describeQuorum asks the servers in options for the state of the quorum.
func describeQuorum(connector Connector, options kafka.Options) facts.Fact[*quorum.Status] {
	return (&Route{QuorumQuery: &facts.QuorumQuery{}, Options: options}).describeQuorum(connector)
}

// describeQuorum returns the state of the quorum, and records in r which servers have answered.
func (r *Route) describeQuorum(connector Connector) facts.Fact[*quorum.Status] {
	options := r.Options
	if len(options.Servers) == 0 {
		return facts.NotKnown[*quorum.Status](facts.ReasonOf(facts.ClientSettings, options.Unusable))
	}
	conn, err := connector.Connect(options)
	if err != nil {
		return facts.NotKnown[*quorum.Status](quorumErrorReason(err))
	}
	defer conn.Close()

	status, err := quorum.Describe(context.Background(), conn, conn.Servers()...)
	if err != nil {
		hasAnswered := func(server string) bool { return conn.RoleOf(server) != "" }
		r.SilentServers = sliceutil.Reject(options.Servers, hasAnswered)
		r.isOutOfReach = !slices.ContainsFunc(options.Servers, hasAnswered) || kafka.IsUnknownHost(err) ||
			quorum.IsLeaderOutOfReach(err)
		r.isUnanswered = quorum.IsUnanswered(err)
		r.broker, _ = sliceutil.Find(options.Servers, conn.IsKRaftBroker)
		return facts.NotKnown[*quorum.Status](quorumErrorReason(err))
	}
	r.SilentServers = nil
	r.broker, _ = sliceutil.Find(slices.Concat([]string{status.Answered}, options.Servers), conn.IsKRaftBroker)
	return facts.Observe(status)
}

// nameSilentControllers adds to the reason for a missing leader which controllers do not answer. The
// user's address names only some of them, and without their IDs. It also tells a lost majority from a leader
// that is out of reach.
func (r *Route) nameSilentControllers(connector Connector) {
	reason := &r.Status.Reason
	follower, found := sliceutil.Find(r.Options.Servers, func(server string) bool {
		return server != r.broker && !slices.Contains(r.SilentServers, server)
	})
	if reason.Cause != facts.NoLeader || r.Address == "" || r.IsForwarded || !found {
		return
	}
	conn, err := connector.Connect(r.Options)
	if err != nil {
		return
	}
	defer conn.Close()

	silent, lacksMajority := quorum.SilentControllers(context.Background(), conn, follower)
	for _, id := range sliceutil.SortedKeys(silent) {
		reason.IsSilent = reason.IsSilent || kafka.IsSilent(silent[id])
		failure := silent[id].Error()
		reason.Details = sliceutil.Reject(reason.Details, func(detail string) bool { return detail == failure })
		reason.Details = append(reason.Details, fmt.Sprintf("controller %d does not answer: %s", id, failure))
	}

	// A voter without a majority can keep naming its last leader (seen on 4.3.1). If only a firewall hid
	// that leader from kraftctl, the voter would still receive records.
	if r.isOutOfReach && lacksMajority {
		watch, err := watchOffset(context.Background(), conn, follower, unknownCommit)
		if err == nil && watch.isFrozen() {
			r.isOutOfReach = false
			reason.Details = append(reason.Details, follower+" no longer receives metadata records")
		}
	}

	// If the voter cannot list the controllers, the leader need not be among the addresses that have failed.
	if !r.isOutOfReach && len(silent) == 0 {
		watch, err := watchOffset(context.Background(), conn, follower, unknownCommit)
		if err == nil && watch.advances {
			r.isOutOfReach = true
			reason.Details = append(reason.Details, follower+" still receives metadata records from a leader")
		}
	}
}

// skipSilentControllers keeps the route from connecting to controllers that are behind a firewall.
func (r *Route) skipSilentControllers(connector Connector) {
	status := r.Status.Value
	if status.Answered != r.broker || r.Address == "" || r.IsForwarded {
		return
	}
	conn, err := connector.Connect(r.Options)
	if err != nil {
		return // cannot happen, because the same options have led to the broker
	}
	defer conn.Close()

	r.Options.Skipped = quorum.FirewalledControllers(conn, status)
}

// quorumErrorReason classifies an error of describeQuorum.
func quorumErrorReason(err error) facts.Reason {
	explained, isExplained := errors.AsType[*fault.Error](err)
	broker := kafka.RefusingBroker(err)
	switch {
	case broker != "":
		reason := facts.ReasonOf(facts.LoginRefusedByBroker, err)
		reason.Server = broker
		return reason
	case kafka.IsAuthenticationFailure(err):
		return facts.ReasonOf(facts.LoginRefused, err)
	case kafka.IsNotKRaft(err):
		reason := facts.ReasonOf(facts.ClientSettings, err) // another address is needed, and waiting does not help
		reason.Subject = "the state of the cluster"
		return reason
	case kafka.IsLate(err):
		return facts.ReasonOf(facts.TimedOut, err)
	case !isExplained || kafka.IsClientError(err):
		return QueryErrorReason(err)
	case kafka.IsClosedByServer(err):
		return facts.ReasonOf(facts.ConnectionClosed, err)
	default:
		reason := facts.ReasonOf(facts.NoLeader, explained)
		reason.IsSilent = quorum.HasSilentServer(err)
		slices.Sort(reason.Details) // the servers answer in any order
		return reason
	}
}

// probe queries the individual servers of a route whose Status is known. It sets Probes if
// this is the route to the cluster's leader, and BrokerListeners if the servers are from a
// configuration file.
func (r *Route) probe(connector Connector, cluster *Cluster) {
	if !r.Status.Known() {
		return
	}
	conn, err := connector.Connect(r.Options)
	if err != nil {
		failed := quorum.EndpointProbe{Server: r.Options.Servers[0], Error: err.Error(), Inconclusive: true}
		r.Probes.Endpoints = []quorum.EndpointProbe{failed}
		return
	}
	defer conn.Close()

	ctx := context.Background()
	if r == cluster.LeaderRoute() {
		// The other routes may lead to a second leader.
		var otherServers []string
		for _, other := range cluster.Routes {
			otherServers = append(otherServers, other.Options.Servers...)
		}
		r.Probes = quorum.Probe(ctx, conn, r.Status.Value, otherServers...)
	}
	if len(r.ConfigFiles) > 0 {
		r.BrokerListeners = findBrokerListeners(ctx, conn, r.Options.Servers)
	}
}

// findBrokerListeners returns the servers that answer as brokers. A broker forwards
// DescribeQuorum to the leader, so the state of the quorum does not reveal them.
func findBrokerListeners(ctx context.Context, conn *kafka.Cluster, servers []string) []string {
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
func fetchMetadata(connector Connector, options kafka.Options) facts.Fact[*facts.Metadata] {
	state, err := connector.ClusterState(options)
	if err == nil {
		if err := distribution.CheckFeatures("the cluster", state.Features); err != nil {
			return facts.NotKnown[*facts.Metadata](facts.FileErrorReason(err))
		}
		if hidden := state.HiddenChanges(); len(hidden) > 0 {
			return facts.NotKnown[*facts.Metadata](facts.UnreadRecordsReason(hidden))
		}
		return facts.Observe(&facts.Metadata{Image: state})
	}

	damage, isDamaged := errors.AsType[*kafka.DamageError](err)
	if !isDamaged {
		return facts.NotKnown[*facts.Metadata](QueryErrorReason(err))
	}
	reason := facts.ReasonOf(facts.CorruptMetadata, err)
	reason.Server = damage.Server
	reason.Message = damage.Problem
	return facts.NotKnown[*facts.Metadata](reason)
}
