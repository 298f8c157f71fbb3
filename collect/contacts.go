// This file contacts each node, to see what the quorum leader and the metadata cannot show.

package collect

import (
	"context"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// Contact is the result of querying a broker, or a voter that the quorum leader no longer hears from.
type Contact struct {
	NodeID  int32  `json:"nodeId"`
	Address string `json:"address,omitempty"` // HOST:PORT

	// IsForClients is true if Address belongs to the listener through which kraftctl has reached
	// the cluster. Otherwise, kraftctl has chosen among the registered listeners.
	IsForClients bool `json:"forClients,omitempty"`
	// IsForwarded is true if the connection went through a port-forward.
	IsForwarded bool `json:"forwarded,omitempty"`
	// WasFenced is true for a broker that was not expected to answer.
	WasFenced bool `json:"wasFenced,omitempty"`

	Failure *Reason `json:"failure,omitempty"` // nil if the node has answered

	// Entry is set only if no broker has answered.
	Entry Entry `json:"entry,omitzero"`

	// Progress is empty for a controller, and for a broker that reports no metadata offset.
	Progress      Progress `json:"progress,omitempty"`
	AppliedOffset int64    `json:"appliedOffset,omitempty"`

	// config is what the broker reports. It is requested only with the broker keys of [State], or through a tunnel.
	config Fact[map[string]remote.BrokerConfig]
	// logDirs has no replicas. It is requested only with the broker keys of [State].
	logDirs Fact[[]remote.LogDir]
}

// Contact returns the result of contacting a node. It is the zero value if there was no attempt.
func (c *Cluster) Contact(id int32) Contact {
	if contact, found := sliceutil.Find(c.Contacts, func(other *Contact) bool { return other.NodeID == id }); found {
		return *contact
	}
	return Contact{}
}

// Progress states whether a broker applies the records of the metadata log.
type Progress string

// The results of watching the metadata offset of a broker.
const (
	Applying    Progress = "applying"     // the offset is current, or advances
	NotApplying Progress = "not-applying" // the offset is behind that of the cluster, and does not advance
)

// HasAnswered reports whether the node has answered. It is false for the zero value.
func (c Contact) HasAnswered() bool { return c.Address != "" && c.Failure == nil }

// IsConclusiveFailure reports whether a client on this machine would have failed in the same way.
func (c Contact) IsConclusiveFailure() bool {
	return c.Failure != nil && !c.IsForwarded && c.Failure.Cause != TimedOut && c.Failure.Cause != LocalError
}

// contactNodes returns [ClusterSurvey.Contacts] and [ClusterSurvey.AdvertisedHosts]. The cluster
// metadata must be known.
func (q *querier) contactNodes(cluster *clusterInputs) (contacts []*Contact, hosts []*AdvertisedHost) {
	var voters []*Contact
	var group sync.WaitGroup
	group.Go(func() { hosts = cluster.lookUpAdvertisedHosts(q.connector) })
	group.Go(func() { voters = cluster.contactSilentVoters(q.connector) })
	contacts = q.contactBrokers(cluster, q.connector)
	q.addEntry(cluster, contacts)
	group.Wait()
	return append(contacts, voters...), hosts
}

// greetBrokers sends, in the background, the first requests of the later queries to the brokers.
// The session keeps the connections and the responses. The handshakes, and the timeout of a silent
// broker, then overlap with the wait for the cluster metadata.
func (q *querier) greetBrokers(cluster *clusterInputs, r *route) {
	if r.broker == "" || r.Address == "" || r.IsForwarded || r.Status.Value.Answered != r.broker {
		return
	}
	access := q.findBrokerAccess(cluster, q.connector)
	ids, _ := splitAtLimit(sliceutil.SortedKeys(access.addresses), maxProbedBrokers)
	identity := &clusterInputs{routes: []*route{{QuorumQuery: &QuorumQuery{Status: r.Status}}}}

	go forEachQuery(ids, func(id int32) {
		target := &brokerTarget{BrokerProbe: &BrokerProbe{NodeID: id}}
		if identity.tryServers(q.connector, target, access.options, []string{access.addresses[id]}) != nil {
			return // the later queries get the same error, or try again
		}
		defer target.conn.Close()
		if q.needsAllConfigs || len(q.brokerKeys) > 0 {
			queryBrokerConfig(target.conn, target.Address, id, q.brokerKeys...)
		}
	})
}

// contactBrokers queries all brokers at once, so that silent ones cost only one timeout.
func (q *querier) contactBrokers(cluster *clusterInputs, connector Connector) []*Contact {
	r := cluster.metadataRoute()
	metadata := cluster.metadata.Value.Image
	ids := sliceutil.Filter(sliceutil.SortedKeys(metadata.Brokers), func(id int32) bool {
		hasRoute := !r.IsForwarded || r.forwardedBrokers[id] != ""
		return hasRoute && isWorthContacting(metadata, id)
	})
	ids, _ = splitAtLimit(ids, maxProbedBrokers)
	if len(ids) == 0 {
		return nil
	}

	committed := metadata.Provenance.Offset
	if r.Status.Known() {
		committed = max(committed, r.Status.Value.HighWatermark-1)
	}

	access := q.findBrokerAccess(cluster, connector)
	contacts := sliceutil.Map(ids, func(id int32) *Contact {
		broker := metadata.Brokers[id]
		contact := &Contact{NodeID: id, IsForwarded: r.IsForwarded, WasFenced: broker.Fenced}
		contact.Address = access.addresses[id]
		contact.IsForClients = contact.Address != "" && r.Address != "" && r.broker != "" && !r.IsForwarded
		if contact.Address == "" {
			contact.Address = broker.Endpoints[0].Address()
		}
		return contact
	})
	forEachQuery(contacts, func(contact *Contact) {
		target := &brokerTarget{BrokerProbe: &BrokerProbe{NodeID: contact.NodeID}}
		target.broker = metadata.Brokers[contact.NodeID]
		err := cluster.connectToBroker(connector, target, func() brokerAccess { return access })
		if err == nil {
			defer target.conn.Close()
			contact.Address = target.Address
			err = contact.watchProgress(target.conn, committed)
		}
		if keys := q.brokerKeys; err == nil && len(keys) > 0 {
			queryTogether(
				func() { contact.config = queryBrokerConfig(target.conn, target.Address, target.NodeID, keys...) },
				func() { contact.logDirs = target.describeLogDirs(nil) },
			)
		}
		if err != nil {
			contact.Failure = new(ReasonOf(classifyConnectionError(err), err))
		}
	})
	return contacts
}

// isWorthContacting reports whether the answer of a broker can matter. The host of a decommissioned
// broker is often gone, and must not cost every call a timeout.
func isWorthContacting(metadata *image.Image, id int32) bool {
	broker := metadata.Brokers[id]
	if len(broker.Endpoints) == 0 {
		return false
	}
	return !broker.Fenced || metadata.Topics.HasReplicaOn(id)
}

// watchProgress sets Progress and AppliedOffset. committed is an offset that every working broker
// is about to apply.
func (c *Contact) watchProgress(conn *remote.Cluster, committed int64) error {
	watch, err := watchOffset(context.Background(), conn, c.Address, committed)
	if err != nil || watch.offset < 0 {
		return err
	}
	c.AppliedOffset = watch.offset
	c.Progress = Applying
	if watch.isFrozen() {
		c.Progress = NotApplying
	}
	return nil
}

// contactSilentVoters queries the controllers that no longer fetch the metadata log, to tell a
// stopped process from a network partition.
func (c *clusterInputs) contactSilentVoters(connector Connector) []*Contact {
	r := c.metadataRoute()
	if !r.Status.Known() || r.IsForwarded {
		return nil
	}

	var contacts []*Contact
	status := r.Status.Value
	for _, voter := range status.Voters {
		servers := voter.Servers()
		isOnlyController := c.metadata.Value.Brokers[voter.ID] == nil
		if voter.HasStopped() && isOnlyController && len(servers) > 0 && isOwnAddress(status, voter, servers[0]) {
			contacts = append(contacts, &Contact{NodeID: voter.ID, Address: servers[0]})
		}
	}
	contacts, _ = splitAtLimit(contacts, maxConcurrentProbes)

	forEachQuery(contacts, func(contact *Contact) {
		conn, err := connector.Connect(r.options)
		if err == nil {
			defer conn.Close()
			conn.NoteController(contact.Address)
			_, err = conn.Versions(context.Background(), contact.Address)
		}
		if err != nil {
			contact.Failure = new(ReasonOf(classifyConnectionError(err), err))
		}
	})
	return contacts
}

// isOwnAddress reports whether an answer at server would come from voter. That is not so if several
// voters advertise localhost, or if the user has forwarded that port to the leader.
func isOwnAddress(status *quorum.Status, voter quorum.Replica, server string) bool {
	isShared := slices.ContainsFunc(status.Voters, func(other quorum.Replica) bool {
		return other.ID != voter.ID && slices.Contains(other.Servers(), server)
	})
	return !isShared && server != status.Answered
}

// offsetWatch is the result of watching the metadata offset of one broker.
type offsetWatch struct {
	server   string
	offset   int64 // negative if the broker reports none
	advances bool
}

func (w offsetWatch) isFrozen() bool { return w.offset >= 0 && !w.advances }

// unknownCommit stands for a committed offset if the quorum leader has not answered.
const unknownCommit = math.MaxInt64

// watchOffset polls a broker until its metadata offset grows or reaches enough, for up to
// [quorum.StallTime].
func watchOffset(ctx context.Context, conn *remote.Cluster, server string, enough int64) (offsetWatch, error) {
	// The offset from the handshake saves a request. Without the leader's answer, however, any
	// progress since then may have preceded the loss of the quorum.
	readFirst := conn.LastMetadataOffset
	if enough == unknownCommit {
		readFirst = conn.MetadataOffset
	}
	first, err := readFirst(ctx, server)
	watch := offsetWatch{server: server, offset: first, advances: first >= enough}
	if err == nil && watch.isFrozen() {
		watch.offset, err = conn.MetadataOffset(ctx, server)
		watch.advances = watch.offset > first
	}

	// Only the pauses count. If the broker stops for a garbage collection, its first answer afterward
	// has the old offset.
	for waited := time.Duration(0); err == nil && watch.isFrozen() && waited < quorum.StallTime; {
		pause := quorum.NextPause(waited)
		if !sleep(ctx, pause) {
			return watch, ctx.Err()
		}
		waited += pause

		watch.offset, err = conn.MetadataOffset(ctx, server)
		watch.advances = watch.offset > first
	}
	return watch, err
}
