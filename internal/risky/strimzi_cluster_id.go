package risky

// RestoreStrimziClusterID lets the nodes of a re-created Strimzi cluster start on their old volumes.
var RestoreStrimziClusterID = register(Procedure{
	Name: "restore-strimzi-cluster-id",
	Action: "Pause the Strimzi operator, set status.clusterId of the Kafka resource to the ID on the volumes, and " +
		"resume.",
	ReliesOn: []*Fact{AllVolumesHaveOneClusterID},
})

// AllVolumesHaveOneClusterID rules out that a node works with the ID that the operator expects.
var AllVolumesHaveOneClusterID = &Fact{
	Statement: "Every node of the cluster has exited because its volume has the same other cluster ID.",
	HowToFindOut: "Keep the volumes and status.clusterId unchanged, because some nodes have not reported the same " +
		"ID. Run 'kraftctl doctor' on the whole cluster again when every pod has tried to start. If some nodes do " +
		"start, check which claims belong to this cluster.",
}
