package collect

import (
	"sync"
	"time"

	"github.com/kraftctl/kraftctl/kraft/quorum"
)

// examine collects the facts about a cluster that [Survey.contact] has not, and sets c.facts.
func (s *Survey) examine(c *surveyedCluster) {
	connector := s.request.Connector
	var (
		advertised      Fact[Advertised]
		advertisedHosts []*AdvertisedHost
		brokerProbes    []*BrokerProbe
		tlsListeners    []*TLSListener
	)

	var group sync.WaitGroup
	group.Go(func() {
		forEachQuery(c.routes, func(r *route) { r.probe(connector, c) })
	})
	group.Go(func() { forEachQuery(c.nodes, s.examineNode) })
	if c.metadata.Known() {
		group.Go(func() { advertised = c.probeAdvertised(connector) })
		group.Go(func() { advertisedHosts = c.lookUpAdvertisedHosts(connector) })
		group.Go(func() { brokerProbes = s.probeBrokers(c, s.request.HalfTime(), allBrokers) })
	}
	group.Go(func() { tlsListeners = c.probeCertificates(s.request.HalfTime()) })

	// The queries above may wait for a silent server until the timeout expires, so the
	// files and the recent changes are read without waiting for them.
	c.facts = s.collectFiles(c)
	c.facts.Recent = s.readRecentChanges(c)
	c.facts.CompareWithLeader(connector)
	group.Wait()

	c.facts.SplitBrain = c.compareLeaders(connector)
	c.facts.Advertised = advertised
	c.facts.AdvertisedHosts = advertisedHosts
	c.facts.BrokerProbes = brokerProbes
	c.facts.RemoteConfigs = remoteConfigsOf(brokerProbes)
	c.facts.TLSListeners = tlsListeners
	for i, node := range c.nodes {
		c.facts.Nodes[i].NodeSurvey = node.NodeSurvey
	}
	for _, r := range c.routes {
		if r.Status.Known() {
			r.Origin = s.originOf(r.QuorumQuery)
		}
	}
}

// collectFiles returns the facts from the files of a cluster's local nodes, together with
// the results of [Survey.contact]. The nodes are in the order of c.nodes.
func (s *Survey) collectFiles(c *surveyedCluster) *Cluster {
	request := Request{
		Kinds:        s.request.Kinds,
		Time:         s.request.Now(),
		Version:      s.request.Version,
		LiveMetadata: c.metadata,
	}
	for _, node := range c.nodes {
		request.Nodes = append(request.Nodes, NodeRequest{
			Config:       Observe(node.config),
			UsesJAASFile: s.request.UsesJAASFile,
			Ready:        node.ready,
		})
	}

	facts := Collect(request)
	facts.Name = c.name
	facts.Partial = !c.metadata.Known() && !facts.HasAllControllers()
	for _, r := range c.routes {
		facts.Quorums = append(facts.Quorums, r.QuorumQuery)
	}
	return facts
}

// examineNode collects a node's running configuration and the errors in its server log.
func (s *Survey) examineNode(node *surveyedNode) {
	if node.isReadyBroker() {
		node.RunningConfig = node.queryRunningConfig(s.request.Connector)
	}
	if node.log == nil {
		return
	}

	// Searching a log is expensive, and the errors of a ready node matter only if
	// [Survey.LookAgain] confirms a problem.
	node.ServerLog = &ServerLog{Path: node.log.Path}
	if !node.ready {
		node.ServerLog.Errors = s.findErrors(node.log)
	}
}

// originOf describes the quorum that has answered a query.
func (s *Survey) originOf(query *QuorumQuery) quorum.Origin {
	switch {
	case query.Address == "":
		return quorum.Origin{Arguments: []string{"-c", query.ConfigFiles[0]}}
	case s.request.OriginOf == nil:
		return quorum.Origin{Arguments: []string{query.Address}}
	default:
		return s.request.OriginOf(query.Address, query.Status.Value)
	}
}

// LookAgain pauses, and then sets [ClusterSurvey.SecondLook] for each running cluster. It
// also searches the server logs of the ready brokers.
func (s *Survey) LookAgain() {
	// A long wait for an unreachable server has already served as a pause, and has used up
	// much of the timeout.
	const shortPause = settlingTime / 4
	pause := settlingTime
	if s.examineTime > settlingTime {
		pause = shortPause
	}
	time.Sleep(pause)

	forEachQuery(s.live, func(c *surveyedCluster) {
		if leader := c.leaderRoute(); leader != nil {
			c.facts.SecondLook = s.takeSecondLook(c, leader)
		}
	})
}

// takeSecondLook repeats the queries whose results may have changed during the pause.
func (s *Survey) takeSecondLook(c *surveyedCluster, leader *route) *SecondLook {
	look := &SecondLook{Metadata: fetchMetadata(s.request.Connector, leader.options)}
	if status := describeQuorum(s.request.Connector, leader.options); status.Known() {
		for _, broker := range c.facts.Advertised.Value.Brokers {
			if !status.Value.IsSilent(broker.NodeID) {
				look.ActiveBrokers = append(look.ActiveBrokers, broker.NodeID)
			}
		}
	}

	for _, node := range c.nodes {
		if !node.isReadyBroker() {
			continue
		}
		for _, path := range node.settings().LogDirs {
			look.Directories = append(look.Directories, ReadDirectory(node.settings().Disk, path, withReplicas))
		}
		if node.log != nil {
			node.ServerLog.Errors = s.findErrors(node.log)
		}
	}

	look.Brokers = s.probeBrokersAgain(c)
	look.BrokerConfigs = s.queryAllConfigs(c)
	return look
}
