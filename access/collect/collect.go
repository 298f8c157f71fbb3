package collect

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/collect/ondisk"
	"github.com/kraftctl/kraftctl/access/collect/online"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/access/source/nodeconfig"
	"github.com/kraftctl/kraftctl/inspect/load/survey"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
)

// Needs describes which facts to collect, and what the caller knows about the nodes.
type Needs struct {
	Kinds facts.Kinds

	// Version is the Kafka version that was detected. If it is unknown, one is assumed; see [ResolveVersion].
	Version facts.Fact[release.Release]
	// PrefersLoadingVersion makes [Collect] assume an older version if only that loads all metadata logs.
	PrefersLoadingVersion bool
	// IsVersionTarget is true if the nodes will run exactly Version, even if their registrations
	// show that they have run a version that is newer than kraftctl.
	IsVersionTarget bool
	Now             func() time.Time // if it is nil, [facts.Cluster.Time] is zero

	// Opener reaches running clusters. If it is nil, no server is queried. With [facts.RunningKinds],
	// every node and address is queried, in one session. Otherwise, only the controllers that
	// are not among the nodes are.
	Opener *source.Opener

	// Overrides apply to every configuration, after those of its process.
	Overrides []config.Property
	// ConfigAssumption makes [facts.Node.Config] an assumed fact, unless it is empty.
	ConfigAssumption string
	UsesJAASFile     facts.Fact[bool]
	// ClassPath returns the entries of Kafka's class path in Java's notation. If it is nil, they are unknown.
	ClassPath    func(configFile string, version release.Release) facts.Fact[[]string]
	LintSettings *validate.Settings // may be nil

	// LiveMetadata is copied to [facts.Cluster.LiveMetadata], if the caller has already fetched it.
	LiveMetadata facts.Fact[*facts.Metadata]

	// VerifyAllSegments decodes every file of each metadata log. Otherwise, only what Kafka
	// checks or loads at startup is read, unless that turns out to be corrupt.
	VerifyAllSegments bool

	// LeaderLogs are the logs of running clusters to survey; see [Result.LeaderLogs].
	LeaderLogs []*metalog.Log

	// KeepRunningReplicas keeps [facts.Directory.Contents] for a running node without a configuration
	// file, although the replicas were changing while they were read.
	KeepRunningReplicas bool

	// SkipUnchangedReplicas avoids reading the replicas of a stopped broker that have not
	// changed since a clean shutdown, and that other brokers can replace. Such a [facts.Replica] has
	// only the topic ID and the end offset that the broker recorded, and can be compared only
	// with the broker's own metadata; see [ondisk.ReadSkippedReplicas].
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
	Clusters []*facts.Cluster

	// Version is [Needs.Version], or the version that was assumed in its place.
	Version release.Release

	// LeaderLogs describes how Version would load each of [Needs.LeaderLogs].
	LeaderLogs []facts.Fact[*survey.Result]

	collector *collector
}

// Collect gathers the facts about everything in set. It does not fail: whatever cannot be
// determined is an unknown fact. If ctx ends, Collect stops waiting for nodes that
// are not ready yet.
//
// Every node yields the same facts about its disks, whether it was passed as a configuration
// file, as log directories, in an archive, or on another machine. Only [facts.Node.Config], and the
// facts that are found through it, depend on the form.
func Collect(ctx context.Context, set *source.Set, needs Needs) *Result {
	result := collectOnce(ctx, set, needs)
	if needs.Version.Known() || !needs.PrefersLoadingVersion || result.Version.IsFuture() {
		return result
	}

	// Kafka 4 may load the logs of a cluster that still needs ZooKeeper, but cannot run that cluster.
	if result.Version <= release.V3_9 && needsZooKeeper(set, needs.Overrides) {
		return result
	}

	// The first guess rests on the configuration files, and usually fits the logs too.
	newest, found := result.newestLoadingVersion()
	if found && newest != result.Version {
		needs.Version = assumeVersion(newest)
		result = collectOnce(ctx, set, needs)
	}
	for _, cluster := range result.Clusters {
		cluster.Premises.NoVersionLoads = !found
	}
	return result
}

// collectOnce is like [Collect], but ignores [Needs.PrefersLoadingVersion].
func collectOnce(ctx context.Context, set *source.Set, needs Needs) *Result {
	c := newCollector(set, needs)
	if needs.Kinds.Has(facts.RunningKinds) {
		c.startSession()
	}

	c.addConfiguredNodes()
	lint := c.runLinter(nil)
	disks := c.findClusters(ctx, lint.Value)
	c.examineClusters()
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
// brokerKeys adds these settings of each broker, and min.insync.replicas of the under-replicated
// topics. All settings would take about 30 kB for each broker.
func State(ctx context.Context, set *source.Set, needs Needs, brokerKeys ...string) *Result {
	c := newCollector(set, needs)
	c.IsStateOnly = true
	c.BrokerKeys = brokerKeys
	c.startSession()

	c.addConfiguredNodes()
	disks := c.findClusters(ctx, nil)

	start := needs.now()
	for _, cluster := range c.clusters {
		cluster.Facts = c.QueryState(cluster)
		cluster.Facts.Version = c.needs.Version
	}
	c.examineTime = needs.now().Sub(start)
	return c.finish(ctx, disks)
}

// findClusters divides the nodes and addresses into c.clusters, and fetches the metadata of those that are
// running. It returns the nodes that have no configuration file. lint may be nil.
func (c *collector) findClusters(ctx context.Context, lint *validate.Report) []*ondisk.Disks {
	c.clusters = c.groupNodes(lint)
	if c.queriesQuorum() {
		c.clusters = c.ContactClusters(ctx, c.clusters, c.set.Clusters)
	}

	// The disks are grouped only now, because a running cluster has to report its ID first.
	disks := c.findDisks()
	c.unattributed.DiskOwners = ondisk.DiskOwners(disks)
	c.clusters = addDisks(c.clusters, sliceutil.Reject(disks, (*ondisk.Disks).IsEmptyVolume))
	if c.queriesQuorum() {
		c.contactHosts(ctx)
	}
	c.clusters = c.AddBrokerViews(c.clusters)
	online.DiscountSilentAddresses(c.clusters, len(c.set.Nodes) > 0)
	return disks
}

// finish adds the facts that involve several clusters, and returns the result.
func (c *collector) finish(ctx context.Context, disks []*ondisk.Disks) *Result {
	c.CompareAddresses(ctx, c.clusters)
	c.addPods(disks)

	result := &Result{Version: c.needs.Version.Value, collector: c}
	result.LeaderLogs = surveyLeaderLogs(&c.needs, c.set.ConfigOfClusterLogs)
	for _, cluster := range c.clusters {
		result.Clusters = append(result.Clusters, cluster.Facts)
	}
	result.Clusters = append(result.Clusters, c.unattributed)
	return result
}

// collector holds the state of one call to [Collect] or [State].
type collector struct {
	online.Querier

	set    *source.Set
	needs  Needs
	access facts.Access

	nodes        []*online.Node
	clusters     []*online.Cluster
	unattributed *facts.Cluster // receives the facts that belong to no particular cluster

	// examineTime is how long the queries took after the cluster metadata was fetched.
	examineTime time.Duration
}

func newCollector(set *source.Set, needs Needs) *collector {
	needs.Version = ResolveVersion(needs.Version, set, needs.Overrides)
	c := &collector{
		set:          set,
		needs:        needs,
		access:       accessOf(set, needs.Opener),
		unattributed: &facts.Cluster{Time: needs.now(), Version: needs.Version, Partial: true},
	}
	c.Querier = online.Querier{
		Opener:          needs.Opener,
		Now:             needs.now,
		NeedsAllConfigs: needs.Kinds.Has(facts.KindRemoteConfigs),
	}
	if needs.Opener != nil {
		c.Connector = needs.Opener.Kafka
	}
	for _, input := range set.Unusable {
		c.unattributed.AddUnusable(input.Name, unusableReason(input))
	}
	return c
}

// hosts returns the resolver for host names. The nil resolver is that of this machine.
func (c *collector) hosts() kafka.HostResolver {
	if c.Connector == nil {
		return nil
	}
	return c.Connector.HostResolver()
}

// startSession makes all queries share one connection to each server.
func (c *collector) startSession() {
	if c.Opener != nil {
		c.Opener = c.Opener.WithSession()
		c.Connector = c.Opener.Kafka
	}
}

// queriesNodes reports whether the present state of the nodes and clusters is needed.
func (c *collector) queriesNodes() bool {
	return c.Connector != nil && c.needs.Kinds.Has(facts.RunningKinds)
}

// queriesQuorum reports whether the active controller of each cluster must be found.
func (c *collector) queriesQuorum() bool {
	return c.queriesNodes() || (c.Connector != nil && c.IsStateOnly)
}

// optionsOf returns the options with which Kafka interprets a configuration file.
func (c *collector) optionsOf(file *source.ConfigFile) config.Options {
	overrides := c.needs.Overrides
	if file.Process != nil {
		overrides = slices.Concat(file.Process.Overrides, overrides)
	}
	return file.Options(c.needs.Version.Value, overrides...)
}

// addConfiguredNodes sets c.nodes.
func (c *collector) addConfiguredNodes() {
	isLinted := c.needs.Kinds.Has(facts.KindLint)
	for _, file := range c.set.Configs() {
		options := c.optionsOf(file)
		if isLinted {
			options.Disk = ondisk.NewMetaCache(options.Disk)
		}
		parsed := facts.ParseConfig(file.Text, options)

		// A file that Kafka rejects is still useful if it says where the directories are.
		// Otherwise, the linter's findings are all that can be said about it. The same applies
		// if a path is redacted.
		settings := parsed.Node
		namesDirectories := settings.IsSet("log.dirs") || settings.IsSet("log.dir")
		hasJoinedPath := nodeconfig.RejectJoinedPaths(parsed.Verdict) != nil
		if isLinted && (parsed.Refusal != nil && !namesDirectories || hasJoinedPath) {
			continue
		}

		node := &online.Node{Config: parsed, ImageClusterID: file.ImageClusterID}
		node.HasProcess = file.Process != nil
		if c.needs.Kinds.Has(facts.KindReplicas) {
			node.IsLocked, _ = source.IsInUse(fsx.OS{}, settings.Directories()...) // only evidence counts
		}
		if c.queriesNodes() {
			node.Log = findServerLog(file, settings.NodeID)
		}

		// The identity on disk is needed only to match the node with servers and with other disks.
		// Without a meta.properties, the member is identified by its node ID alone.
		if c.queriesQuorum() || len(c.set.Nodes) > 1 {
			node.Member, _ = quorum.MemberOf(settings, "")
		}
		c.nodes = append(c.nodes, node)
	}
}

// examineClusters sets the facts of each cluster. It assigns the server logs to their nodes, and records
// the logs that belong to none as unattributed.
func (c *collector) examineClusters() {
	start := c.needs.now()

	// Logs can be assigned only now that the readiness of the nodes is known.
	remaining := attributeLogs(source.JoinRotatedLogs(c.set.ServerLogs), c.nodes)
	var group sync.WaitGroup
	group.Go(func() {
		for _, log := range remaining {
			serverLog := c.newServerLog(log, 0)
			serverLog.IsArgument = true
			serverLog.Errors = c.findErrors(log)
			c.unattributed.ServerLogs = append(c.unattributed.ServerLogs, serverLog)
		}
	})
	defer group.Wait()

	if c.queriesNodes() {
		online.ForEachQuery(c.clusters, c.examine)
		c.examineTime = c.needs.now().Sub(start)
		return
	}
	for _, cluster := range c.clusters {
		c.readFiles(cluster)
		if c.Connector == nil {
			continue
		}
		online.QueryOtherControllers(cluster.Facts, c.Connector, cluster.Logs)
		online.QueryBrokersOfOnlyController(cluster.Facts, c.Connector)
		if c.needs.Kinds.Has(facts.KindRecentChanges) {
			online.ReadChangesBeforeStart(cluster.Facts, c.Connector, cluster.Logs)
		}
	}
}

// readFiles sets cluster.Facts to the facts from the files of its nodes, together with the
// results of findClusters. The configured nodes come first, in the order of cluster.Nodes.
func (c *collector) readFiles(cluster *online.Cluster) {
	collected := &facts.Cluster{Time: c.needs.now(), Version: c.versionOf(cluster), LiveMetadata: c.needs.LiveMetadata}
	collected.Name = cluster.Name
	collected.Access = c.access
	collected.BrokerView = cluster.View
	if cluster.Metadata.Known() {
		collected.LiveMetadata = cluster.Metadata
	}
	cluster.Facts = collected

	options := c.needs.readOptions()
	cluster.Logs = map[*facts.Node]*metalog.Log{}
	add := func(node *facts.Node, log *metalog.Log) {
		node.ForgetReplicasOfOtherDistribution()
		collected.Nodes = append(collected.Nodes, node)
		if log != nil {
			cluster.Logs[node] = log
		}
	}
	for _, node := range cluster.Nodes {
		nodeOptions := options
		if !cluster.NeedsLogOf(node) {
			nodeOptions.Kinds &^= facts.KindMetadataLog
		}
		add(c.readNode(node, nodeOptions))
	}
	for _, disks := range cluster.Disks {
		add(disks.Read(collected.Version.Value, options))
	}
	collected.InferRoles(c.needs.Overrides)

	// Dynamic configs can change a node's key stores and listeners, so these facts are
	// collected after all metadata logs have been read.
	state := collected.NewestMetadata()
	for _, node := range collected.Nodes[:len(cluster.Nodes)] {
		if c.needs.Kinds.Has(facts.KindStores) {
			node.DynamicStores = ondisk.OpenDynamicStores(node, state)
		}
		if c.needs.Kinds.Has(facts.KindNetwork) {
			node.Network = online.ProbeNetwork(c.hosts(), node.Settings(), node.ConfigInEffect(state).Listeners())
		}
	}
	if c.needs.Kinds.Has(facts.KindLogComparison) {
		ondisk.CompareMetadataLogs(collected, cluster.Logs)
	}
	online.ReadLeaderSnapshot(collected, cluster.Logs)

	// Without a configuration file, the other controllers cannot even be asked.
	if len(cluster.Nodes) == 0 {
		collected.Partial = !collected.HasAllControllers()
	}
}

// versionOf returns the Kafka version of a cluster. If the version on this machine is only a
// guess, the version that was recorded in a backup takes precedence.
func (c *collector) versionOf(cluster *online.Cluster) facts.Fact[release.Release] {
	version := c.needs.Version
	if len(cluster.Nodes) > 0 {
		return version // their files have been parsed for this version
	}
	for _, disks := range cluster.Disks {
		if disks.Backup != nil && disks.Backup.Version.Known() && version.Certainty != facts.Observed {
			version = disks.Backup.Version
		}
	}
	return version
}

// readNode returns the facts from a node's files, and its metadata log. The log is nil if it was not opened.
func (c *collector) readNode(n *online.Node, options ondisk.Options) (*facts.Node, *metalog.Log) {
	node := &facts.Node{Config: facts.Observe(n.Config), UsesJAASFile: c.needs.UsesJAASFile, Ready: n.Ready}
	node.ImageClusterID = n.ImageClusterID
	node.IsLocked = n.IsLocked
	node.BrokerResponds = n.BrokerResponds
	if c.needs.ConfigAssumption != "" {
		node.Config = facts.Assume(n.Config, c.needs.ConfigAssumption)
	}
	return node, ondisk.ReadConfigured(node, options)
}

func (n *Needs) readOptions() ondisk.Options {
	return ondisk.Options{
		Kinds:                 n.Kinds,
		IsVersionTarget:       n.IsVersionTarget,
		Now:                   n.now,
		Overrides:             n.Overrides,
		ClassPath:             n.ClassPath,
		VerifyAllSegments:     n.VerifyAllSegments,
		KeepRunningReplicas:   n.KeepRunningReplicas,
		SkipUnchangedReplicas: n.SkipUnchangedReplicas,
	}
}

// unusableReason returns why the facts about an unusable input are unknown.
func unusableReason(input source.Unusable) facts.Reason {
	switch input.Problem {
	case source.Unavailable:
		return facts.ReasonOf(facts.NotAvailable, input.Err)
	case source.PartOfWorkload:
		return facts.ReasonOf(facts.NotProvided, input.Err)
	case source.CannotConnect:
		return online.QueryErrorReason(input.Err)
	default:
		return facts.FileErrorReason(input.Err)
	}
}
