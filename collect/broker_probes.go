package collect

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// These limits bound the requests to a large cluster. What exceeds them is not checked.
const (
	maxConcurrentProbes   = 32
	maxProbedBrokers      = 200
	maxProbedPartitions   = 100_000 // in the whole cluster, for open transactions
	maxSizedReplicas      = 2500    // per broker
	maxUnstablePartitions = 50      // per broker
)

// MaxForwardedServers limits the brokers, and the TLS listeners, that a [Survey] queries through
// port-forwards. Each port-forward is a kubectl process.
const MaxForwardedServers = 16

// recentWrite is how recently a producer must have written for its open transaction to count
// as in progress. The coordinators are not queried about such a transaction.
const recentWrite = 5 * time.Second

// BrokerProbe holds what a running broker reports about its disks and its partitions.
type BrokerProbe struct {
	NodeID  int32  `json:"nodeId"`
	Address string `json:"address,omitempty"` // empty if the broker has not answered

	// Failure is the reason why the broker was not queried. The other facts are then not collected.
	Failure *Reason `json:"failure,omitempty"`

	// LogDirs has the sizes of the replicas that are being reassigned. If a directory is
	// nearly full, it has those of the other replicas too.
	LogDirs Fact[[]remote.LogDir] `json:"logDirs,omitzero"`

	// OpenTransactions are those without a recent write in the partitions that the broker
	// leads. TransactionsFailure is set if the list may be incomplete.
	OpenTransactions    []remote.OpenTransaction `json:"openTransactions,omitempty"`
	TransactionsFailure *Reason                  `json:"transactionsFailure,omitempty"`

	// Coordinated is collected if any broker has OpenTransactions. It has the state of those
	// of their producers that this broker coordinates. HidesTransactions is true if the broker
	// may have omitted some, because kraftctl lacks the permission to describe them.
	Coordinated       Fact[[]remote.Transaction] `json:"coordinated,omitzero"`
	HidesTransactions bool                       `json:"hidesTransactions,omitempty"`

	// config is nil for a local node, and for a broker that has not answered.
	config *Fact[map[string]remote.BrokerConfig]
}

// IsNearlyFull reports whether at least 95% of the disk of a log directory is in use.
func IsNearlyFull(dir remote.LogDir) bool {
	return dir.TotalBytes > 0 && dir.FreeBytes <= dir.TotalBytes/20
}

// brokerTarget holds the connection to a broker, and the partitions to query there: those
// that it leads, and those that are being reassigned.
type brokerTarget struct {
	*BrokerProbe
	broker *image.Broker
	conn   *remote.Cluster // nil if the broker has not answered

	led    []remote.TopicPartition
	moving []remote.TopicPartition
}

// brokerAccess holds the settings for connecting to the brokers that are not local nodes.
type brokerAccess struct {
	options remote.Options
	// addresses has the listener of each broker that options are known to fit.
	addresses map[int32]string
}

// probeBrokers queries the brokers that are not fenced. If only is not nil, it selects some
// of them. The cluster metadata must be known.
func (s *Survey) probeBrokers(c *surveyedCluster, connector Connector, only func(id int32) bool) []*BrokerProbe {
	targets := c.brokerTargets(only)
	probes := make([]*BrokerProbe, len(targets))
	for i, target := range targets {
		probes[i] = target.BrokerProbe
	}

	limit := maxProbedBrokers
	if c.leaderRoute().IsForwarded {
		limit = MaxForwardedServers
	}
	for _, target := range targets[min(limit, len(targets)):] {
		target.Failure = limitReason(limit, "brokers")
	}
	targets = targets[:min(limit, len(targets))]

	access := sync.OnceValue(func() brokerAccess { return s.findBrokerAccess(c, connector) })
	forEachProbe(targets, func(target *brokerTarget) {
		if err := c.connectToBroker(connector, target, access); err != nil {
			target.Failure = new(ReasonOf(classifyConnectionError(err), err))
			return
		}
		if c.localNode(target.NodeID) == nil {
			target.config = new(queryBrokerConfig(target.conn, target.Address, target.NodeID))
		}
		target.queryLogDirs(c.metadata.Value.Image)
		target.queryOpenTransactions(maxProbedPartitions/len(targets), s.request.Now())
	})

	var producerIDs []int64
	for _, target := range targets {
		for _, open := range target.OpenTransactions {
			producerIDs = append(producerIDs, open.ProducerID)
		}
	}
	forEachProbe(targets, func(target *brokerTarget) {
		if target.conn == nil {
			return
		}
		defer target.conn.Close()
		if len(producerIDs) > 0 {
			target.queryCoordinator(producerIDs)
		}
	})
	return probes
}

// limitReason explains that something was not queried because there are more than limit
// things.
func limitReason(limit int, things string) *Reason {
	return &Reason{Cause: NotAvailable, Message: fmt.Sprintf("doctor queries at most %d %s", limit, things)}
}

// brokerTargets returns the unfenced brokers in the order of their IDs. If only is not
// nil, it selects some of them. Local nodes that are not ready are omitted, because they
// have a finding of their own.
func (c *surveyedCluster) brokerTargets(only func(id int32) bool) []*brokerTarget {
	metadata := c.metadata.Value.Image
	var targets []*brokerTarget
	byID := map[int32]*brokerTarget{}
	for _, id := range slices.Sorted(maps.Keys(metadata.Brokers)) {
		node := c.localNode(id)
		isUnready := node != nil && node.Readiness.Known() && !node.ready
		isExcluded := only != nil && !only(id)
		if metadata.Brokers[id].Fenced || isUnready || isExcluded {
			continue
		}
		byID[id] = &brokerTarget{BrokerProbe: &BrokerProbe{NodeID: id}, broker: metadata.Brokers[id]}
		targets = append(targets, byID[id])
	}

	for topic, partition := range metadata.Topics.All() {
		name := remote.TopicPartition{Topic: topic.Name, Partition: partition.ID}
		if leader := byID[partition.Leader]; leader != nil {
			leader.led = append(leader.led, name)
		}
		if len(partition.Adding) == 0 {
			continue
		}
		for _, id := range partition.Replicas {
			if target := byID[id]; target != nil {
				target.moving = append(target.moving, name)
			}
		}
	}
	return targets
}

// localNode returns the node on this machine that has the given ID, or nil.
func (c *surveyedCluster) localNode(id int32) *surveyedNode {
	for _, node := range c.nodes {
		if node.member.ID == id {
			return node
		}
	}
	return nil
}

// findBrokerAccess chooses the settings for connecting to remote brokers. It prefers those
// with which a broker has answered, and falls back to those with which the active
// controller has answered.
func (s *Survey) findBrokerAccess(c *surveyedCluster, connector Connector) brokerAccess {
	if options, _, found := c.findBroker(connector); found {
		access := brokerAccess{options: options, addresses: map[int32]string{}}
		brokers, _ := listBrokers(connector, options) // the registered listeners are the fallback
		for _, broker := range brokers {
			access.addresses[broker.NodeID] = broker.Address
		}
		access.options.Resolve = nil
		return access
	}

	leader := c.leaderRoute()
	access := brokerAccess{options: leader.options, addresses: s.request.ForwardedBrokers[leader.Address]}
	access.options.Resolve = nil
	access.options.Role = remote.Broker
	return access
}

// connectToBroker sets the connection and the address of a target.
func (c *surveyedCluster) connectToBroker(connector Connector, target *brokerTarget, access func() brokerAccess) error {
	if node := c.localNode(target.NodeID); node != nil && node.isReadyBroker() {
		options := node.listeners[0].Options
		return c.tryServers(connector, target, options, options.Servers[:1])
	}

	options := access().options
	if address := access().addresses[target.NodeID]; address != "" {
		return c.tryServers(connector, target, options, []string{address})
	}

	// A controller's own settings may not fit any listener of the broker, but a listener
	// without security needs none.
	unsecured := remote.Options{Servers: options.Servers, Role: remote.Broker, Dial: options.Dial}
	for _, candidate := range []remote.Options{options, unsecured} {
		conn, err := connector.Connect(candidate)
		if err != nil {
			return err
		}
		var servers []string
		for _, endpoint := range target.broker.Endpoints {
			if endpoint.Protocol == conn.Protocol() {
				servers = append(servers, remote.Server(endpoint.Host, endpoint.Port))
			}
		}
		if len(servers) > 0 {
			return c.tryServers(connector, target, candidate, servers)
		}
	}
	return fmt.Errorf("no listener of broker %d uses the security protocol of the client settings; "+
		"pass a broker's address with --command-config", target.NodeID)
}

// tryServers selects the first of a broker's listeners that answers.
func (c *surveyedCluster) tryServers(
	connector Connector, target *brokerTarget, options remote.Options, servers []string,
) error {
	options.Servers = servers
	conn, err := connector.Connect(options)
	if err != nil {
		return err
	}

	answers := remote.First(context.Background(), servers, func(ctx context.Context, server string) (string, error) {
		return server, c.verifyBroker(ctx, conn, server, target.NodeID)
	})
	if err := answers[0].Err; err != nil {
		_ = conn.Close() // the first error counts
		return err
	}
	target.conn = conn
	target.Address = answers[0].Value
	return nil
}

// verifyBroker returns an error if server may not be the broker with the given ID. An
// address such as localhost:9092 leads to a different broker on each machine.
func (c *surveyedCluster) verifyBroker(ctx context.Context, conn *remote.Cluster, server string, id int32) error {
	described, err := conn.DescribeCluster(ctx, server)
	if err != nil {
		return err
	}
	if own := c.clusterID(); own != "" && described.ClusterID != own {
		return fmt.Errorf("%s belongs to a different cluster", server)
	}
	if node := c.localNode(id); node != nil && node.isReadyBroker() {
		return nil
	}
	for _, other := range described.Brokers {
		if other.NodeID != id && remote.Server(other.Host, other.Port) == server {
			return fmt.Errorf("broker %d also advertises %s", other.NodeID, server)
		}
	}
	return nil
}

// queryLogDirs sets [BrokerProbe.LogDirs].
func (t *brokerTarget) queryLogDirs(metadata *image.Image) {
	slices.SortFunc(t.moving, comparePartitions)
	partitions := t.moving[:min(maxSizedReplicas, len(t.moving))]
	dirs, err := t.conn.LogDirs(context.Background(), t.Address, partitions)
	if err != nil {
		t.LogDirs = NotKnown[[]remote.LogDir](ReasonOf(classifyQueryError(err), err))
		return
	}
	t.LogDirs = Observe(dirs)
	if !slices.ContainsFunc(dirs, IsNearlyFull) {
		return
	}

	// The sizes only improve the advice, so a failure does not matter.
	for topic, partition := range metadata.Topics.All() {
		if len(partition.Adding) == 0 && slices.Contains(partition.Replicas, t.NodeID) {
			partitions = append(partitions, remote.TopicPartition{Topic: topic.Name, Partition: partition.ID})
		}
	}
	partitions = partitions[:min(2*maxSizedReplicas, len(partitions))]
	if dirs, err := t.conn.LogDirs(context.Background(), t.Address, partitions); err == nil {
		t.LogDirs = Observe(dirs)
	}
}

func comparePartitions(a, b remote.TopicPartition) int {
	return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
}

// queryOpenTransactions sets [BrokerProbe.OpenTransactions] for at most limit partitions.
// It first compares offsets, because a partition can have any number of producers, and
// most partitions have no open transaction.
func (t *brokerTarget) queryOpenTransactions(limit int, now time.Time) {
	ctx := context.Background()
	if len(t.led) > limit {
		slices.SortFunc(t.led, comparePartitions)
		t.led = t.led[:limit]
		t.TransactionsFailure = limitReason(limit, "partitions on each broker of this cluster")
	}
	gaps, err := t.conn.UnstableOffsets(ctx, t.Address, t.led)
	if err != nil {
		t.TransactionsFailure = new(ReasonOf(classifyQueryError(err), err))
	}
	if len(gaps) == 0 {
		return
	}

	unstable := slices.SortedFunc(maps.Keys(gaps), func(a, b remote.TopicPartition) int {
		return cmp.Or(cmp.Compare(gaps[b], gaps[a]), comparePartitions(a, b))
	})
	if len(unstable) > maxUnstablePartitions {
		unstable = unstable[:maxUnstablePartitions]
		t.TransactionsFailure = limitReason(maxUnstablePartitions, "partitions with open transactions on each broker")
	}
	open, err := t.conn.OpenTransactions(ctx, t.Address, unstable)
	if err != nil {
		t.TransactionsFailure = new(ReasonOf(classifyQueryError(err), err))
	}

	t.OpenTransactions = slices.DeleteFunc(open, func(transaction remote.OpenTransaction) bool {
		return now.Sub(time.UnixMilli(transaction.LastTimestamp)).Abs() < recentWrite
	})
	slices.SortFunc(t.OpenTransactions, func(a, b remote.OpenTransaction) int {
		byPartition := comparePartitions(a.TopicPartition(), b.TopicPartition())
		return cmp.Or(byPartition, cmp.Compare(a.StartOffset, b.StartOffset))
	})
}

// queryCoordinator sets [BrokerProbe.Coordinated] for the given producers.
func (t *brokerTarget) queryCoordinator(producerIDs []int64) {
	ctx := context.Background()
	transactions, err := t.conn.Transactions(ctx, t.Address, producerIDs)
	if err == nil {
		t.HidesTransactions, err = t.conn.HidesTransactions(ctx, t.Address)
	}
	if err != nil {
		t.Coordinated = NotKnown[[]remote.Transaction](ReasonOf(classifyQueryError(err), err))
		return
	}
	t.Coordinated = Observe(transactions)
}

// probeBrokersAgain returns [SecondLook.Brokers]. It repeats the queries only if the first
// look has found something that may be in progress.
func (s *Survey) probeBrokersAgain(c *surveyedCluster) []*BrokerProbe {
	hasReplicas := func(dir remote.LogDir) bool { return len(dir.Replicas) > 0 }
	isInProgress := false
	answered := map[int32]bool{}
	for _, probe := range c.facts.BrokerProbes {
		answered[probe.NodeID] = probe.Failure == nil
		if len(probe.OpenTransactions) > 0 || slices.ContainsFunc(probe.LogDirs.Value, hasReplicas) {
			isInProgress = true
		}
	}
	if !isInProgress {
		return nil
	}
	return s.probeBrokers(c, s.request.Connector, func(id int32) bool { return answered[id] })
}

func isLoopback(server string) bool {
	host, _, _ := net.SplitHostPort(server) // an invalid address is not a loopback address
	return host == "localhost" || net.ParseIP(host).IsLoopback()
}
