// This file queries the running nodes and clusters, if [RunningKinds] are needed.

package collect

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/remote"
	"github.com/kraftctl/kraftctl/source"
)

// SettlingTime is how long a running node may take to become ready, and how long a
// replica may take to catch up, before that counts as a problem.
const SettlingTime = 2 * time.Second

// A querier asks running nodes and clusters for their state.
type querier struct {
	opener    *source.Opener
	connector Connector // nil if no server may be queried
	now       func() time.Time

	// isStateOnly omits the readiness of the nodes, and every detail that only a diagnosis needs.
	isStateOnly bool
	// brokerKeys are the settings to request from each broker. needsAllConfigs requests all of them.
	brokerKeys      []string
	needsAllConfigs bool
}

// contactClusters contacts each cluster, and each address that the user passed. The result has
// another cluster for each address that leads to none of clusters.
func (q *querier) contactClusters(
	ctx context.Context, clusters []*clusterInputs, addresses []*source.Cluster,
) []*clusterInputs {
	for _, address := range addresses {
		query := &QuorumQuery{Address: address.Address, IsForwarded: address.Options.Dial != nil}
		addressRoute := &route{options: address.Options, forwardedBrokers: address.Brokers, QuorumQuery: query}
		clusters = append(clusters, &clusterInputs{routes: []*route{addressRoute}})
	}

	forEachQuery(clusters, func(cluster *clusterInputs) { q.contact(ctx, cluster) })
	clusters = mergeAddresses(clusters)
	forEachQuery(clusters, q.addLocalBrokerRoute)
	return clusters
}

// contact determines which nodes are ready and which controller is the leader, and
// fetches the cluster metadata.
func (q *querier) contact(ctx context.Context, cluster *clusterInputs) {
	var group sync.WaitGroup
	group.Go(func() {
		forEachQuery(cluster.routes, func(r *route) {
			r.queryStatus(q.connector, q.now)
			r.watchProgress(q.connector)
		})
	})
	if !q.isStateOnly {
		forEachQuery(cluster.nodes, func(node *configuredNode) { node.queryReadiness(ctx, q.connector, q.now) })
	}
	group.Wait()
	cluster.discountSlowLeader()

	leader := cluster.leaderRoute()
	if leader == nil {
		forEachQuery(cluster.routes, func(r *route) { r.nameSilentControllers(q.connector) })
		return
	}
	for _, node := range cluster.nodes {
		node.noteObserver(leader.Status.Value)
	}
	q.greetBrokers(cluster, leader)
	cluster.fetchMetadataVia(q.connector, leader)
}

func (n *configuredNode) isReadyBroker() bool {
	return n.ready && n.settings().IsBroker() && len(n.listeners) > 0
}

// brokerOptions returns the options for connecting to a node for which isRespondingBroker is true.
func (n *configuredNode) brokerOptions() remote.Options {
	return n.listeners[0].Options
}

// examine collects the facts about a cluster that [querier.contact] has not, and sets cluster.facts.
func (c *collector) examine(cluster *clusterInputs) {
	// The queries may wait for a silent server until the timeout expires, so the files are read
	// without waiting for them.
	c.survey(cluster, func() {
		var group sync.WaitGroup
		group.Go(func() { forEachQuery(cluster.nodes, c.readServerLog) })
		defer group.Wait()

		c.readFiles(cluster)
		cluster.completeFromFiles()
	})
}

// survey queries all servers of a cluster, and adds their answers to cluster.facts. In the meantime, it
// calls readFiles, which must set cluster.facts and cluster.logs.
func (q *querier) survey(cluster *clusterInputs, readFiles func()) {
	connector := q.connector
	var (
		advertised      Fact[Advertised]
		advertisedHosts []*AdvertisedHost
		contacts        []*Contact
		brokerProbes    []*BrokerProbe
		tlsListeners    []*TLSListener
	)

	var group sync.WaitGroup
	group.Go(func() {
		forEachQuery(cluster.routes, func(r *route) { r.probe(connector, cluster) })
	})
	group.Go(func() { forEachQuery(cluster.nodes, q.addRunningConfig) })
	if cluster.metadata.Known() {
		group.Go(func() { advertised = cluster.probeAdvertised(connector) })
		group.Go(func() { contacts, advertisedHosts = q.contactNodes(cluster) })
		group.Go(func() { brokerProbes = q.probeBrokers(cluster, q.connector, allBrokers) })
	}
	group.Go(func() { tlsListeners = cluster.probeCertificates(q.connector) })

	readFiles()
	cluster.facts.Recent = q.readRecentChanges(cluster)
	cluster.facts.CompareWithLeader(connector)
	if cluster.metadata.Known() && cluster.view == nil {
		cluster.facts.FetchLeaderSnapshot(connector, cluster.leaderRoute().options)
		cluster.facts.compareOtherLogsWithLeader(connector, cluster.leaderRoute().options, cluster.logs)
	}
	group.Wait()

	cluster.addProgress(q.connector)
	cluster.facts.SplitBrain = cluster.compareLeaders(connector)
	cluster.facts.Advertised = advertised
	cluster.facts.AdvertisedHosts = advertisedHosts
	cluster.facts.Contacts = contacts
	cluster.facts.BrokerProbes = brokerProbes
	cluster.facts.ReplicaEnds = replicaEndsOf(brokerProbes)
	cluster.facts.RemoteConfigs = remoteConfigsOf(brokerProbes, contacts)
	cluster.facts.TLSListeners = tlsListeners
	if cluster.view != nil {
		addDynamicConfigs(cluster.metadata.Value.Image, cluster.facts.RemoteConfigs)
	}
	for i, node := range cluster.nodes {
		cluster.facts.Nodes[i].NodeSurvey = node.NodeSurvey
	}
	for _, r := range cluster.routes {
		if r.Status.Known() {
			r.Origin = q.originOf(r.QuorumQuery)
		}
	}
}

// completeFromFiles sets the facts that follow from the files and from [querier.contact].
func (c *clusterInputs) completeFromFiles() {
	facts := c.facts
	facts.Partial = !c.metadata.Known() && !facts.HasAllControllers()
	for _, r := range c.routes {
		facts.Quorums = append(facts.Quorums, r.QuorumQuery)
	}

	// A log on disk may be stale, so it stands in for the running cluster only if the user has
	// asked about that disk. It would merely repeat or contradict the live metadata.
	isPassedAsDirectory := func(node *configuredNode) bool { return node.isPassedAsDirectory }
	hasPassedDisks := len(c.disks) > 0 || slices.ContainsFunc(c.nodes, isPassedAsDirectory)
	if hasPassedDisks && !c.metadata.Known() {
		facts.StoredMetadata = facts.storedMetadata()
	}
}

func (q *querier) addRunningConfig(node *configuredNode) {
	if node.isRespondingBroker() {
		node.RunningConfig = node.queryRunningConfig(q.connector)
	}
}

// readServerLog collects the errors in a node's server log.
func (c *collector) readServerLog(node *configuredNode) {
	if node.log == nil {
		return
	}

	// A node that has recovered may log nothing afterwards, so only the age of the file shows
	// that a message has stopped.
	node.ServerLog = c.newServerLog(node.log, node.log.IdleTime(c.needs.now()))
	node.ServerLog.PredatesConfig = node.wasEditedAfterLog(c.needs.now())
	for _, log := range node.log.Companions() {
		companion := &ServerLog{Path: log.Path, Recurring: c.findRecurring(log, log.IdleTime(c.needs.now()))}
		node.ServerLog.Companions = append(node.ServerLog.Companions, companion)
	}

	// Searching a log is expensive, and the errors of a ready node matter only if
	// [Result.LookAgain] confirms a problem.
	if !node.ready {
		node.ServerLog.Errors = c.findErrors(node.log)
	}
}

// wasEditedAfterLog reports whether the node's configuration file is newer than its server log. It is
// false if either time is unknown.
func (n *configuredNode) wasEditedAfterLog(now time.Time) bool {
	// Files that were copied or unpacked together differ by a moment.
	const margin = time.Second

	info, err := n.settings().Disk.Stat(n.settings().File)
	idle := n.log.IdleTime(now)
	return err == nil && idle > 0 && now.Sub(info.ModTime())+margin < idle
}

// originOf describes the quorum that has answered a query.
func (q *querier) originOf(query *QuorumQuery) quorum.Origin {
	if query.Address == "" {
		return quorum.Origin{Arguments: []string{"-c", query.ConfigFiles[0]}}
	}
	return q.opener.OriginOf(query.Address, query.Status.Value)
}

// LookAgain pauses, and then sets [ClusterSurvey.SecondLook] for each running cluster. It
// also searches the server logs of the ready brokers.
func (r *Result) LookAgain(ctx context.Context) {
	c := r.collector

	// A long wait for an unreachable server has already served as a pause.
	const shortPause = SettlingTime / 4
	pause := SettlingTime
	if c.examineTime > SettlingTime {
		pause = shortPause
	}
	if !c.queriesQuorum() || !sleep(ctx, pause) {
		return
	}

	c.opener.RefreshSession()
	forEachQuery(c.clusters, func(cluster *clusterInputs) {
		c.takeSecondLook(cluster, func(look *SecondLook) { c.readReadyBrokers(cluster, look) })
	})
	c.addNodePods()
}

// takeSecondLook repeats the queries whose results may have changed during the pause. Unless only the
// state is needed, it calls readFiles once it has the metadata.
func (q *querier) takeSecondLook(cluster *clusterInputs, readFiles func(*SecondLook)) {
	leader := cluster.metadataRoute()
	if leader == nil {
		return
	}

	look := &SecondLook{}
	cluster.facts.SecondLook = look
	if leader.Status.Known() { // otherwise, the query could wait for another timeout
		look.Quorum = describeQuorum(q.connector, leader.options)
	}
	switch {
	case q.isStateOnly:
		return
	case cluster.view != nil:
		look.Metadata = q.readViewAgain(cluster)
	case cluster.metadata.Known():
		look.Metadata = fetchMetadata(q.connector, leader.options)
	}

	readFiles(look)
	look.Brokers = q.probeBrokersAgain(cluster)
	look.BrokerConfigs = q.queryAllConfigs(cluster)
}

// readReadyBrokers adds the log directories of the ready brokers to look, and searches their server logs.
func (c *collector) readReadyBrokers(cluster *clusterInputs, look *SecondLook) {
	for _, node := range cluster.nodes {
		if !node.isReadyBroker() {
			continue
		}
		for _, path := range node.settings().LogDirs {
			look.Directories = append(look.Directories, ReadDirectory(node.settings().Disk, path, withReplicas))
		}
		if node.log != nil {
			node.ServerLog.Errors = c.findErrors(node.log)
		}
	}
}

// sleep waits until the duration has elapsed. It returns false if ctx ends first.
func sleep(ctx context.Context, duration time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(duration):
		return true
	}
}
