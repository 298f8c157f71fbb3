package online

import (
	"sync"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/access/source"
)

// A Querier asks running nodes and clusters for their state.
type Querier struct {
	Opener    *source.Opener
	Connector Connector // nil if no server may be queried
	Now       func() time.Time

	// IsStateOnly omits the readiness of the nodes, and every detail that only a diagnosis needs.
	IsStateOnly bool
	// BrokerKeys are the settings to request from each broker. NeedsAllConfigs requests all of them.
	BrokerKeys      []string
	NeedsAllConfigs bool
}

// QueryAll queries all servers of a cluster, and adds their answers to cluster.Facts. In the meantime, it
// calls readFiles, which must set cluster.Facts and cluster.Logs.
func (q *Querier) QueryAll(cluster *Cluster, readFiles func()) {
	var (
		advertised      facts.Fact[facts.Advertised]
		advertisedHosts []*facts.AdvertisedHost
		contacts        []*facts.Contact
		brokerProbes    []*facts.BrokerProbe
		tlsListeners    []*facts.TLSListener
	)

	var group sync.WaitGroup
	group.Go(func() {
		ForEachQuery(cluster.Routes, func(r *Route) { r.probe(q.Connector, cluster) })
	})
	group.Go(func() { ForEachQuery(cluster.Nodes, q.addRunningConfig) })
	if cluster.Metadata.Known() {
		group.Go(func() { advertised = cluster.probeAdvertised(q.Connector) })
		group.Go(func() { contacts, advertisedHosts = q.contactNodes(cluster) })
		group.Go(func() { brokerProbes = q.probeBrokers(cluster, allBrokers) })
	}
	group.Go(func() { tlsListeners = cluster.probeCertificates(q.Connector) })

	readFiles()
	cluster.Facts.Recent = q.readRecentChanges(cluster)
	CompareWithLeader(cluster.Facts, q.Connector)
	QueryBrokersOfOnlyController(cluster.Facts, q.Connector)
	if cluster.Metadata.Known() && cluster.View == nil {
		FetchLeaderSnapshot(cluster.Facts, q.Connector, cluster.LeaderRoute().Options)
		QueryElectionFacts(cluster.Facts, q.Connector, cluster.LeaderRoute().Options)
		compareHistories(cluster.Facts, q.Connector, cluster.LeaderRoute().Options, cluster.Logs)
		ReadLaterRecords(cluster.Facts, q.Connector, cluster.LeaderRoute().Options)
		queryEpochEnds(cluster.Facts, q.Connector, cluster.LeaderRoute().Options)
		readKeptTopicConfigs(cluster.Facts, cluster.Logs)
	}
	group.Wait()

	if recent := cluster.Facts.Recent; recent.Known() && len(recent.Value.Abandoned) > 0 && cluster.Metadata.Known() {
		q.markKeptReplicas(cluster, recent.Value.Abandoned)
	}
	cluster.addProgress(q.Connector)
	cluster.Facts.SplitBrain = cluster.compareLeaders(q.Connector)
	cluster.Facts.Advertised = advertised
	cluster.Facts.AdvertisedHosts = advertisedHosts
	cluster.Facts.Contacts = contacts
	cluster.Facts.BrokerProbes = brokerProbes
	cluster.Facts.ReplicaEnds = replicaEndsOf(brokerProbes)
	cluster.Facts.RemoteConfigs = remoteConfigsOf(brokerProbes, contacts)
	cluster.Facts.TLSListeners = tlsListeners
	if cluster.View != nil {
		addDynamicConfigs(cluster.Metadata.Value.Image, cluster.Facts.RemoteConfigs)
	}
	for i, node := range cluster.Nodes {
		cluster.Facts.Nodes[i].NodeRuntime = node.NodeRuntime
	}
	for _, r := range cluster.Routes {
		if r.Status.Known() {
			r.Origin = q.originOf(r.QuorumQuery)
		}
	}
}

// originOf describes the quorum that has answered a query.
func (q *Querier) originOf(query *facts.QuorumQuery) quorum.Origin {
	if query.Address == "" {
		return quorum.Origin{Arguments: []string{"-c", query.ConfigFiles[0]}}
	}
	return q.Opener.OriginOf(query.Address, query.Status.Value)
}
