package facts

// Kinds is a set of kinds of facts. A check states which kinds it needs, and is not run without them.
// [collect.Collect] reads the expensive kinds only if some check needs or wants them. The others come
// with those, and some kinds only let a test make the facts unknown.
type Kinds uint64

// The kinds of facts. A node's ID, its roles, the paths of its log directories and whether it
// is ready belong to no kind, because they are always known.
//
// Some kinds are lists whose items can be unknown one by one, such as the answers of several
// brokers. [Cluster.Certainty] does not examine those, so one check must list each unknown item.
const (
	// KindVersion is [Cluster.Version].
	KindVersion Kinds = 1 << iota
	// KindConfig is [Node.Config] and [Node.UsesJAASFile].
	KindConfig
	// KindVoters is the part of [Node.Config] that names the controllers. Unlike the other
	// settings, it is relied on even if the configuration is only assumed.
	KindVoters
	// KindDisks is the free space and the permissions of [Node.Directories]. It is read together
	// with KindDirectories, but is known even if meta.properties cannot be read.
	KindDisks
	// KindDirectories is [Directory.Meta], and which other files each directory has.
	KindDirectories
	// KindReplicas is [Directory.Contents], for brokers.
	KindReplicas
	// KindMetadataLog is [Node.MetadataLog].
	KindMetadataLog
	// KindLogComparison is [Cluster.LogComparison].
	KindLogComparison
	// KindLeaderComparison is [Node.LeaderComparison].
	KindLeaderComparison
	// KindStores is the lists [Node.Stores] and [Node.DynamicStores].
	KindStores
	// KindNetwork is [Node.Network].
	KindNetwork
	// KindPlugins is the list [Node.Plugins].
	KindPlugins
	// KindIntent is [Cluster.Intent] and [Cluster.ReportedClusterIDs], which exist only
	// before a start.
	KindIntent
	// KindLiveMetadata is [Cluster.LiveMetadata], with [Cluster.LeaderSnapshot], [Cluster.LeaderDeletions],
	// [Cluster.LeaderElectsUncleanly], [Cluster.SilentBrokers] and [Cluster.ReplicaEnds]. It includes
	// [Node.LaterRecords] and [Node.KeptTopicConfigs].
	KindLiveMetadata
	// KindLint is [ClusterRuntime.Lint].
	KindLint
	// KindQuorum is the list [ClusterRuntime.Quorums], with [ClusterRuntime.SplitBrain] and
	// [NodeRuntime.IsObserver].
	KindQuorum
	// KindLeader is the part of KindQuorum that the active controller has answered; see
	// [Cluster.LeaderQuery].
	KindLeader
	// KindAdvertised is [ClusterRuntime.Advertised].
	KindAdvertised
	// KindAdvertisedHosts is the list [ClusterRuntime.AdvertisedHosts].
	KindAdvertisedHosts
	// KindContacts is the list [ClusterRuntime.Contacts].
	KindContacts
	// KindReadiness is [NodeRuntime.Readiness], [NodeRuntime.HasProcess] and [NodeRuntime.IsLocked].
	KindReadiness
	// KindRunningConfig is [NodeRuntime.RunningConfig].
	KindRunningConfig
	// KindRemoteConfigs is the list [ClusterRuntime.RemoteConfigs].
	KindRemoteConfigs
	// KindBrokerProbes is the list [ClusterRuntime.BrokerProbes].
	KindBrokerProbes
	// KindServedCertificates is the list [ClusterRuntime.TLSListeners].
	KindServedCertificates
	// KindRecentChanges is [ClusterRuntime.Recent].
	KindRecentChanges
	// KindSecondLook is [ClusterRuntime.SecondLook].
	KindSecondLook
	// KindServerLogs is [NodeRuntime.ServerLog] and the list [ClusterRuntime.ServerLogs].
	KindServerLogs
	// KindMigration is [Cluster.Migration]. Only [collect.Migration] collects it, from the
	// result of [source.Opener.OpenMigration].
	KindMigration
	// KindStoredMetadata is [ClusterRuntime.StoredMetadata].
	KindStoredMetadata
	// KindDiskOwners is the list [ClusterRuntime.DiskOwners].
	KindDiskOwners
	// KindPods is the list [ClusterRuntime.Pods].
	KindPods

	// AllKinds is the set of all kinds.
	AllKinds Kinds = 1<<iota - 1
)

// RunningKinds are the facts for which [collect.Collect] queries every node and address. They come from
// the same round of queries, as do the other facts about running clusters.
const RunningKinds = KindReadiness | KindQuorum | KindAdvertised

// Has reports whether the set includes all of the given kinds.
func (k Kinds) Has(kinds Kinds) bool {
	return k&kinds == kinds
}

// Certainty returns the lowest certainty among the given kinds of facts about a node,
// and the reason for it. If node is nil, only facts about the whole cluster count.
func (c *Cluster) Certainty(node *Node, kinds Kinds) (Certainty, Reason) {
	lowest := Observed
	var lowestReason Reason
	consider := func(kind Kinds, certainty Certainty, reason Reason) {
		if kinds.Has(kind) && certainty < lowest {
			lowest = certainty
			lowestReason = reason
		}
	}

	consider(KindVersion, c.Version.Certainty, c.Version.Reason)
	consider(KindLogComparison, c.LogComparison.Certainty, c.LogComparison.Reason)
	consider(KindLint, c.Lint.Certainty, c.Lint.Reason)
	consider(KindAdvertised, c.Advertised.Certainty, c.Advertised.Reason)
	consider(KindLiveMetadata, c.LiveMetadata.Certainty, c.LiveMetadata.Reason)
	consider(KindMigration, c.Migration.Certainty, c.Migration.Reason)
	consider(KindRecentChanges, c.Recent.Certainty, c.Recent.Reason)
	if c.LeaderQuery() == nil {
		consider(KindLeader, Unknown, c.whyNoLeaderAnswered())
	}
	if node == nil {
		return lowest, lowestReason
	}

	consider(KindReadiness, node.Readiness.Certainty, node.Readiness.Reason)
	consider(KindRunningConfig, node.RunningConfig.Certainty, node.RunningConfig.Reason)
	consider(KindConfig, node.Config.Certainty, node.Config.Reason)
	if !node.knowsVoters() {
		consider(KindVoters, Unknown, node.Config.Reason)
	}
	consider(KindLeaderComparison, node.LeaderComparison.Certainty, node.LeaderComparison.Reason)
	consider(KindMetadataLog, node.MetadataLog.Certainty, node.MetadataLog.Reason)
	consider(KindNetwork, node.Network.Certainty, node.Network.Reason)
	for _, dir := range node.Directories {
		consider(KindDirectories, dir.Meta.Certainty, dir.Meta.Reason)
		if HoldsReplicas(node.Settings(), dir.Path) {
			consider(KindReplicas, dir.Contents.Certainty, dir.Contents.Reason)
		}
	}
	return lowest, lowestReason
}

// whyNoLeaderAnswered returns the reason why [Cluster.LeaderQuery] has no result. It is short,
// because each query has its own reason with the details.
func (c *Cluster) whyNoLeaderAnswered() Reason {
	if len(c.Quorums) == 0 {
		return Reason{Cause: NotCollected}
	}
	if reason := c.Quorums[0].Status.Reason; reason.Subject != "" {
		return reason // the reason already stands for all checks
	}
	subject := "the present state of the cluster"
	if c.BrokerView != nil {
		subject = "the voters and their lag"
	} else if address := c.Quorums[0].Address; address != "" && len(c.Premises.OtherClusters) > 0 {
		subject += " at " + address // another address may have answered
	}
	return Reason{Cause: c.Quorums[0].Status.Reason.Cause, Subject: subject, Message: NoControllerQueried}
}

// NoControllerQueried is the message for a fact that only the active controller could have provided.
const NoControllerQueried = "no active controller could be queried"

// Each returns the kinds in the set one by one.
func (k Kinds) Each() []Kinds {
	var each []Kinds
	for kind := Kinds(1); kind <= k; kind <<= 1 {
		if k.Has(kind) {
			each = append(each, kind)
		}
	}
	return each
}

// knowsVoters reports whether the voters according to the node are known. In a dynamic quorum,
// the metadata log takes precedence over the configuration.
func (n *Node) knowsVoters() bool {
	// Only the voters on a disk can show that a node is a controller.
	settings := n.Settings()
	isInferred := n.Layout != nil && (len(settings.Voters) > 0 || settings.IsController())
	isInLog := n.MetadataLog.Known() && len(n.MetadataLog.Value.State.Voters) > 0
	return n.HasStorageSettings() || isInferred || isInLog
}
