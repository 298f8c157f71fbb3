// This file contacts each node, to see what the quorum leader and the metadata cannot show.

package online

import (
	"context"
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/internal/once"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// contactNodes returns [facts.ClusterRuntime.Contacts] and [facts.ClusterRuntime.AdvertisedHosts]. The cluster
// metadata must be known.
func (q *Querier) contactNodes(cluster *Cluster) (contacts []*facts.Contact, hosts []*facts.AdvertisedHost) {
	var voters []*facts.Contact
	var group sync.WaitGroup
	group.Go(func() { hosts = cluster.lookUpAdvertisedHosts(q.Connector) })
	group.Go(func() { voters = cluster.contactSilentVoters(q.Connector) })
	contacts = q.contactBrokers(cluster)
	q.addConfigOfEntry(cluster, contacts)
	group.Wait()
	cluster.verifyOtherListeners(q.Connector, hosts, contacts)
	return append(contacts, voters...), hosts
}

// greetBrokers sends, in the background, the first requests of the later queries to the brokers.
// The session keeps the connections and the responses. The handshakes, and the timeout of a silent
// broker, then overlap with the wait for the cluster metadata.
func (q *Querier) greetBrokers(cluster *Cluster, r *Route) {
	if r.broker == "" || r.Address == "" || r.IsForwarded || r.Status.Value.Answered != r.broker {
		return
	}
	access := cluster.findBrokerAccess(q.Connector)
	ids := sliceutil.SortedKeys(access.addresses)

	// The goroutines outlive this call, so they must not read the cluster, which is still being filled.
	snapshot := &Cluster{Routes: []*Route{{QuorumQuery: &facts.QuorumQuery{Status: r.Status}}}}

	go ForEachQuery(ids, func(id int32) {
		target := &brokerTarget{BrokerProbe: &facts.BrokerProbe{NodeID: id}}
		if snapshot.tryServers(q.Connector, target, access.options, []string{access.addresses[id]}) != nil {
			return // the later queries get the same error, or try again
		}
		defer target.conn.Close()
		if q.NeedsAllConfigs || len(q.BrokerKeys) > 0 {
			queryBrokerConfig(target.conn, target.Address, id, q.BrokerKeys...)
		}
	})
}

// contactBrokers queries every broker that clients or replicas may need.
func (q *Querier) contactBrokers(cluster *Cluster) []*facts.Contact {
	r := cluster.metadataRoute()
	metadata := cluster.Metadata.Value.Image
	var ids []int32
	for _, id := range sliceutil.SortedKeys(metadata.Brokers) {
		// The host of a decommissioned broker is often gone, and must not cost every call a timeout.
		broker := metadata.Brokers[id]
		if len(broker.Endpoints) > 0 && (!broker.Fenced || metadata.Topics.HasReplicaOn(id)) {
			ids = append(ids, id)
		}
	}
	if len(ids) == 0 {
		return nil
	}

	committed := metadata.Provenance.Offset
	if r.Status.Known() {
		committed = max(committed, r.Status.Value.HighWatermark-1)
	}

	access := cluster.findBrokerAccess(q.Connector)
	contacts := sliceutil.Map(ids, func(id int32) *facts.Contact {
		broker := metadata.Brokers[id]
		contact := &facts.Contact{NodeID: id, IsForwarded: r.IsForwarded, WasFenced: broker.Fenced}
		contact.Address = access.addresses[id]
		contact.IsForClients = contact.Address != "" && r.Address != "" && r.broker != "" && !r.IsForwarded
		if contact.Address == "" {
			contact.Address = broker.Endpoints[0].Address()
		}
		return contact
	})
	forEachLimited(contacts, r.concurrency(maxConcurrentQueries), func(contact *facts.Contact) {
		target := &brokerTarget{BrokerProbe: &facts.BrokerProbe{NodeID: contact.NodeID}}
		target.broker = metadata.Brokers[contact.NodeID]
		err := cluster.connectToBroker(q.Connector, target, func() brokerAccess { return access })
		if err == nil {
			defer target.conn.Close()
			contact.Address = target.Address
			err = watchProgress(contact, target.conn, committed)
		}
		if keys := q.BrokerKeys; err == nil && len(keys) > 0 {
			contact.Config = queryBrokerConfig(target.conn, target.Address, target.NodeID, keys...)
		}
		if err != nil {
			contact.Failure = new(facts.ReasonOf(classifyConnectionError(err), err))
		}
	})
	return contacts
}

// watchProgress sets Progress and AppliedOffset. committed is an offset that every working broker
// is about to apply.
func watchProgress(c *facts.Contact, conn *kafka.Cluster, committed int64) error {
	watch, err := watchOffset(context.Background(), conn, c.Address, committed)
	if err != nil || watch.offset < 0 {
		return err
	}
	c.AppliedOffset = watch.offset
	switch {
	case !watch.isFrozen():
		c.Progress = facts.Applying
	case !c.WasFenced && isChangingReplicas(context.Background(), conn, c.Address):
		c.Progress = facts.Busy
	default:
		c.Progress = facts.NotApplying
	}
	return nil
}

// isChangingReplicas reports whether a broker provably creates or deletes replicas. It does so while it
// applies one batch of records, so a large topic holds its offset for many seconds (seen on 4.3.1).
func isChangingReplicas(ctx context.Context, conn *kafka.Cluster, server string) bool {
	before, err := conn.OnlineReplicas(ctx, server)
	if err != nil || !Sleep(ctx, quorum.StallTime/2) {
		return false
	}
	after, err := conn.OnlineReplicas(ctx, server)
	return err == nil && !maps.Equal(before, after)
}

// contactSilentVoters queries the controllers that no longer fetch the metadata log, to tell a
// stopped process from a network partition.
func (c *Cluster) contactSilentVoters(connector Connector) []*facts.Contact {
	r := c.metadataRoute()
	if !r.Status.Known() || r.IsForwarded {
		return nil
	}

	var contacts []*facts.Contact
	status := r.Status.Value
	for _, voter := range status.Voters {
		servers := voter.Servers()
		isOnlyController := c.Metadata.Value.Brokers[voter.ID] == nil
		if voter.HasStopped() && isOnlyController && len(servers) > 0 && isOwnAddress(status, voter, servers[0]) {
			contacts = append(contacts, &facts.Contact{NodeID: voter.ID, Address: servers[0]})
		}
	}

	ForEachQuery(contacts, func(contact *facts.Contact) {
		conn, err := connector.Connect(r.Options)
		if err == nil {
			defer conn.Close()
			conn.NoteController(contact.Address)
			_, err = conn.Versions(context.Background(), contact.Address)
		}
		if err != nil {
			contact.Failure = new(facts.ReasonOf(classifyConnectionError(err), err))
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
func watchOffset(ctx context.Context, conn *kafka.Cluster, server string, enough int64) (offsetWatch, error) {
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
		if !Sleep(ctx, pause) {
			return watch, ctx.Err()
		}
		waited += pause

		watch.offset, err = conn.MetadataOffset(ctx, server)
		watch.advances = watch.offset > first
	}
	return watch, err
}

// findStoppedBrokers returns [facts.SecondLook.StoppedBrokers]. Their earlier answers would make them look
// like running brokers that are cut off from the leader.
func (q *Querier) findStoppedBrokers(cluster *Cluster, status *quorum.Status) []int32 {
	fetches := func(id int32) bool {
		return slices.ContainsFunc(slices.Concat(status.Voters, status.Observers), func(r quorum.Replica) bool {
			return r.ID == id && !r.HasStopped() && r.FetchedAgo < facts.SettlingTime.Milliseconds()
		})
	}
	var targets []*brokerTarget
	for _, contact := range cluster.Facts.Contacts {
		broker := cluster.Metadata.Value.Brokers[contact.NodeID]
		if broker != nil && contact.HasAnswered() && !fetches(broker.ID) {
			targets = append(targets, &brokerTarget{BrokerProbe: &facts.BrokerProbe{NodeID: broker.ID}, broker: broker})
		}
	}

	access := once.Value(func() brokerAccess { return cluster.findBrokerAccess(q.Connector) })
	forEachLimited(targets, cluster.metadataRoute().concurrency(maxConcurrentProbes), func(target *brokerTarget) {
		err := cluster.connectToBroker(q.Connector, target, access)
		if err == nil {
			target.conn.Close()
		} else if kafka.IsUnreachable(err) || kafka.IsClosedByServer(err) {
			target.Failure = new(QueryErrorReason(err))
		}
	})

	var stopped []int32
	for _, target := range targets {
		if target.Failure != nil {
			stopped = append(stopped, target.NodeID)
		}
	}
	return stopped
}
