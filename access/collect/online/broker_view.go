// This file collects the state of a cluster through a broker if the metadata log cannot be read.

package online

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/internal/majority"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// BrokerState is the state of a cluster according to a broker.
type BrokerState struct {
	facts.BrokerView
	Image  *image.Image
	Quorum facts.Fact[*quorum.Status]

	listsFenced  bool     // the broker also lists the fenced brokers
	shrunkTopics []string // see topicsWithShrunkISR
}

// QueryBroker returns the state of a cluster whose metadata log could not be opened with options.
func QueryBroker(
	connector Connector, options kafka.Options, failure *kafka.BrokerOnlyError, now time.Time,
) (*BrokerState, error) {
	options.Servers = []string{failure.Server}
	var status facts.Fact[*quorum.Status]
	if failure.QuorumErr != nil { // a second attempt could wait for another timeout
		status.Reason = quorumErrorReason(failure.QuorumErr)
	} else {
		status = describeQuorum(connector, options)
	}
	return readBrokerState(connector, options, status, nil, withConfigs, now)
}

// viewDetail selects how much of the state is requested in addition to the partitions.
type viewDetail int

const (
	onlyPartitions viewDetail = iota
	withMinISR                // min.insync.replicas of the under-replicated topics
	withELR
	withConfigs // the ELR and all topic configs
)

// readBrokerState queries the broker in options, or another broker if that one is stale. status is
// the result of describing the quorum through options. awaitProgress may be nil.
func readBrokerState(
	connector Connector,
	options kafka.Options,
	status facts.Fact[*quorum.Status],
	awaitProgress func() quorum.Progress,
	detail viewDetail,
	now time.Time,
) (*BrokerState, error) {
	conn, err := connector.Connect(options)
	if err != nil {
		return nil, err
	}
	defer conn.Close()

	ctx := context.Background()
	chosen, listedEarlier, err := chooseBroker(ctx, conn, options.Servers[0], status.Value)
	if err != nil {
		return nil, err
	}
	if !status.Known() && chosen.server != options.Servers[0] {
		options.Servers = []string{chosen.server}
		status = describeQuorum(connector, options)
	}
	if chosen.advances && status.Reason.Cause == facts.NoLeader {
		// Only an active controller commits records, so the leader was merely slow or is new.
		status.Reason.Cause = facts.TimedOut
	}

	state := &BrokerState{Image: image.New(), Quorum: status}
	state.Server = chosen.server
	state.Image.Provenance.Offset = chosen.offset
	state.Image.Provenance.Timestamp = now.UnixMilli()
	if err := state.readImage(ctx, conn, detail); err != nil {
		return nil, err
	}

	isIdle := chosen.isFrozen() && awaitProgress != nil && awaitProgress().State == quorum.Idle
	state.Stale = whyStale(chosen, unfencedServers(state.Image), status.Value, isIdle)
	queryTogether(
		func() { state.readTopicConfigs(ctx, conn, detail) },
		func() {
			if state.Filtered == nil {
				state.Filtered = state.findHiddenTopics(ctx, conn)
			}
		},
	)

	// Before Kafka 4.0, only a stale broker still has the address of a fenced one.
	for _, b := range listedEarlier {
		if broker := state.Image.Brokers[b.NodeID]; broker != nil && len(broker.Endpoints) == 0 {
			broker.Endpoints = newViewBroker(b.NodeID, b.Host, b.Port, b.Rack, conn.Protocol()).Endpoints
		}
	}
	return state, nil
}

// metadata returns the value for [facts.Cluster.LiveMetadata].
func (s *BrokerState) metadata() facts.Fact[*facts.Metadata] {
	if s.Stale != nil {
		return facts.Assume(&facts.Metadata{Image: s.Image}, "the metadata of the broker at "+s.Server+" is current")
	}
	return facts.Observe(&facts.Metadata{Image: s.Image})
}

// AddBrokerViews queries a broker of each cluster whose metadata log could not be read. It returns
// clusters, followed by the views that must be kept apart from the files of nodes.
func (q *Querier) AddBrokerViews(clusters []*Cluster) []*Cluster {
	detail := withConfigs
	switch {
	case len(q.BrokerKeys) > 0:
		detail = withMinISR
	case q.IsStateOnly:
		detail = onlyPartitions
	}

	for _, cluster := range slices.Clone(clusters) {
		r, found := sliceutil.Find(cluster.Routes, (*Route).canUseBrokerView)
		if !found || cluster.Metadata.Known() {
			continue
		}

		options := r.Options
		options.Servers = []string{r.broker}
		state, err := readBrokerState(q.Connector, options, r.Status, r.awaitProgress, detail, q.Now())
		if err != nil {
			r.MetadataFailure = new(QueryErrorReason(err))
			continue
		}
		r.Status = state.Quorum
		r.broker = state.Server
		r.isUnanswered = false // the broker answers other requests, so its silence is about the quorum
		others := sliceutil.Reject(r.Options.Servers, func(server string) bool { return server == state.Server })
		r.Options.Servers = append([]string{state.Server}, others...)

		// The checks of disks would mistake a hidden topic for a deleted one. A view therefore
		// never shares a Cluster with the files of a node.
		if cluster.HasNodes() && !q.IsStateOnly {
			separate := *r
			separate.QuorumQuery = new(*r.QuorumQuery)
			for _, other := range cluster.Routes {
				other.MetadataFailure = nil
			}
			r = &separate
			cluster = &Cluster{Name: cluster.Name, Routes: []*Route{r}}
			clusters = append(clusters, cluster)
		}
		cluster.View = &state.BrokerView
		cluster.viewRoute = r
		cluster.Metadata = state.metadata()
	}
	return clusters
}

// canUseBrokerView reports whether a broker has answered at an address that the user passed. A view
// must not conceal that the log was read and turned out to be unusable.
func (r *Route) canUseBrokerView() bool {
	failure := r.MetadataFailure
	unusable := []facts.Cause{facts.CorruptMetadata, facts.OtherDistribution, facts.UnreadRecords}
	isLogUnusable := failure != nil && slices.Contains(unusable, failure.Cause)
	return r.Address != "" && r.broker != "" && !isLogUnusable && r.Status.Reason.Cause != facts.ConnectionClosed
}

// metadataRoute returns the route on which the cluster metadata was obtained.
func (c *Cluster) metadataRoute() *Route {
	if c.View != nil {
		return c.viewRoute
	}
	return c.LeaderRoute()
}

// readViewAgain returns [facts.SecondLook.Metadata] for a cluster with a broker view.
func (q *Querier) readViewAgain(cluster *Cluster) facts.Fact[*facts.Metadata] {
	conn, err := q.Connector.Connect(cluster.viewRoute.Options)
	if err != nil {
		return facts.NotKnown[*facts.Metadata](QueryErrorReason(err))
	}
	defer conn.Close()

	state := &BrokerState{BrokerView: *cluster.View, Image: image.New(), Quorum: cluster.viewRoute.Status}
	state.Image.Provenance = cluster.Metadata.Value.Provenance
	state.Image.Configs = cluster.Metadata.Value.Configs
	if err := state.readImage(context.Background(), conn, withELR); err != nil {
		return facts.NotKnown[*facts.Metadata](QueryErrorReason(err))
	}
	if len(state.Gaps()) > len(cluster.View.Gaps()) {
		reason := facts.Reason{Cause: facts.NoAnswer, Message: "the broker's second answer was incomplete"}
		return facts.NotKnown[*facts.Metadata](reason)
	}
	return state.metadata()
}

// addDynamicConfigs completes a broker view with the dynamic configs that the brokers have reported.
func addDynamicConfigs(state *image.Image, running facts.BrokerConfigs) {
	for _, id := range sliceutil.SortedKeys(running) {
		for key, value := range running[id].Value {
			if value.First == nil || value.First.Source == config.FromFile {
				continue
			}
			resource := image.Resource{Type: image.BrokerConfig}
			if value.First.Source == config.FromBroker {
				resource.Name = strconv.Itoa(int(id))
			}
			if state.Configs[resource] == nil {
				state.Configs[resource] = map[string]string{}
			}
			state.Configs[resource][key] = value.First.Value
		}
	}
}

// DiscountSilentAddresses keeps a mistyped port, a closed tunnel or a server that hangs from looking
// like a quorum without a leader. An unreachable address is evidence only if a node's files or
// Kubernetes show that a cluster exists.
func DiscountSilentAddresses(clusters []*Cluster, hasFiles bool) {
	for _, cluster := range clusters {
		for _, r := range cluster.Routes {
			reason := &r.Status.Reason
			switch {
			case reason.Cause != facts.NoLeader || r.IsForwarded:
				continue
			case r.isOutOfReach && !hasFiles:
				reason.Cause = facts.Unreachable
			case r.isUnanswered && !r.isOutOfReach && r.Address != "":
				reason.Cause = facts.NoAnswer
				reason.Hint = "check that server's log, or pass the address of another broker or controller"
			default:
				r.MayBeCutOff = r.isOutOfReach && !cluster.needsLocalController(r)
				continue
			}

			if len(reason.Details) > 0 {
				reason.Message = strings.Join(reason.Details, "; ")
				reason.Details = nil
			}
		}
	}
}

// needsLocalController reports whether the controllers of a route have no majority without those on
// this machine. No firewall explains their silence.
func (c *Cluster) needsLocalController(r *Route) bool {
	// A configuration file without its disks may be a copy from another machine or from a container.
	formatted := sliceutil.Filter(c.Nodes, func(n *Node) bool { return n.Member.ClusterID != "" })
	if len(formatted) == 0 || r.Address != "" {
		return false
	}

	servers := r.Options.Servers
	controllers := sliceutil.Filter(formatted, func(n *Node) bool { return n.Settings().IsController() })
	localCount := max(len(controllers), len(sliceutil.Filter(servers, facts.IsLoopback)))
	return majority.Needs(localCount, len(servers))
}
