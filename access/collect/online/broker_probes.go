package online

import (
	"fmt"
	"maps"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/internal/once"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/coordinator"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// maxProbedPartitions limits the partitions of a cluster that are searched for open transactions. The
// others are listed as not checked.
const maxProbedPartitions = 100_000

// brokerTarget holds the connection to a broker, and the partitions to query there.
type brokerTarget struct {
	*facts.BrokerProbe
	broker *image.Broker
	conn   *kafka.Cluster // nil if the broker has not answered

	led []metadata.TopicPartition // the partitions that the broker leads

	coordinatesGroups bool // the broker leads a partition of __consumer_offsets
}

// brokerFilter reports whether the broker with the given ID should be queried.
type brokerFilter func(id int32) bool

func allBrokers(int32) bool { return true }

// probeBrokers queries the unfenced brokers that isSelected accepts. The cluster metadata
// must be known.
func (q *Querier) probeBrokers(cluster *Cluster, isSelected brokerFilter) []*facts.BrokerProbe {
	state := cluster.Metadata.Value.Image
	targets := cluster.brokerTargets(isSelected)
	probes := sliceutil.Map(targets, func(target *brokerTarget) *facts.BrokerProbe { return target.BrokerProbe })

	// Finding the settings for remote brokers takes requests, so it is done only on demand.
	access := once.Value(func() brokerAccess { return cluster.findBrokerAccess(q.Connector) })
	forEachLimited(targets, cluster.metadataRoute().concurrency(maxConcurrentProbes), func(target *brokerTarget) {
		if err := cluster.connectToBroker(q.Connector, target, access); err != nil {
			target.Failure = new(facts.ReasonOf(classifyConnectionError(err), err))
			return
		}
		if cluster.localNode(target.NodeID) == nil {
			target.Config = queryBrokerConfig(target.conn, target.Address, target.NodeID)
		}
		queryTogether(
			func() { target.queryLogDirs(state) },
			func() { target.queryOpenTransactions(maxProbedPartitions/len(targets), q.Now()) },
		)
	})

	// Any broker can coordinate a transaction, so this round needs all brokers.
	queryTogether(
		func() {
			offline := replicatedPartitionsByBroker(state.Topics.Unsettled(), (*image.Partition).Offline)
			queryReplicaEnds(targets, offline)
		},
		func() { queryCoordinators(targets) },
	)

	for _, target := range targets {
		if target.conn != nil {
			target.conn.Close()
		}
	}
	return probes
}

// queryCoordinators queries each connected target about the producers that have an open
// transaction on any target.
func queryCoordinators(targets []*brokerTarget) {
	var producerIDs []int64
	for _, target := range targets {
		for _, transaction := range target.OpenTransactions {
			producerIDs = append(producerIDs, transaction.ProducerID)
		}
	}

	forEachProbe(targets, func(target *brokerTarget) {
		if target.conn != nil && len(producerIDs) > 0 {
			target.queryCoordinator(producerIDs)
		}
	})
}

// limitReason returns the reason for skipping a query that exceeds a limit. pluralNoun
// names what the limit counts.
func limitReason(limit int, pluralNoun string) *facts.Reason {
	return &facts.Reason{
		Cause:   facts.NotAvailable,
		Message: fmt.Sprintf("doctor queries at most %d %s", limit, pluralNoun),
	}
}

// brokerTargets returns the unfenced brokers that isSelected accepts, in the order of
// their IDs. Local brokers that do not respond are omitted, because they have a finding of
// their own.
func (c *Cluster) brokerTargets(isSelected brokerFilter) []*brokerTarget {
	state := c.Metadata.Value.Image
	var targets []*brokerTarget
	byID := map[int32]*brokerTarget{}
	for _, id := range slices.Sorted(maps.Keys(state.Brokers)) {
		node := c.localNode(id)
		isSilent := node != nil && node.Readiness.Known() && !node.isRespondingBroker()
		if state.Brokers[id].Fenced || isSilent || !isSelected(id) {
			continue
		}
		byID[id] = &brokerTarget{BrokerProbe: &facts.BrokerProbe{NodeID: id}, broker: state.Brokers[id]}
		targets = append(targets, byID[id])
	}

	for topic, partition := range state.Topics.All() {
		if leader := byID[partition.Leader]; leader != nil {
			leader.led = append(leader.led, metadata.TopicPartition{Topic: topic.Name, Partition: partition.ID})
			leader.coordinatesGroups = leader.coordinatesGroups || topic.Name == coordinator.OffsetsTopic
		}
	}
	return targets
}

// probeBrokersAgain repeats the queries to the brokers that answered the first time. It
// returns nil if no broker reported an open transaction.
func (q *Querier) probeBrokersAgain(cluster *Cluster) []*facts.BrokerProbe {
	hasOpenTransaction := func(probe *facts.BrokerProbe) bool { return len(probe.OpenTransactions) > 0 }
	if !slices.ContainsFunc(cluster.Facts.BrokerProbes, hasOpenTransaction) {
		return nil
	}

	answered := map[int32]bool{}
	for _, probe := range cluster.Facts.BrokerProbes {
		answered[probe.NodeID] = probe.Failure == nil
	}
	return q.probeBrokers(cluster, func(id int32) bool { return answered[id] })
}
