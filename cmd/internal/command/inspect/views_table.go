package inspect

var views = []view{
	{
		name: "topics", short: "List topics", example: " --under-replicated", rows: topicRows, partitions: true, byTopic: true, byPartition: true,
		columns: []string{"topic", "id:topicId", "partitions:partitionCount", "replication", "offline:offlineCount", "under replicated:underReplicatedCount", "reassigning:reassigningCount", "configs:configCount"},
	},
	{
		name: "partitions", short: "List partitions", example: " --topic orders --offline", rows: partitionRows, partitions: true, byTopic: true, byPartition: true,
		columns:  []string{"topic", "partition", "leader", "leader epoch", "replicas", "isr", "elr", "adding", "removing", "state"},
		wideOnly: []string{"adding", "removing"},
	},
	{
		name: "reassignments", short: "List the partitions that are being reassigned", rows: reassignmentRows, partitions: true, byTopic: true,
		columns: []string{"topic", "partition", "from:fromReplicas", "to:toReplicas", "adding", "removing", "isr", "waits for"},
	},
	{
		name: "brokers", short: "List brokers", rows: brokerRows, partitions: true,
		columns:  []string{"id:nodeId", "epoch:brokerEpoch", "state", "rack", "listeners", "directories:directoryCount", "leads:leaderCount", "replicas:replicaCount", "metadata versions", "incarnation"},
		wideOnly: []string{"metadata versions", "incarnation"},
	},
	{
		name: "controllers", short: "List controllers", rows: controllerRows,
		columns:  []string{"id:nodeId", "state", "listeners", "metadata versions", "migration ready", "incarnation"},
		wideOnly: []string{"incarnation"},
	},
	{
		name: "voters", short: "List the voters of the controller quorum", rows: voterRows,
		columns: []string{"id:nodeId", "directory:directoryId", "endpoints", "kraft versions", "leader:isLeader"},
	},
	{
		name: "configs", short: "List dynamic configurations", example: " --topic 'orders-*'", rows: configRows, byTopic: true,
		columns: []string{"type", "resource", "key", "value"},
	},
	{
		name: "quotas", short: "List client quotas", rows: quotaRows,
		columns: []string{"user", "client", "ip", "quota", "value"},
	},
	{
		name: "users", short: "List SCRAM credentials", example: " --show-secrets", rows: userRows,
		columns: []string{"user", "mechanism:scramMechanism", "iterations", "salt", "stored key", "server key"},
	},
	{
		name: "acls", short: "List ACLs", rows: aclRows,
		columns:  []string{"principal", "permission", "operation", "type", "resource", "pattern", "host", "id:aclId"},
		wideOnly: []string{"id"},
	},
	{
		name: "features", short: "List finalized and supported feature levels", rows: featureRows,
		columns: []string{"feature", "level", "metadata version", "brokers:brokerLevels", "controllers:controllerLevels"},
	},
	{
		name: "tokens", short: "List delegation tokens", rows: tokenRows,
		columns:  []string{"id:tokenId", "owner", "requester", "renewers", "issued", "expires", "max:latestExpiry"},
		wideOnly: []string{"requester", "max"},
	},
}
