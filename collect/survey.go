package collect

import (
	"slices"
	"sync"
	"time"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/kraft/remote"
	"github.com/kraftctl/kraftctl/source"
	"github.com/kraftctl/kraftctl/validate"
)

// settlingTime is how long a running node may take to become ready, and how long a
// replica may take to catch up, before that counts as a problem.
const settlingTime = 2 * time.Second

// SurveyRequest describes what a [Survey] examines.
type SurveyRequest struct {
	Kinds   Kinds // the kinds of facts to collect from the files of each node
	Version Fact[release.Release]
	Set     *source.Set

	// Overrides apply to every configuration, after those of its process.
	Overrides    []config.Property
	UsesJAASFile Fact[bool]
	LintSettings *validate.Settings // may be nil

	Now       func() time.Time
	Connector Connector
	// HalfTime returns a connector that uses at most half of the remaining time. A server
	// that hangs then leaves time for the other queries.
	HalfTime func() Connector
	// OriginOf describes the quorum at the address of one of Set.Clusters. It may be nil.
	OriginOf func(address string, status *quorum.Status) quorum.Origin
}

// Survey collects the facts about whatever the user passed to doctor.
type Survey struct {
	// Clusters has an entry for each cluster, and one for the inputs that cannot be
	// attributed to a cluster.
	Clusters []*Cluster

	request SurveyRequest
	nodes   []*surveyedNode    // the nodes on this machine
	live    []*surveyedCluster // the clusters that are queried over the network

	// examineTime is how long the queries took after the cluster metadata was fetched.
	examineTime time.Duration
}

// surveyedCluster holds the means to query a cluster, which are not part of its facts.
type surveyedCluster struct {
	name     string
	nodes    []*surveyedNode // the cluster's nodes on this machine
	routes   []*route        // the ways to reach the controllers
	metadata Fact[*Metadata] // from the active controller; set by Survey.contact
	facts    *Cluster        // the result; set by Survey.examine
}

// surveyedNode holds the means to query a node, and the facts that were collected so far.
type surveyedNode struct {
	NodeSurvey
	config    *Config
	log       *source.ServerLog // nil if the server log was not found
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

// brokerOptions returns the options for connecting to a node for which isReadyBroker is true.
func (n *surveyedNode) brokerOptions() remote.Options {
	return n.listeners[0].Options
}

// NewSurvey reads the files and queries the clusters of a request. Failures are recorded
// as unknown facts.
func NewSurvey(request SurveyRequest) *Survey {
	s := &Survey{request: request}

	// unattributed receives the facts that belong to no particular cluster.
	unattributed := s.newCluster()
	for _, input := range request.Set.Unusable {
		unattributed.addUnusable(input.Name, unusableReason(input))
	}

	logs := s.addNodes()
	lint := s.runLinter(nil)
	s.live = s.groupNodes(lint.Value)
	s.addAddresses()

	// Detached directories are read while the clusters are being queried.
	var group sync.WaitGroup
	var detached []*Cluster
	group.Go(func() { detached = s.readDetached(unattributed) })
	serverLogs := s.queryClusters(logs)
	group.Wait()
	unattributed.ServerLogs = serverLogs

	for _, c := range s.live {
		s.Clusters = append(s.Clusters, c.facts)
	}

	// The linter first ran to group the nodes, before their dynamic configs could be known.
	if dynamic := dynamicOverrides(s.Clusters); len(dynamic) > 0 {
		lint = s.runLinter(dynamic)
	}
	s.Clusters = slices.Concat(s.Clusters, []*Cluster{unattributed}, detached)
	distributeLint(lint, s.Clusters, unattributed)
	return s
}

// unusableReason returns why the facts about an unusable input are unknown.
func unusableReason(input source.Unusable) Reason {
	switch input.Problem {
	case source.Unavailable:
		return ReasonOf(NotAvailable, input.Err)
	case source.CannotConnect:
		return ReasonOf(ClientSettings, input.Err)
	default:
		return fileErrorReason(input.Err)
	}
}

// addAddresses adds a cluster to s.live for each address that the user passed.
func (s *Survey) addAddresses() {
	for _, cluster := range s.request.Set.Clusters {
		query := &QuorumQuery{Address: cluster.Address, IsForwarded: cluster.Options.Dial != nil}
		addressRoute := &route{options: cluster.Options, forwardedBrokers: cluster.Brokers, QuorumQuery: query}
		s.live = append(s.live, &surveyedCluster{routes: []*route{addressRoute}})
	}
}

// queryClusters collects the facts about the clusters in s.live. It assigns logs to their
// nodes, and returns the results for the logs that belong to none.
func (s *Survey) queryClusters(logs []*source.ServerLog) []*ServerLog {
	firstRound := s.request.HalfTime()
	forEachQuery(s.live, func(c *surveyedCluster) { s.contact(c, firstRound) })
	s.live = mergeAddresses(s.live)

	// Logs can be assigned only now that the readiness of the nodes is known.
	remaining := attributeLogs(logs, s.nodes)
	var serverLogs []*ServerLog
	var group sync.WaitGroup
	group.Go(func() {
		for _, log := range remaining {
			serverLogs = append(serverLogs, &ServerLog{Path: log.Path, Errors: s.findErrors(log)})
		}
	})

	start := s.request.Now()
	forEachQuery(s.live, s.examine)
	s.examineTime = s.request.Now().Sub(start)

	group.Wait()
	return serverLogs
}

// newCluster returns a cluster without nodes.
func (s *Survey) newCluster() *Cluster {
	return &Cluster{Time: s.request.Now(), Version: s.request.Version, Partial: true}
}

func (c *Cluster) addUnusable(name string, reason Reason) {
	c.UnusableInputs = append(c.UnusableInputs, UnusableInput{Name: name, Reason: reason})
}

// optionsOf returns the options with which Kafka interprets a configuration file.
func (s *Survey) optionsOf(file *source.ConfigFile) config.Options {
	options := file.Options(s.request.Version.Value, s.request.Overrides...)
	if file.Process != nil {
		options.Overrides = slices.Concat(file.Process.Overrides, s.request.Overrides)
	}
	return options
}

// addNodes sets s.nodes. It returns the server logs that belong to none of the nodes.
func (s *Survey) addNodes() []*source.ServerLog {
	for _, file := range s.request.Set.Configs() {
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
		node.log = findServerLog(file, settings.NodeID)

		// Without a meta.properties, the member is identified by its node ID alone.
		node.member, _ = quorum.MemberOf(settings, "")
		s.nodes = append(s.nodes, node)
	}

	logs := s.request.Set.ServerLogs
	if len(s.nodes) == 1 && len(logs) == 1 {
		// A single log is taken to be that of the single node, whatever ID it contains.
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
		cluster, found := sliceutil.Find(clusters, func(c *surveyedCluster) bool { return c.name == name })
		if !found {
			cluster = &surveyedCluster{name: name}
			clusters = append(clusters, cluster)
		}
		cluster.nodes = append(cluster.nodes, node)
		cluster.addRoute(node.settings())
	}
	return clusters
}

// contact determines which nodes are ready and which controller is the leader, and
// fetches the cluster metadata. firstRound serves all queries but the last, and must leave
// time for it.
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
		// A cluster without local nodes stands for an address.
		id := c.clusterID()
		isIdentifiedAddress := len(c.nodes) == 0 && id != ""
		target, isKnownCluster := sliceutil.Find(merged, func(other *surveyedCluster) bool {
			return other.clusterID() == id
		})
		if !isIdentifiedAddress || !isKnownCluster {
			merged = append(merged, c)
			continue
		}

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

// localNode returns the node on this machine that has the given ID, or nil.
func (c *surveyedCluster) localNode(id int32) *surveyedNode {
	for _, node := range c.nodes {
		if node.member.ID == id {
			return node
		}
	}
	return nil
}
