package collect

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/kraftctl/kraftctl/inspect/load/survey"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/source"
	"github.com/kraftctl/kraftctl/validate"
)

// Needs describes which facts to collect, and what the caller knows about the nodes.
type Needs struct {
	Kinds   Kinds
	Version Fact[release.Release]
	// IsVersionTarget is true if the nodes will run exactly Version, even if their registrations
	// show that they have run a version that is newer than kraftctl.
	IsVersionTarget bool
	Now             func() time.Time // if it is nil, [Cluster.Time] is zero

	// Opener reaches running clusters. If it is nil, no server is queried. With [RunningKinds],
	// every node and address is queried, in one session. Otherwise, only the controllers that
	// are not among the nodes are.
	Opener *source.Opener

	// Overrides apply to every configuration, after those of its process.
	Overrides []config.Property
	// ConfigAssumption makes [Node.Config] an assumed fact, unless it is empty.
	ConfigAssumption string
	UsesJAASFile     Fact[bool]
	// ClassPaths lists the entries of Kafka's class path in Java's notation, by the name of the
	// configuration file.
	ClassPaths   map[string]Fact[[]string]
	LintSettings *validate.Settings // may be nil

	// LiveMetadata is copied to [Cluster.LiveMetadata], if the caller has already fetched it.
	LiveMetadata Fact[*Metadata]

	// VerifyAllSegments decodes every file of each metadata log. Otherwise, only what Kafka
	// checks or loads at startup is read, unless that turns out to be corrupt.
	VerifyAllSegments bool

	// ConfigOfCopies describes the logs that were passed without their nodes' configuration. It
	// may be nil.
	ConfigOfCopies *source.ConfigFile

	// LeaderLogs are the logs of running clusters to survey; see [Result.LeaderLogs].
	LeaderLogs []*metalog.Log

	// KeepRunningReplicas keeps [Directory.Contents] for a running node without a configuration
	// file, although the replicas were changing while they were read.
	KeepRunningReplicas bool

	// SkipUnchangedReplicas avoids reading the replicas of a stopped broker that have not
	// changed since a clean shutdown, and that other brokers can replace. Such a [Replica] has
	// only the topic ID and the end offset that the broker recorded, and can be compared only
	// with the broker's own metadata; see [Node.ReadSkippedReplicas].
	SkipUnchangedReplicas bool
}

func (n *Needs) now() time.Time {
	if n.Now == nil {
		return time.Time{}
	}
	return n.Now()
}

// Result holds the facts about a [source.Set].
type Result struct {
	// Clusters has an entry for each cluster. The first one has the first configured node. The
	// last one has no nodes, and holds the facts that belong to no particular cluster.
	Clusters []*Cluster

	// LeaderLogs describes how [Needs.Version] would load each of [Needs.LeaderLogs].
	LeaderLogs []Fact[*survey.Result]

	collector *collector
}

// Collect gathers the facts about everything in set. It does not fail: whatever cannot be
// determined is an unknown fact. If ctx ends, Collect stops waiting for nodes that
// are not ready yet.
//
// Every node yields the same facts about its disks, whether it was passed as a configuration
// file, as log directories, in an archive, or on another machine. Only [Node.Config], and the
// facts that are found through it, depend on the form.
func Collect(ctx context.Context, set *source.Set, needs Needs) *Result {
	c := newCollector(set, needs)
	if needs.Kinds.Has(RunningKinds) {
		c.startSession()
	}

	logs := c.addConfiguredNodes()
	lint := c.runLinter(nil)
	disks := c.findClusters(ctx, lint.Value)
	c.examineClusters(logs)
	result := c.finish(ctx, disks)

	// The linter first ran to group the nodes, before their dynamic configs could be known.
	if lint.Known() {
		if dynamic := dynamicOverrides(result.Clusters); len(dynamic) > 0 {
			lint = c.runLinter(dynamic)
		}
	}
	distributeLint(lint, result.Clusters, c.unattributed)
	return result
}

// State is like [Collect], but gathers only the state of the quorum, the metadata, and the answer of each
// node. needs.Kinds must be empty. The clusters have no nodes, and at most one metadata log of each is replayed.
//
// brokerKeys adds these settings of each broker, and the topic configs, certificates and log directories
// that decide the verdict. All settings would take about 30 kB for each broker.
func State(ctx context.Context, set *source.Set, needs Needs, brokerKeys ...string) *Result {
	c := newCollector(set, needs)
	c.isStateOnly = true
	c.brokerKeys = brokerKeys
	c.startSession()

	c.addConfiguredNodes()
	disks := c.findClusters(ctx, nil)

	start := needs.now()
	for _, cluster := range c.clusters {
		cluster.facts = c.queryState(cluster)
		cluster.facts.Version = needs.Version
	}
	c.examineTime = needs.now().Sub(start)
	return c.finish(ctx, disks)
}

// findClusters divides the nodes and addresses into c.clusters, and fetches the metadata of those that are
// running. It returns the nodes that have no configuration file. lint may be nil.
func (c *collector) findClusters(ctx context.Context, lint *validate.Report) []*nodeDisks {
	c.clusters = c.groupNodes(lint)
	if c.queriesQuorum() {
		c.clusters = c.contactClusters(ctx, c.clusters, c.set.Clusters)
	}

	// The disks are grouped only now, because a running cluster has to report its ID first.
	disks := c.findDisks()
	c.unattributed.DiskOwners = diskOwners(disks)
	c.clusters = addDisks(c.clusters, sliceutil.Reject(disks, (*nodeDisks).isEmptyVolume))
	if c.queriesQuorum() {
		c.contactHosts(ctx)
	}
	c.clusters = c.addBrokerViews(c.clusters)
	discountSilentAddresses(c.clusters, len(c.set.Nodes) > 0)
	return disks
}

// finish adds the facts that involve several clusters, and returns the result.
func (c *collector) finish(ctx context.Context, disks []*nodeDisks) *Result {
	c.compareAddresses(ctx, c.clusters)
	c.addPods(disks)
	c.addNodePods()

	result := &Result{LeaderLogs: surveyLeaderLogs(&c.needs), collector: c}
	for _, cluster := range c.clusters {
		result.Clusters = append(result.Clusters, cluster.facts)
	}
	result.Clusters = append(result.Clusters, c.unattributed)
	return result
}

// collector holds the state of one call to [Collect] or [State].
type collector struct {
	querier

	set    *source.Set
	needs  Needs
	access Access

	nodes        []*configuredNode
	clusters     []*clusterInputs
	unattributed *Cluster // receives the facts that belong to no particular cluster

	// examineTime is how long the queries took after the cluster metadata was fetched.
	examineTime time.Duration
}

func newCollector(set *source.Set, needs Needs) *collector {
	c := &collector{
		set:          set,
		needs:        needs,
		access:       accessOf(set, needs.Opener),
		unattributed: &Cluster{Time: needs.now(), Version: needs.Version, Partial: true},
	}
	c.querier = querier{opener: needs.Opener, now: needs.now, needsAllConfigs: needs.Kinds.Has(KindRemoteConfigs)}
	if needs.Opener != nil {
		c.connector = needs.Opener
	}
	for _, input := range set.Unusable {
		c.unattributed.addUnusable(input.Name, unusableReason(input))
	}
	return c
}

// startSession makes all queries share one connection to each server.
func (c *collector) startSession() {
	if c.opener != nil {
		c.opener = c.opener.WithSession()
		c.connector = c.opener
	}
}

// queriesNodes reports whether the present state of the nodes and clusters is needed.
func (c *collector) queriesNodes() bool {
	return c.connector != nil && c.needs.Kinds.Has(RunningKinds)
}

// queriesQuorum reports whether the active controller of each cluster must be found.
func (c *collector) queriesQuorum() bool {
	return c.queriesNodes() || (c.connector != nil && c.isStateOnly)
}

// clusterInputs holds the nodes of a cluster and the means to query it, which are not part of
// its facts.
type clusterInputs struct {
	name     string
	nodes    []*configuredNode // the nodes whose configuration files are on this machine
	disks    []*nodeDisks      // the other nodes
	routes   []*route          // the ways to reach the controllers
	metadata Fact[*Metadata]   // from the active controller; set by querier.contact

	// These fields are set if metadata comes from a broker instead; see querier.addBrokerViews.
	view      *BrokerView
	viewRoute *route

	// These fields are set by collector.readFiles.
	facts *Cluster
	logs  map[*Node]*metalog.Log // the metadata logs that could be opened
}

// configuredNode holds the means to query a node, and the facts that were collected so far.
type configuredNode struct {
	NodeSurvey
	config         *Config
	imageClusterID string            // see [Node.ImageClusterID]
	log            *source.ServerLog // nil if the server log was not found
	member         quorum.Member
	listeners      []quorum.Listener
	ready          bool

	// brokerResponds is true if the broker listener has answered, even if the node is not ready.
	brokerResponds bool
	// brokerLacksLeader is true if no quorum leader has answered through that listener.
	brokerLacksLeader bool

	// isPassedAsDirectory is true if the user also passed one of the node's log directories.
	isPassedAsDirectory bool
}

func (n *configuredNode) settings() *config.Node {
	return n.config.Node
}

// optionsOf returns the options with which Kafka interprets a configuration file.
func (c *collector) optionsOf(file *source.ConfigFile) config.Options {
	overrides := c.needs.Overrides
	if file.Process != nil {
		overrides = slices.Concat(file.Process.Overrides, overrides)
	}
	return file.Options(c.needs.Version.Value, overrides...)
}

// addConfiguredNodes sets c.nodes. It returns the server logs that belong to none of the nodes.
func (c *collector) addConfiguredNodes() []*source.ServerLog {
	isLinted := c.needs.Kinds.Has(KindLint)
	for _, file := range c.set.Configs() {
		options := c.optionsOf(file)
		if isLinted {
			options.Disk = newMetaCache(options.Disk)
		}
		parsed := ParseConfig(file.Text, options)

		// A file that Kafka rejects is still useful if it says where the directories are.
		// Otherwise, the linter's findings are all that can be said about it.
		settings := parsed.Node
		namesDirectories := settings.IsSet("log.dirs") || settings.IsSet("log.dir")
		if isLinted && parsed.Refusal != nil && !namesDirectories {
			continue
		}

		node := &configuredNode{config: parsed, imageClusterID: file.ImageClusterID}
		node.HasProcess = file.Process != nil
		if c.needs.Kinds.Has(KindReplicas) {
			node.IsLocked, _ = source.IsInUse(fsx.OS{}, settings.Directories()...) // only evidence counts
		}
		if c.queriesNodes() {
			node.log = findServerLog(file, settings.NodeID)
		}

		// The identity on disk is needed only to match the node with servers and with other disks.
		// Without a meta.properties, the member is identified by its node ID alone.
		if c.queriesQuorum() || len(c.set.Nodes) > 1 {
			node.member, _ = quorum.MemberOf(settings, "")
		}
		c.nodes = append(c.nodes, node)
	}

	logs := source.JoinRotatedLogs(c.set.ServerLogs)
	if len(c.nodes) == 1 && len(logs) == 1 {
		// A single log is taken to be that of the single node, whatever ID it contains.
		c.nodes[0].log = logs[0]
		return nil
	}
	return logs
}

// examineClusters sets the facts of each cluster. It assigns logs to their nodes, and records
// the logs that belong to none as unattributed.
func (c *collector) examineClusters(logs []*source.ServerLog) {
	start := c.needs.now()

	// Logs can be assigned only now that the readiness of the nodes is known.
	remaining := attributeLogs(logs, c.nodes)
	var group sync.WaitGroup
	group.Go(func() {
		for _, log := range remaining {
			serverLog := c.newServerLog(log, 0)
			serverLog.Errors = c.findErrors(log)
			c.unattributed.ServerLogs = append(c.unattributed.ServerLogs, serverLog)
		}
	})
	defer group.Wait()

	if c.queriesNodes() {
		forEachQuery(c.clusters, c.examine)
		c.examineTime = c.needs.now().Sub(start)
		return
	}
	for _, cluster := range c.clusters {
		c.readFiles(cluster)
		if c.connector != nil {
			cluster.facts.queryOtherControllers(c.connector, cluster.logs)
		}
	}
}

// readFiles sets cluster.facts to the facts from the files of its nodes, together with the
// results of [querier.contact]. The configured nodes come first, in the order of cluster.nodes.
func (c *collector) readFiles(cluster *clusterInputs) {
	facts := &Cluster{Time: c.needs.now(), Version: c.versionOf(cluster), LiveMetadata: c.needs.LiveMetadata}
	facts.Name = cluster.name
	facts.Access = c.access
	facts.BrokerView = cluster.view
	if cluster.metadata.Known() {
		facts.LiveMetadata = cluster.metadata
	}
	cluster.facts = facts

	needs := c.needs.readOptions()
	if c.queriesNodes() {
		needs.changes = new(changeFinder)
	}

	cluster.logs = map[*Node]*metalog.Log{}
	add := func(node *Node, log *metalog.Log) {
		node.forgetReplicasOfOtherDistribution()
		facts.Nodes = append(facts.Nodes, node)
		if log != nil {
			cluster.logs[node] = log
		}
	}
	for _, node := range cluster.nodes {
		nodeNeeds := needs
		if !cluster.needsLogOf(node) {
			nodeNeeds.Kinds &^= KindMetadataLog
		}
		add(c.readNode(node, nodeNeeds))
	}
	for _, disks := range cluster.disks {
		add(disks.read(facts.Version.Value, needs))
	}
	facts.inferRoles(c.needs.Overrides)

	// Dynamic configs can change a node's key stores and listeners, so these facts are
	// collected after all metadata logs have been read.
	state := facts.NewestMetadata()
	for _, node := range facts.Nodes[:len(cluster.nodes)] {
		if c.needs.Kinds.Has(KindStores) {
			node.DynamicStores = openDynamicStores(node, state)
		}
		if c.needs.Kinds.Has(KindNetwork) {
			node.Network = probeNetwork(node.Settings(), node.ConfigInEffect(state).Listeners())
		}
	}
	if c.needs.Kinds.Has(KindLogComparison) {
		facts.compareMetadataLogs(cluster.logs)
	}
	facts.readLeaderSnapshot(cluster.logs)

	// Without a configuration file, the other controllers cannot even be asked.
	if len(cluster.nodes) == 0 {
		facts.Partial = !facts.HasAllControllers()
	}
}

// needsLogOf reports whether a node's metadata log is worth replaying. A ready node has just shown
// that it can load its log, but not that it has loaded the same history as other nodes. Without a
// leader, only the log shows the voters of a dynamic quorum. An observer may be a replaced voter,
// and after a recovery, any node may be the old machine of a replaced one.
func (c *clusterInputs) needsLogOf(node *configuredNode) bool {
	isRecovered := c.metadata.Known() && timeline.IsRecoveryBetween(0, c.metadata.Value.Provenance.Epoch)
	return !node.ready || node.isPassedAsDirectory || len(c.nodes)+len(c.disks) > 1 || isRecovered ||
		c.leaderRoute() == nil || node.IsObserver || node.hasSuspectSnapshot(c.metadata)
}

// versionOf returns the Kafka version of a cluster. If the version on this machine is only a
// guess, the version that was recorded in a collection takes precedence.
func (c *collector) versionOf(cluster *clusterInputs) Fact[release.Release] {
	version := c.needs.Version
	if len(cluster.nodes) > 0 {
		return version // their files have been parsed for this version
	}
	for _, disks := range cluster.disks {
		if disks.collection != nil && disks.collection.Version.Known() && version.Certainty != Observed {
			version = disks.collection.Version
		}
	}
	return version
}

// readNode returns the facts from a node's files, and its metadata log. The log is nil if it was not opened.
func (c *collector) readNode(n *configuredNode, options readOptions) (*Node, *metalog.Log) {
	node := &Node{Config: Observe(n.config), UsesJAASFile: c.needs.UsesJAASFile, Ready: n.ready}
	node.ImageClusterID = n.imageClusterID
	node.IsLocked = n.IsLocked
	node.BrokerResponds = n.brokerResponds
	if c.needs.ConfigAssumption != "" {
		node.Config = Assume(n.config, c.needs.ConfigAssumption)
	}
	return node, readConfigured(node, options)
}

// readOptions selects what is read from the disks of a node. [Needs] describes the fields.
type readOptions struct {
	Kinds           Kinds
	IsVersionTarget bool
	now             func() time.Time

	Overrides      []config.Property
	ClassPaths     map[string]Fact[[]string]
	ConfigOfCopies *source.ConfigFile

	VerifyAllSegments     bool
	KeepRunningReplicas   bool
	SkipUnchangedReplicas bool

	// changes is nil unless the recent changes of the cluster are needed.
	changes *changeFinder
}

func (n *Needs) readOptions() readOptions {
	return readOptions{
		Kinds:                 n.Kinds,
		IsVersionTarget:       n.IsVersionTarget,
		now:                   n.now,
		Overrides:             n.Overrides,
		ClassPaths:            n.ClassPaths,
		ConfigOfCopies:        n.ConfigOfCopies,
		VerifyAllSegments:     n.VerifyAllSegments,
		KeepRunningReplicas:   n.KeepRunningReplicas,
		SkipUnchangedReplicas: n.SkipUnchangedReplicas,
	}
}

// readConfigured adds the facts from the files that a node's configuration names, which are read with the
// permissions of the node's user. It returns the node's metadata log, or nil if the log was not opened.
func readConfigured(node *Node, opts readOptions) *metalog.Log {
	var log *metalog.Log
	if opts.SkipUnchangedReplicas {
		log = collectSkippingUnchanged(node, opts)
	} else {
		// The metadata log is read last, so that the metadata of a running node is not
		// older than its replicas.
		node.Directories = collectDirectories(node, opts.Kinds, withoutSkipping)
		log = collectMetadataLog(node, opts)

		// The log of a ready node may not be open. An error leaves the strays unexplained.
		if len(strayTopicIDs(node.Directories)) > 0 {
			ownLog, _ := openMetadataLog(node)
			node.UnrecordedTopics = findUnrecordedTopics(ownLog, node.Directories)
		}
	}

	if opts.Kinds.Has(KindStores) {
		node.Stores = openStores(node.Config)
	}
	if opts.Kinds.Has(KindPlugins) {
		node.Plugins = findPlugins(node.Settings(), opts.ClassPaths[node.Settings().File])
	}
	return log
}

// collectSkippingUnchanged sets node.MetadataLog and node.Directories as described for
// [Needs.SkipUnchangedReplicas]. It returns the metadata log, or nil if the log was
// not opened.
func collectSkippingUnchanged(node *Node, opts readOptions) *metalog.Log {
	// The first call of loadMetadata sets log and node.MetadataLog. Concurrent calls wait for it.
	var log *metalog.Log
	loadMetadata := sync.OnceValue(func() *brokerMetadata {
		log = collectMetadataLog(node, opts)
		return metadataForSkipping(node, opts.now())
	})

	// Replaying the metadata keeps a processor busy, while reading the log directories mostly
	// waits for the disks. Only a directory that was shut down cleanly waits for the metadata.
	//
	// loadMetadata reads node.Directories, so that field is set only after both reads end.
	var dirs []*Directory
	readTogether(
		func() { loadMetadata() },
		func() { dirs = collectDirectories(node, opts.Kinds, loadMetadata) },
	)
	node.Directories = dirs
	if log == nil || !node.MetadataLog.Known() {
		return log
	}

	// Some facts depend on the directories, which are known only now.
	loaded := node.MetadataLog.Value
	node.MetadataLog = gather(func() (*MetadataLog, error) {
		err := loaded.addHistoryOfDirectories(log, node)
		return loaded, err
	})
	return log
}

// collectDirectories reads a node's log directories, and returns them in the order of their
// paths. Unchanged replicas are inferred from the result of loadMetadata instead of being read.
func collectDirectories(node *Node, kinds Kinds, loadMetadata metadataLoader) []*Directory {
	if !kinds.Has(KindDirectories) {
		return nil
	}

	settings := node.Settings()
	paths := slices.Sorted(slices.Values(settings.Directories()))
	dirs := make([]*Directory, len(paths))
	readInPool(len(paths), maxDirectoryReaders, func(i int) {
		readReplicas := kinds.Has(KindReplicas) && holdsReplicas(settings, paths[i])
		dirs[i] = readDirectory(settings.Disk, paths[i], readReplicas, loadMetadata)
	})
	return dirs
}

// collectMetadataLog sets node.MetadataLog. It returns the log, or nil if the log was
// not opened.
func collectMetadataLog(node *Node, opts readOptions) *metalog.Log {
	if !opts.Kinds.Has(KindMetadataLog) {
		return nil
	}

	var log *metalog.Log
	node.MetadataLog = gather(func() (*MetadataLog, error) {
		opened, err := openMetadataLog(node)
		if err != nil {
			return nil, err
		}
		log = opened
		return readMetadataLog(node, log, &opts)
	})
	return log
}

// unusableReason returns why the facts about an unusable input are unknown.
func unusableReason(input source.Unusable) Reason {
	switch input.Problem {
	case source.Unavailable:
		return ReasonOf(NotAvailable, input.Err)
	case source.CannotConnect:
		return queryErrorReason(input.Err)
	default:
		return fileErrorReason(input.Err)
	}
}

func (c *Cluster) addUnusable(name string, reason Reason) {
	c.UnusableInputs = append(c.UnusableInputs, UnusableInput{Name: name, Reason: reason})
}
