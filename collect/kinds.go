package collect

// Kinds is a set of kinds of facts. A check states which kinds it needs, and [Collect]
// reads only the kinds that some check needs.
type Kinds uint32

// The kinds of facts.
const (
	// KindVersion is [Cluster.Version].
	KindVersion Kinds = 1 << iota
	// KindConfig is [Node.Config], apart from the settings that are always relied on.
	KindConfig
	// KindDirectories is [Node.Directories], apart from [Directory.Contents].
	KindDirectories
	// KindReplicas is [Directory.Contents], for brokers.
	KindReplicas
	// KindMetadataLog is [Node.MetadataLog].
	KindMetadataLog
	// KindLogComparison is [Cluster.LogComparison].
	KindLogComparison
	// KindStores is [Node.Stores] and [Node.DynamicStores].
	KindStores
	// KindNetwork is [Node.Network].
	KindNetwork
	// KindPlugins is [Node.Plugins].
	KindPlugins
	// KindLint is [ClusterSurvey.Lint].
	KindLint
	// KindAdvertised is [ClusterSurvey.Advertised].
	KindAdvertised
	// KindReadiness is [NodeSurvey.Readiness].
	KindReadiness
	// KindRunningConfig is [NodeSurvey.RunningConfig].
	KindRunningConfig
	// KindIntent is [Cluster.Intent] and [Cluster.ReportedClusterIDs], which exist only for a
	// node that is being prepared for its start.
	KindIntent
)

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
	if node == nil {
		return lowest, lowestReason
	}

	consider(KindReadiness, node.Readiness.Certainty, node.Readiness.Reason)
	consider(KindRunningConfig, node.RunningConfig.Certainty, node.RunningConfig.Reason)
	consider(KindConfig, node.Config.Certainty, node.Config.Reason)
	consider(KindMetadataLog, node.MetadataLog.Certainty, node.MetadataLog.Reason)
	consider(KindNetwork, node.Network.Certainty, node.Network.Reason)
	for _, dir := range node.Directories {
		consider(KindDirectories, dir.Meta.Certainty, dir.Meta.Reason)
		if holdsReplicas(node.Settings(), dir.Path) {
			consider(KindReplicas, dir.Contents.Certainty, dir.Contents.Reason)
		}
	}
	return lowest, lowestReason
}
