package inspect

// views defines the commands that list cluster resources, in the order of the help.
//
// Each element of columns is a table heading, optionally followed by a colon and the JSON key.
// The rows function must produce its cells in the same order as columns.
var views = []view{
	{
		name:                "topics",
		short:               "List topics",
		example:             " --under-replicated",
		rows:                topicRows,
		needsPartitions:     true,
		hasTopicFilter:      true,
		hasPartitionFilters: true,
		nameHelp:            "a topic name or topic ID",
		columns: []string{
			"topic", "id:topicId", "partitions:partitionCount", "replication", "offline:offlineCount",
			"under replicated:underReplicatedCount", "reassigning:reassigningCount", "configs:configCount",
		},
	},
	{
		name:                "partitions",
		short:               "List partitions",
		example:             " --topic orders --offline",
		rows:                partitionRows,
		needsPartitions:     true,
		hasTopicFilter:      true,
		hasPartitionFilters: true,
		nameHelp:            "a topic name or topic ID",
		columns: []string{
			"topic", "partition", "leader", "leader epoch", "replicas", "isr", "elr", "adding", "removing", "state",
		},
		wideOnly: []string{"adding", "removing"},
	},
	{
		name:            "reassignments",
		short:           "List the partitions that are being reassigned",
		rows:            reassignmentRows,
		needsPartitions: true,
		hasTopicFilter:  true,
		nameHelp:        "a topic name or topic ID",
		columns: []string{
			"topic", "partition", "from:fromReplicas", "to:toReplicas", "adding", "removing", "isr", "waits for",
		},
	},
	{
		name:            "brokers",
		short:           "List brokers",
		rows:            brokerRows,
		needsPartitions: true,
		nameHelp:        "a broker ID, a rack, or a state such as fenced",
		columns: []string{
			"id:nodeId", "epoch:brokerEpoch", "state", "rack", "listeners",
			"directories:directoryCount", "leads:leaderCount", "replicas:replicaCount",
			"metadata versions", "incarnation",
		},
		wideOnly: []string{"metadata versions", "incarnation"},
	},
	{
		name:     "controllers",
		short:    "List controllers",
		rows:     controllerRows,
		nameHelp: "a controller's node ID, or a state (active or standby)",
		columns: []string{
			"id:nodeId", "state", "listeners", "metadata versions", "migration ready", "incarnation",
		},
		wideOnly: []string{"incarnation"},
	},
	{
		name:     "voters",
		short:    "List the voters of the controller quorum",
		rows:     voterRows,
		nameHelp: "a voter's node ID or directory ID",
		columns: []string{
			"id:nodeId", "directory:directoryId", "endpoints", "kraft versions", "leader:isLeader",
		},
	},
	{
		name:           "configs",
		short:          "List dynamic configurations",
		example:        " --topic 'orders-*'",
		rows:           configRows,
		hasTopicFilter: true,
		nameHelp:       "a resource type (such as topic), a resource name, a configuration key or a value",
		columns:        []string{"type", "resource", "key", "value"},
	},
	{
		name:     "quotas",
		short:    "List client quotas",
		rows:     quotaRows,
		nameHelp: "a user name, a client ID, an IP address, or a quota such as producer_byte_rate",
		columns:  []string{"user", "client", "ip", "quota", "value"},
	},
	{
		name:     "users",
		short:    "List SCRAM credentials",
		example:  " --show-secrets",
		rows:     userRows,
		nameHelp: "a user name, or a mechanism such as SCRAM-SHA-512",
		columns:  []string{"user", "mechanism:scramMechanism", "iterations", "salt", "stored key", "server key"},
	},
	{
		name:     "acls",
		short:    "List ACLs",
		rows:     aclRows,
		nameHelp: "a principal (User:alice), permission, operation, resource type, resource name, host or ACL ID",
		columns: []string{
			"principal", "permission", "operation", "type", "resource", "pattern", "host", "id:aclId",
		},
		wideOnly: []string{"id"},
	},
	{
		name:     "features",
		short:    "List finalized and supported feature levels",
		rows:     featureRows,
		nameHelp: "a feature name, such as metadata.version",
		columns: []string{
			"feature", "level", "metadata version", "brokers:brokerLevels", "controllers:controllerLevels",
		},
	},
	{
		name:     "tokens",
		short:    "List delegation tokens",
		rows:     tokenRows,
		nameHelp: "a token ID, or the principal of an owner or requester, such as User:alice",
		columns: []string{
			"id:tokenId", "owner", "requester", "renewers", "issued", "expires", "max:latestExpiry",
		},
		wideOnly: []string{"requester", "max"},
	},
}
