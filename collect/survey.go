package collect

import (
	"slices"
	"sync"
	"time"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/kraft/remote"
	"github.com/kraftctl/kraftctl/validate"
)

// settlingTime is how long a running node may take to become ready, and how long a
// replica may take to catch up, before that counts as a problem.
const settlingTime = 2 * time.Second

// SurveyRequest describes what a [Survey] examines.
type SurveyRequest struct {
	Kinds   Kinds // the kinds of facts to collect from the files of each node
	Version Fact[release.Release]
	Targets *Targets

	// Configs are the files of Targets.Configs that could be read.
	Configs []ConfigFile
	// Overrides apply to every configuration, after those of its process.
	Overrides    []config.Property
	UsesJAASFile Fact[bool]
	LintSettings *validate.Settings // may be nil

	Now       func() time.Time
	Connector Connector
	// HalfTime returns a connector that uses at most half of the remaining time. A server
	// that hangs then leaves time for the other queries.
	HalfTime func() Connector
	// OptionsOf returns the way to one of Targets.Addresses, and OriginOf describes the
	// quorum there. If they are nil, only kafka:// addresses are supported.
	OptionsOf func(address string) (remote.Options, error)
	OriginOf  func(address string, status *quorum.Status) quorum.Origin
	// ForwardedBrokers has, for each k8s:// address, the listener of each broker to which a
	// port-forward is open.
	ForwardedBrokers map[string]map[int32]string
	// OpenLogs opens the metadata logs in log directories and archives.
	OpenLogs func(paths []string) ([]*metalog.Log, error)
	// ReadClusterLog passes the metadata log of a running cluster to read. It may be nil.
	ReadClusterLog func(controllers remote.Options, read func(*metalog.Log) error) error
}

// ConfigFile is the configuration file of a node on this machine.
type ConfigFile struct {
	Text    []byte
	Options config.Options // its Disk must be set
	Process *Process       // the process that uses the file, or nil
}

// Survey collects the facts about whatever the user passed to doctor.
type Survey struct {
	// Clusters has an entry for each cluster, and one for the inputs that cannot be
	// attributed to a cluster.
	Clusters []*Cluster

	request SurveyRequest
	nodes   []*surveyedNode
	live    []*surveyedCluster

	// examineTime is how long the queries took after the cluster metadata was fetched.
	examineTime time.Duration
}

// surveyedCluster holds the means to query a cluster, which are not part of its facts.
type surveyedCluster struct {
	name     string
	nodes    []*surveyedNode
	routes   []*route
	metadata Fact[*Metadata]
	facts    *Cluster
}

// surveyedNode holds the means to query a node, and the facts that were collected so far.
type surveyedNode struct {
	NodeSurvey
	config    *Config
	log       *logFile // nil if the server log was not found
	member    quorum.Member
	listeners []quorum.Listener
	ready     bool
}

func (n *surveyedNode) settings() *config.Node {
	return n.config.Node
}

func (n *surveyedNode) isReadyBroker() bool {
	return n.ready && n.settings().IsBroker() && len(n.listeners) > 0
}

// NewSurvey reads the files and queries the clusters of a request. Failures are recorded
// as unknown facts.
func NewSurvey(request SurveyRequest) *Survey {
	s := &Survey{request: request}
	rest := s.newCluster()
	rest.UnusableInputs = slices.Clone(request.Targets.Unusable)

	logs := s.addNodes()
	lint := s.runLinter(nil)
	s.live = s.groupNodes(lint.Value)
	for _, address := range request.Targets.Addresses {
		options, err := s.optionsOfAddress(address)
		if err != nil {
			rest.addUnusable(address, ReasonOf(ClientSettings, err))
			continue
		}
		query := &QuorumQuery{Address: address, IsForwarded: options.Dial != nil}
		only := &route{options: options, QuorumQuery: query}
		s.live = append(s.live, &surveyedCluster{routes: []*route{only}})
	}

	var group sync.WaitGroup
	var detached []*Cluster
	group.Go(func() { detached = s.readDetached(rest) })

	firstRound := request.HalfTime()
	forEachQuery(s.live, func(c *surveyedCluster) { s.contact(c, firstRound) })
	s.live = mergeAddresses(s.live)

	logs = attributeLogs(logs, s.nodes)
	group.Go(func() {
		for _, log := range logs {
			rest.ServerLogs = append(rest.ServerLogs, &ServerLog{Path: log.path, Errors: s.findErrors(log)})
		}
	})

	fetched := request.Now()
	forEachQuery(s.live, s.examine)
	s.examineTime = request.Now().Sub(fetched)
	group.Wait()

	for _, c := range s.live {
		s.Clusters = append(s.Clusters, c.facts)
	}

	// The first run had to group the nodes before their dynamic configs could be known.
	if dynamic := dynamicOverrides(s.Clusters); len(dynamic) > 0 {
		lint = s.runLinter(dynamic)
	}
	s.Clusters = slices.Concat(s.Clusters, []*Cluster{rest}, detached)
	distributeLint(lint, s.Clusters, rest)
	return s
}

func (s *Survey) optionsOfAddress(address string) (remote.Options, error) {
	if s.request.OptionsOf != nil {
		return s.request.OptionsOf(address)
	}
	servers, err := remote.ParseAddress(address)
	return remote.Options{Servers: servers}, err
}

// originOf describes the quorum that has answered a query.
func (s *Survey) originOf(query *QuorumQuery) quorum.Origin {
	switch {
	case query.Address == "":
		return quorum.Origin{Arguments: "-c " + text.ShellQuote(query.ConfigFiles[0])}
	case s.request.OriginOf == nil:
		return quorum.Origin{Arguments: text.ShellQuote(query.Address)}
	default:
		return s.request.OriginOf(query.Address, query.Status.Value)
	}
}

// newCluster returns a cluster without nodes.
func (s *Survey) newCluster() *Cluster {
	return &Cluster{Time: s.request.Now(), Version: s.request.Version, Partial: true}
}

func (c *Cluster) addUnusable(name string, reason Reason) {
	c.UnusableInputs = append(c.UnusableInputs, UnusableInput{Name: name, Reason: reason})
}

// optionsOf returns the options with which Kafka interprets a configuration file.
func (s *Survey) optionsOf(file ConfigFile) config.Options {
	options := file.Options
	options.Release = s.request.Version.Value
	options.Overrides = s.request.Overrides
	if file.Process != nil {
		options.Overrides = slices.Concat(file.Process.Overrides, s.request.Overrides)
	}
	return options
}

// addNodes sets s.nodes. It returns the server logs that belong to none of the nodes.
func (s *Survey) addNodes() []*logFile {
	for _, file := range s.request.Configs {
		options := s.optionsOf(file)
		options.Disk = newMetaCache(options.Disk)
		parsed := ParseConfig(file.Text, options)

		// A file that Kafka rejects is still useful if it says where the directories are.
		settings := parsed.Node
		namesDirectories := settings.IsSet("log.dirs") || settings.IsSet("log.dir")
		if parsed.Refusal != nil && !namesDirectories {
			continue
		}
		node := &surveyedNode{config: parsed}
		node.HasProcess = file.Process != nil
		node.log = findServerLog(settings, file.Process)

		// Without a meta.properties, the member is identified by its node ID alone.
		node.member, _ = quorum.MemberOf(settings, "")
		s.nodes = append(s.nodes, node)
	}

	logs := s.request.Targets.logs
	if len(s.nodes) == 1 && len(logs) == 1 {
		s.nodes[0].log = logs[0]
		return nil
	}
	return logs
}

// groupNodes returns the clusters that the linter has recognized among the nodes.
func (s *Survey) groupNodes(lint *validate.Report) []*surveyedCluster {
	clusterOfFile := map[string]string{}
	if lint != nil {
		for _, file := range lint.Files {
			clusterOfFile[file.Path] = file.Cluster
		}
	}

	var clusters []*surveyedCluster
	for _, node := range s.nodes {
		name := clusterOfFile[node.settings().File]
		index := slices.IndexFunc(clusters, func(c *surveyedCluster) bool { return c.name == name })
		if index < 0 {
			index = len(clusters)
			clusters = append(clusters, &surveyedCluster{name: name})
		}
		clusters[index].nodes = append(clusters[index].nodes, node)
		clusters[index].addRoute(node.settings())
	}
	return clusters
}

// contact determines which nodes are ready and which controller is the leader, and
// fetches the cluster metadata.
func (s *Survey) contact(c *surveyedCluster, firstRound Connector) {
	var group sync.WaitGroup
	group.Go(func() { forEachQuery(c.routes, func(r *route) { r.queryStatus(firstRound, s.request.Now) }) })
	forEachQuery(c.nodes, func(node *surveyedNode) { node.queryReadiness(firstRound, s.request.Now) })
	group.Wait()

	leader := c.leaderRoute()
	if leader == nil {
		return
	}
	for _, node := range c.nodes {
		node.noteObserver(leader.Status.Value)
	}
	if metadata := fetchMetadata(s.request.Connector, leader.options); metadata.Known() {
		c.metadata = metadata
	} else {
		leader.MetadataFailure = &metadata.Reason
	}
}

// mergeAddresses attaches each address that the user passed to the cluster that answers there.
func mergeAddresses(clusters []*surveyedCluster) []*surveyedCluster {
	var merged []*surveyedCluster
	for _, c := range clusters {
		id := c.clusterID()
		index := slices.IndexFunc(merged, func(other *surveyedCluster) bool { return other.clusterID() == id })
		if len(c.nodes) > 0 || id == "" || index < 0 {
			merged = append(merged, c)
			continue
		}

		target := merged[index]
		target.routes = append(target.routes, c.routes...)
		if !target.metadata.Known() {
			target.metadata = c.metadata
		}
	}
	return merged
}

// clusterID returns the ID that the leader reports, or else the ID that most nodes are
// formatted with. It returns "" if there is neither.
func (c *surveyedCluster) clusterID() string {
	if leader := c.leaderRoute(); leader != nil && leader.Status.Value.ClusterID != "" {
		return leader.Status.Value.ClusterID
	}

	counts := map[string]int{}
	mostCommon := ""
	for _, node := range c.nodes {
		if id := node.member.ClusterID; id != "" {
			counts[id]++
			if counts[id] > counts[mostCommon] {
				mostCommon = id
			}
		}
	}
	return mostCommon
}

// examine collects the remaining facts about a cluster, and sets c.facts.
func (s *Survey) examine(c *surveyedCluster) {
	connector := s.request.Connector
	var advertised Fact[Advertised]
	var advertisedHosts []*AdvertisedHost
	var brokerProbes []*BrokerProbe
	var tlsListeners []*TLSListener

	var group sync.WaitGroup
	group.Go(func() { forEachQuery(c.routes, func(r *route) { r.probe(connector, r == c.leaderRoute()) }) })
	group.Go(func() { forEachQuery(c.nodes, s.examineNode) })
	if c.metadata.Known() {
		group.Go(func() { advertised = c.probeAdvertised(connector) })
		group.Go(func() { advertisedHosts = c.lookUpAdvertisedHosts(connector) })
		group.Go(func() { brokerProbes = s.probeBrokers(c, s.request.HalfTime(), nil) })
	}
	group.Go(func() { tlsListeners = c.probeCertificates(s.request.HalfTime()) })

	request := Request{Kinds: s.request.Kinds, Time: s.request.Now(), Version: s.request.Version}
	for _, node := range c.nodes {
		request.Nodes = append(request.Nodes, NodeRequest{
			Config:       Observe(node.config),
			UsesJAASFile: s.request.UsesJAASFile,
			Ready:        node.ready,
		})
	}
	request.LiveMetadata = c.metadata
	c.facts = Collect(request)
	for _, r := range c.routes {
		c.facts.Quorums = append(c.facts.Quorums, r.QuorumQuery)
	}

	// The probes may wait for a silent server until the timeout expires.
	c.facts.Recent = s.readRecentChanges(c)
	group.Wait()
	c.facts.RemoteConfigs = remoteConfigsOf(brokerProbes)

	c.facts.Name = c.name
	c.facts.Partial = !c.metadata.Known() && !c.facts.HasAllControllers()
	c.facts.Advertised = advertised
	c.facts.AdvertisedHosts = advertisedHosts
	c.facts.BrokerProbes = brokerProbes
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

// examineNode collects a node's running configuration and the errors in its server log.
func (s *Survey) examineNode(node *surveyedNode) {
	if node.isReadyBroker() {
		node.RunningConfig = node.queryRunningConfig(s.request.Connector)
	}
	if node.log == nil {
		return
	}

	// Searching a log is expensive, and the errors of a ready node matter only if the
	// second look confirms a problem.
	node.ServerLog = &ServerLog{Path: node.log.path}
	if !node.ready {
		node.ServerLog.Errors = s.findErrors(node.log)
	}
}

// LookAgain pauses, and then sets [ClusterSurvey.SecondLook] for each running cluster. It
// also searches the server logs of the ready brokers.
func (s *Survey) LookAgain() {
	// A long wait for an unreachable server has already served as a pause, and has used up
	// much of the timeout.
	if s.examineTime > settlingTime {
		time.Sleep(settlingTime / 4)
	} else {
		time.Sleep(settlingTime)
	}

	forEachQuery(s.live, func(c *surveyedCluster) {
		leader := c.leaderRoute()
		if leader == nil {
			return
		}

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
				look.Directories = append(look.Directories, ReadDirectory(node.settings().Disk, path, true))
			}
			if node.log != nil {
				node.ServerLog.Errors = s.findErrors(node.log)
			}
		}
		look.Brokers = s.probeBrokersAgain(c)
		look.BrokerConfigs = s.queryAllConfigs(c)
		c.facts.SecondLook = look
	})
}
