// This file queries the offsets of partitions and of consumer groups.

package online

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// Brokers holds connections to the unfenced brokers of a running cluster. Its queries return
// partial results together with a failure.
type Brokers struct {
	state   *image.Image
	targets []*brokerTarget
}

// ConnectBrokers connects to the brokers with the first settings that work: those of the inter-broker
// listener of peer, which may be nil, or those with which the quorum was reached.
func ConnectBrokers(connector Connector, query BrokerQuery, peer *config.Node) *Brokers {
	return connectBrokers(connector, query, peer, allBrokers)
}

func connectBrokers(connector Connector, query BrokerQuery, peer *config.Node, isSelected brokerFilter) *Brokers {
	c, viaQuorum := query.inputs()
	candidates := []brokerAccess{viaQuorum}
	if peer != nil {
		candidates = []brokerAccess{accessAsPeer(peer, query), viaQuorum}
	}

	targets := c.brokerTargets(isSelected)
	forEachLimited(targets, c.metadataRoute().concurrency(maxConcurrentProbes), func(target *brokerTarget) {
		var firstErr error
		for _, access := range candidates {
			err := c.connectToBroker(connector, target, func() brokerAccess { return access })
			if err == nil {
				return
			}
			firstErr = cmp.Or(firstErr, err)
		}
		target.Failure = new(QueryErrorReason(firstErr))
	})
	return &Brokers{state: query.State, targets: targets}
}

// accessAsPeer returns the settings with which the broker peer connects to the other brokers.
func accessAsPeer(peer *config.Node, query BrokerQuery) brokerAccess {
	access := brokerAccess{options: kafka.Options{Servers: query.Controllers.Servers}, addresses: map[int32]string{}}
	access.options.UseListener(peer, peer.InterBrokerListenerName)
	for id, broker := range query.State.Brokers {
		for _, endpoint := range broker.Endpoints {
			if strings.EqualFold(endpoint.Name, peer.InterBrokerListenerName) {
				access.addresses[id] = endpoint.Address()
			}
		}
	}
	return access
}

// Close closes the connections.
func (b *Brokers) Close() {
	for _, target := range b.targets {
		if target.conn != nil {
			_ = target.conn.Close() // nothing was written
		}
	}
}

// PartitionOffsets holds one offset for each of some partitions.
type PartitionOffsets = map[metadata.TopicPartition]int64

// EndOffsets asks the leaders of partitions for their log end offsets.
func (b *Brokers) EndOffsets(partitions []metadata.TopicPartition) (PartitionOffsets, *facts.Reason) {
	return b.queryLeaders(partitions, (*kafka.Cluster).LogEndOffsets)
}

// StartOffsets asks the leaders of partitions for their log start offsets.
func (b *Brokers) StartOffsets(partitions []metadata.TopicPartition) (PartitionOffsets, *facts.Reason) {
	return b.queryLeaders(partitions, (*kafka.Cluster).LogStartOffsets)
}

// queryLeaders omits the partitions that do not exist or have no leader.
func (b *Brokers) queryLeaders(
	partitions []metadata.TopicPartition,
	list func(*kafka.Cluster, context.Context, string, int32, []metadata.TopicPartition) (PartitionOffsets, error),
) (PartitionOffsets, *facts.Reason) {
	byLeader := map[int32][]metadata.TopicPartition{}
	for _, name := range partitions {
		if partition, exists := b.state.Topics.ByName(name.Topic).Partition(name.Partition); exists {
			byLeader[partition.Leader] = append(byLeader[partition.Leader], name)
		}
	}

	var mutex sync.Mutex
	offsets := PartitionOffsets{}
	leaders := sliceutil.Filter(b.targets, func(t *brokerTarget) bool { return len(byLeader[t.NodeID]) > 0 })
	failure := queryEach(leaders, func(t *brokerTarget) error {
		reported, err := list(t.conn, context.Background(), t.Address, t.NodeID, byLeader[t.NodeID])
		mutex.Lock()
		defer mutex.Unlock()
		maps.Copy(offsets, reported)
		return err
	})
	return offsets, failure
}

// GroupOffsets returns the sorted offsets of the consumer groups, with the end offsets of their
// partitions. It does not cover share groups.
func (b *Brokers) GroupOffsets() ([]kafka.GroupOffset, *facts.Reason) {
	coordinators := sliceutil.Filter(b.targets, func(t *brokerTarget) bool { return t.coordinatesGroups })
	topicName := func(id [16]byte) string {
		if topic := b.state.Topics.ByID(id); topic != nil {
			return topic.Name
		}
		return ""
	}

	var mutex sync.Mutex
	var committed []kafka.GroupOffset
	groupsFailure := queryEach(coordinators, func(t *brokerTarget) error {
		groups, listErr := t.conn.ConsumerGroups(context.Background(), t.Address)
		offsets, err := t.conn.CommittedOffsets(context.Background(), t.Address, groups, topicName)
		mutex.Lock()
		defer mutex.Unlock()
		committed = append(committed, offsets...)
		return kafka.WorstError(err, listErr)
	})

	// The ends are read last. Otherwise, a group that keeps up with its producers would seem to be ahead.
	partitions := sliceutil.Map(committed, kafka.GroupOffset.TopicPartition)
	slices.SortFunc(partitions, metadata.TopicPartition.Compare)
	ends, endsFailure := b.EndOffsets(slices.Compact(partitions))

	var compared []kafka.GroupOffset
	for _, offset := range committed {
		if end, isKnown := ends[offset.TopicPartition()]; isKnown && end >= 0 {
			offset.EndOffset = end
			compared = append(compared, offset)
		}
	}
	slices.SortFunc(compared, kafka.GroupOffset.Compare)
	return compared, worstReason(groupsFailure, endsFailure)
}

// queryEach calls query concurrently for the connected targets, and returns the worst failure.
func queryEach(targets []*brokerTarget, query func(*brokerTarget) error) *facts.Reason {
	failures := make([]*facts.Reason, len(targets))
	forEachProbe(targets, func(target *brokerTarget) {
		i := slices.Index(targets, target)
		if target.conn == nil {
			failures[i] = target.Failure
		} else if err := query(target); err != nil {
			failures[i] = new(QueryErrorReason(err))
		}
	})
	return worstReason(failures...)
}

// worstReason is like [kafka.WorstError].
func worstReason(reasons ...*facts.Reason) *facts.Reason {
	unanswered, _ := sliceutil.Find(reasons, func(r *facts.Reason) bool {
		return r != nil && (r.Cause == facts.NoAnswer || r.Cause == facts.TimedOut)
	})
	return cmp.Or(unanswered, cmp.Or(reasons...))
}
