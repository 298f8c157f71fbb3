// This file queries the running nodes and clusters, if [RunningKinds] are needed.

package collect

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// SettlingTime is how long a running node may take to become ready, and how long a
// replica may take to catch up, before that counts as a problem.
const SettlingTime = 2 * time.Second

// contactClusters adds the addresses that the user passed to c.clusters, and contacts each cluster.
func (c *collector) contactClusters(ctx context.Context) {
	c.addAddresses()
	forEachQuery(c.clusters, func(cluster *clusterInputs) { c.contact(ctx, cluster) })
	c.clusters = mergeAddresses(c.clusters)
	forEachQuery(c.clusters, c.addLocalBrokerRoute)
}

// addAddresses adds a cluster to c.clusters for each address that the user passed.
func (c *collector) addAddresses() {
	for _, cluster := range c.set.Clusters {
		query := &QuorumQuery{Address: cluster.Address, IsForwarded: cluster.Options.Dial != nil}
		addressRoute := &route{options: cluster.Options, forwardedBrokers: cluster.Brokers, QuorumQuery: query}
		c.clusters = append(c.clusters, &clusterInputs{routes: []*route{addressRoute}})
	}
}

// contact determines which nodes are ready and which controller is the leader, and
// fetches the cluster metadata.
func (c *collector) contact(ctx context.Context, cluster *clusterInputs) {
	var group sync.WaitGroup
	group.Go(func() {
		forEachQuery(cluster.routes, func(r *route) {
			r.queryStatus(c.connector, c.needs.now)
			r.watchProgress(c.connector)
		})
	})
	if c.queriesNodes() {
		forEachQuery(cluster.nodes, func(node *configuredNode) { node.queryReadiness(ctx, c.connector, c.needs.now) })
	}
	group.Wait()
	cluster.discountSlowLeader()

	leader := cluster.leaderRoute()
	if leader == nil {
		forEachQuery(cluster.routes, func(r *route) { r.nameSilentControllers(c.connector) })
		return
	}
	for _, node := range cluster.nodes {
		node.noteObserver(leader.Status.Value)
	}
	c.greetBrokers(cluster, leader)
	cluster.fetchMetadataVia(c.connector, leader)
}

func (n *configuredNode) isReadyBroker() bool {
	return n.ready && n.settings().IsBroker() && len(n.listeners) > 0
}

// brokerOptions returns the options for connecting to a node for which isRespondingBroker is true.
func (n *configuredNode) brokerOptions() remote.Options {
	return n.listeners[0].Options
}

// examine collects the facts about a cluster that [collector.contact] has not, and sets cluster.facts.
func (c *collector) examine(cluster *clusterInputs) {
	connector := c.connector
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
	group.Go(func() { forEachQuery(cluster.nodes, c.examineNode) })
	if cluster.metadata.Known() {
		group.Go(func() { advertised = cluster.probeAdvertised(connector) })
		group.Go(func() { contacts, advertisedHosts = c.contactNodes(cluster) })
		group.Go(func() { brokerProbes = c.probeBrokers(cluster, c.connector, allBrokers) })
	}
	group.Go(func() { tlsListeners = cluster.probeCertificates(c.connector) })

	// The queries above may wait for a silent server until the timeout expires, so the
	// files and the recent changes are read without waiting for them.
	c.readFiles(cluster)
	cluster.completeFromFiles()
	cluster.facts.Recent = c.readRecentChanges(cluster)
	cluster.facts.CompareWithLeader(connector)
	if cluster.metadata.Known() && cluster.view == nil {
		cluster.facts.FetchLeaderSnapshot(connector, cluster.leaderRoute().options)
		cluster.facts.compareOtherLogsWithLeader(connector, cluster.leaderRoute().options, cluster.logs)
	}
	group.Wait()

	cluster.addProgress(c.connector)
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
			r.Origin = c.originOf(r.QuorumQuery)
		}
	}
}

// completeFromFiles sets the facts that follow from the files and from [collector.contact].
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

// examineNode collects a node's running configuration and the errors in its server log.
func (c *collector) examineNode(node *configuredNode) {
	if node.isRespondingBroker() {
		node.RunningConfig = node.queryRunningConfig(c.connector)
	}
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
func (c *collector) originOf(query *QuorumQuery) quorum.Origin {
	if query.Address == "" {
		return quorum.Origin{Arguments: []string{"-c", query.ConfigFiles[0]}}
	}
	return c.needs.Opener.OriginOf(query.Address, query.Status.Value)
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

	c.needs.Opener.RefreshSession()
	forEachQuery(c.clusters, func(cluster *clusterInputs) {
		if leader := cluster.metadataRoute(); leader != nil {
			cluster.facts.SecondLook = c.takeSecondLook(cluster, leader)
		}
	})
	c.addNodePods()
}

// takeSecondLook repeats the queries whose results may have changed during the pause.
func (c *collector) takeSecondLook(cluster *clusterInputs, leader *route) *SecondLook {
	look := &SecondLook{}
	if leader.Status.Known() { // otherwise, the query could wait for another timeout
		look.Quorum = describeQuorum(c.connector, leader.options)
	}
	switch {
	case c.needs.OnlyState:
		return look
	case cluster.view != nil:
		look.Metadata = c.readViewAgain(cluster)
	case cluster.metadata.Known():
		look.Metadata = fetchMetadata(c.connector, leader.options)
	}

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

	look.Brokers = c.probeBrokersAgain(cluster)
	look.BrokerConfigs = c.queryAllConfigs(cluster)
	return look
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
