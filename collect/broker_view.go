// This file collects the state of a cluster through a broker if the metadata log cannot be read.

package collect

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/internal/majority"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// BrokerView describes cluster metadata that was assembled from the answers of a broker.
//
// Such metadata has the features, voters, brokers, partitions and configurations. It never has
// ACLs, quotas, users, controller registrations, broker epochs or directory IDs, and has only one
// listener of each broker. It must not be compared with a disk or justify a risky fix.
type BrokerView struct {
	Server    string `json:"server"` // the broker that answered, as HOST:PORT
	ClusterID string `json:"clusterId,omitempty"`

	// NewestMetadataVersion is the highest level of metadata.version that the broker supports, or 0.
	NewestMetadataVersion int16 `json:"newestMetadataVersion,omitempty"`

	// Stale and Filtered are nil only if the metadata was proved to be current, and to have all topics.
	Stale    *Reason `json:"stale,omitempty"`
	Filtered *Reason `json:"filtered,omitempty"`

	// These fields are set if a request for a part of the metadata has failed.
	ReassignmentsFailure *Reason `json:"reassignmentsFailure,omitempty"`
	ELRFailure           *Reason `json:"elrFailure,omitempty"`
	TopicConfigsFailure  *Reason `json:"topicConfigsFailure,omitempty"`

	// TopicDefaults has the values that the broker uses for the configs that a topic does not set.
	TopicDefaults map[string]string `json:"topicDefaults,omitempty"`
}

// Gap is a part of the cluster's state that a [BrokerView] lacks.
type Gap struct {
	What   string
	Reason Reason
}

// Doubts returns the gaps because of which the cluster must not be called healthy. v may be nil.
func (v *BrokerView) Doubts() []Gap {
	if v == nil {
		return nil
	}
	return slices.Concat(gapIf("whether the metadata is current", v.Stale), gapIf("hidden topics", v.Filtered))
}

// Gaps returns [BrokerView.Doubts], followed by the details that could not be queried.
func (v *BrokerView) Gaps() []Gap {
	return slices.Concat(v.Doubts(),
		gapIf("the reassignments", v.ReassignmentsFailure),
		gapIf("the eligible leader replicas", v.ELRFailure),
		gapIf("the topic configurations", v.TopicConfigsFailure))
}

func gapIf(what string, reason *Reason) []Gap {
	if reason == nil {
		return nil
	}
	return []Gap{{What: what, Reason: *reason}}
}

// BrokerState is the state of a cluster according to a broker.
type BrokerState struct {
	BrokerView
	Image  *image.Image
	Quorum Fact[*quorum.Status]

	listsFenced  bool     // the broker also lists the fenced brokers
	shrunkTopics []string // see topicsWithShrunkISR
}

// QueryBroker returns the state of a cluster whose metadata log could not be opened with options.
func QueryBroker(
	connector Connector, options remote.Options, failure *remote.BrokerOnlyError, now time.Time,
) (*BrokerState, error) {
	options.Servers = []string{failure.Server}
	if failure.QuorumErr != nil { // a second attempt could wait for another timeout
		return readBrokerState(connector, options, NotKnown[*quorum.Status](quorumErrorReason(failure.QuorumErr)),
			nil, withConfigs, now)
	}
	return readBrokerState(connector, options, describeQuorum(connector, options), nil, withConfigs, now)
}

// viewDetail selects how much of the state is requested in addition to the partitions.
type viewDetail int

const (
	onlyPartitions   viewDetail = iota
	withAvailability            // the topic configs in availabilityKeys
	withELR
	withConfigs // the ELR and all topic configs
)

// readBrokerState queries the broker in options, or another broker if that one is stale. status is
// the result of describing the quorum through options. awaitProgress may be nil.
func readBrokerState(
	connector Connector, options remote.Options, status Fact[*quorum.Status], awaitProgress func() quorum.Progress,
	detail viewDetail, now time.Time,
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
	if chosen.advances && status.Reason.Cause == NoLeader {
		// Only an active controller commits records, so the leader was merely slow or is new.
		status.Reason.Cause = TimedOut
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

// metadata returns the value for [Cluster.LiveMetadata].
func (s *BrokerState) metadata() Fact[*Metadata] {
	if s.Stale != nil {
		return Assume(&Metadata{Image: s.Image}, "the metadata of the broker at "+s.Server+" is current")
	}
	return Observe(&Metadata{Image: s.Image})
}

// addBrokerViews queries a broker of each cluster whose metadata log could not be read. It returns
// clusters, followed by the views that must be kept apart from the files of nodes.
func (q *querier) addBrokerViews(clusters []*clusterInputs) []*clusterInputs {
	detail := withConfigs
	switch {
	case len(q.brokerKeys) > 0:
		detail = withAvailability
	case q.isStateOnly:
		detail = onlyPartitions
	}

	for _, cluster := range slices.Clone(clusters) {
		r, found := sliceutil.Find(cluster.routes, (*route).canUseBrokerView)
		if !found || cluster.metadata.Known() {
			continue
		}

		options := r.options
		options.Servers = []string{r.broker}
		state, err := readBrokerState(q.connector, options, r.Status, r.awaitProgress, detail, q.now())
		if err != nil {
			r.MetadataFailure = new(queryErrorReason(err))
			continue
		}
		r.Status = state.Quorum
		r.broker = state.Server
		r.isUnanswered = false // the broker answers other requests, so its silence is about the quorum
		r.options.Servers = slices.Insert(
			sliceutil.Reject(r.options.Servers, func(s string) bool { return s == state.Server }), 0, state.Server)

		// The checks of disks would mistake a hidden topic for a deleted one. A view therefore
		// never shares a Cluster with the files of a node.
		if cluster.hasNodes() && !q.isStateOnly {
			separate := *r
			separate.QuorumQuery = new(*r.QuorumQuery)
			for _, other := range cluster.routes {
				other.MetadataFailure = nil
			}
			r = &separate
			cluster = &clusterInputs{name: cluster.name, routes: []*route{r}}
			clusters = append(clusters, cluster)
		}
		cluster.view = &state.BrokerView
		cluster.viewRoute = r
		cluster.metadata = state.metadata()
	}
	return clusters
}

// canUseBrokerView reports whether a broker has answered at an address that the user passed. A view
// must not conceal that the log was read and turned out to be unusable.
func (r *route) canUseBrokerView() bool {
	failure := r.MetadataFailure
	isLogUnusable := failure != nil && (failure.Cause == CorruptMetadata || failure.Cause == OtherDistribution)
	return r.Address != "" && r.broker != "" && !isLogUnusable && r.Status.Reason.Cause != ConnectionClosed
}

// metadataRoute returns the route on which the cluster metadata was obtained.
func (c *clusterInputs) metadataRoute() *route {
	if c.view != nil {
		return c.viewRoute
	}
	return c.leaderRoute()
}

// readViewAgain returns [SecondLook.Metadata] for a cluster with a broker view.
func (q *querier) readViewAgain(cluster *clusterInputs) Fact[*Metadata] {
	conn, err := q.connector.Connect(cluster.viewRoute.options)
	if err != nil {
		return NotKnown[*Metadata](queryErrorReason(err))
	}
	defer conn.Close()

	state := &BrokerState{BrokerView: *cluster.view, Image: image.New(), Quorum: cluster.viewRoute.Status}
	state.Image.Provenance = cluster.metadata.Value.Provenance
	state.Image.Configs = cluster.metadata.Value.Configs
	if err := state.readImage(context.Background(), conn, withELR); err != nil {
		return NotKnown[*Metadata](queryErrorReason(err))
	}
	if len(state.Gaps()) > len(cluster.view.Gaps()) {
		return NotKnown[*Metadata](Reason{Cause: NoAnswer, Message: "the broker's second answer was incomplete"})
	}
	return state.metadata()
}

// addDynamicConfigs completes a broker view with the dynamic configs that the brokers have reported.
func addDynamicConfigs(state *image.Image, running BrokerConfigs) {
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

// discountSilentAddresses keeps a mistyped port, a closed tunnel or a server that hangs from looking
// like a quorum without a leader. An unreachable address is evidence only if a node's files or
// Kubernetes show that a cluster exists.
func discountSilentAddresses(clusters []*clusterInputs, hasFiles bool) {
	for _, cluster := range clusters {
		for _, r := range cluster.routes {
			reason := &r.Status.Reason
			switch {
			case reason.Cause != NoLeader || r.IsForwarded:
				continue
			case r.isOutOfReach && !hasFiles:
				reason.Cause = Unreachable
			case r.isUnanswered && !r.isOutOfReach && r.Address != "":
				reason.Cause = NoAnswer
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
func (c *clusterInputs) needsLocalController(r *route) bool {
	// A configuration file without its disks may be a copy from another machine or from a container.
	formatted := sliceutil.Filter(c.nodes, func(n *configuredNode) bool { return n.member.ClusterID != "" })
	if len(formatted) == 0 || r.Address != "" {
		return false
	}

	servers := r.options.Servers
	controllers := sliceutil.Filter(formatted, func(n *configuredNode) bool { return n.settings().IsController() })
	localCount := max(len(controllers), len(sliceutil.Filter(servers, isLoopback)))
	return !majority.Reached(len(servers)-localCount, len(servers))
}
