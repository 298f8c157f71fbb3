package risky

// RestoreStrimziClusterID lets the nodes of a re-created Strimzi cluster start on their old volumes.
var RestoreStrimziClusterID = &Procedure{
	Name: "restore-strimzi-cluster-id",
	Action: "Pause the Strimzi operator, set status.clusterId of the Kafka resource to the ID on the volumes, and " +
		"resume.",
	ReliesOn: []*Fact{AllVolumesHaveOneClusterID, AllControllerClaimsAreInUse},
}

// AllVolumesHaveOneClusterID rules out that a node works with the ID that the operator expects.
var AllVolumesHaveOneClusterID = &Fact{
	Statement: "Every node of the cluster has exited because its volume has the same other cluster ID.",
	HowToFindOut: "Keep the volumes and status.clusterId unchanged, because some nodes have not reported the same " +
		"ID.\nRun 'kraftctl doctor' on the whole cluster again when every pod has tried to start.\nIf some nodes do " +
		"start, check which claims belong to this cluster.",
}

// AllControllerClaimsAreInUse rules out that the new pools have only some of the old controllers.
// Strimzi derives the voters from the pools, so those could elect a leader without the newest log.
var AllControllerClaimsAreInUse = &Fact{
	Statement: "Every claim that may belong to a controller of the cluster is used by one of its current nodes.",
	HowToFindOut: "Keep the claims and status.clusterId unchanged, because a quorum with only some of the old " +
		"controllers could lack the newest metadata.\nFind out which controllers and volumes the cluster had: " +
		"compare its claims and your earlier manifests with the current KafkaNodePools.\nRun 'kraftctl doctor' again " +
		"when the pools have all of those controllers, with the same pool names, node IDs and volumes.",
}
