package views

// This file defines the views. Each Rows function must produce its cells in the order of the columns.
//
// Lists of listeners are hidden instead of shortened: without its middle, a list of two listeners looks like
// one listener with the wrong protocol.

// Topics lists the topics.
var Topics = &View{
	Name:                "topics",
	Noun:                "topics",
	Rows:                topicRows,
	NeedsPartitions:     true,
	HasTopicFilter:      true,
	HasPartitionFilters: true,
	Columns: []Column{
		{Heading: "TOPIC", Key: "topic", fromBroker: BasicState},
		{Heading: "ID", Key: "topicId", fromBroker: BasicState, HideOrder: 1},
		{Heading: "PARTITIONS", Key: "partitionCount", fromBroker: BasicState},
		{Heading: "REPLICATION", Key: "replication", fromBroker: BasicState},
		{Heading: "OFFLINE", Key: "offlineCount", fromBroker: BasicState},
		{Heading: "UNDER REPLICATED", Key: "underReplicatedCount", fromBroker: BasicState},
		{Heading: "REASSIGNING", Key: "reassigningCount", fromBroker: Reassignments, HideOrder: 3},
		{Heading: "CONFIGS", Key: "configCount", fromBroker: TopicConfigs, HideOrder: 2},
	},
}

// Partitions lists the partitions.
var Partitions = &View{
	Name:                "partitions",
	Noun:                "partitions",
	Rows:                partitionRows,
	rowsApplyingTo:      partitionsInDirectory,
	ListsPartitions:     true,
	NeedsPartitions:     true,
	HasTopicFilter:      true,
	HasPartitionFilters: true,
	Columns: []Column{
		{Heading: "TOPIC", Key: "topic", fromBroker: BasicState},
		{Heading: "PARTITION", Key: "partition", fromBroker: BasicState},
		{Heading: "LEADER", Key: "leader", fromBroker: BasicState},
		{Heading: "LEADER EPOCH", Key: "leaderEpoch", fromBroker: BasicState, HideOrder: 1},
		{Heading: "REPLICAS", Key: "replicas", fromBroker: BasicState},
		{Heading: "ISR", Key: "isr", fromBroker: BasicState},
		{Heading: "ELR", Key: "elr", fromBroker: EligibleLeaders},
		{Heading: "ADDING", Key: "adding", fromBroker: Reassignments, wideOnly: true},
		{Heading: "REMOVING", Key: "removing", fromBroker: Reassignments, wideOnly: true},
		{Heading: "STATE", Key: "state", fromBroker: BasicState},
		{Heading: "FROM", Key: "fromReplicas", fromBroker: BasicState, HideOrder: 2, describesReassignment: true},
		{Heading: "TO", Key: "toReplicas", fromBroker: BasicState, HideOrder: 3, describesReassignment: true},
		{Heading: "WAITS FOR", Key: "waitsFor", fromBroker: BasicState, describesReassignment: true},
		{Heading: "DIRECTORIES", Key: "directoryIds", wideOnly: true, hasDirectories: true},
	},
}

// Brokers lists the brokers.
var Brokers = &View{
	Name:            "brokers",
	Noun:            "brokers",
	Rows:            brokerRows,
	NeedsPartitions: true,
	Columns: []Column{
		{Heading: "ID", Key: "nodeId", fromBroker: BasicState},
		{Heading: "EPOCH", Key: "brokerEpoch"},
		{Heading: "STATE", Key: "state", fromBroker: BasicState},
		{Heading: "RACK", Key: "rack", fromBroker: BasicState},
		{Heading: "LISTENERS", Key: "listeners", fromBroker: BasicState, HideOrder: 2},
		{Heading: "DIRECTORIES", Key: "directoryCount", HideOrder: 1},
		{Heading: "LEADS", Key: "leaderCount", fromBroker: BasicState},
		{Heading: "REPLICAS", Key: "replicaCount", fromBroker: BasicState},
		{Heading: "METADATA VERSIONS", Key: "metadataVersions", wideOnly: true},
		{Heading: "INCARNATION", Key: "incarnation", wideOnly: true},
	},
}

// Controllers lists the controllers.
var Controllers = &View{
	Name: "controllers",
	Noun: "controllers",
	Rows: controllerRows,
	Columns: []Column{
		{Heading: "ID", Key: "nodeId"},
		{Heading: "STATE", Key: "state"},
		{Heading: "LISTENERS", Key: "listeners", HideOrder: 3},
		{Heading: "METADATA VERSIONS", Key: "metadataVersions", HideOrder: 2},
		{Heading: "MIGRATION READY", Key: "migrationReady", HideOrder: 1},
		{Heading: "INCARNATION", Key: "incarnation", wideOnly: true},
	},
}

// Voters lists the voters.
var Voters = &View{
	Name: "voters",
	Noun: "voters",
	Rows: voterRows,
	Columns: []Column{
		{Heading: "ID", Key: "nodeId", fromBroker: BasicState},
		{Heading: "DIRECTORY", Key: "directoryId", fromBroker: BasicState},
		{Heading: "ENDPOINTS", Key: "endpoints", fromBroker: BasicState, HideOrder: 2},
		{Heading: "KRAFT VERSIONS", Key: "kraftVersions", HideOrder: 1},
		{Heading: "LEADER", Key: "isLeader", fromBroker: BasicState},
	},
}

// Configs lists the dynamic configurations.
var Configs = &View{
	Name:           "configs",
	Noun:           "dynamic configurations",
	Rows:           configRows,
	rowsApplyingTo: configsApplyingTo,
	HasTopicFilter: true,
	Columns: []Column{
		{Heading: "TYPE", Key: "type"},
		{Heading: "RESOURCE", Key: "resource"},
		{Heading: "KEY", Key: "key"},
		{Heading: "VALUE", Key: "value", IsElastic: true},
	},
}

// Quotas lists the quotas.
var Quotas = &View{
	Name:           "quotas",
	Noun:           "quotas",
	Rows:           quotaRows,
	rowsApplyingTo: quotasApplyingTo,
	Columns: []Column{
		{Heading: "USER", Key: "user", hasUsers: true},
		{Heading: "CLIENT", Key: "client"},
		{Heading: "IP", Key: "ip"},
		{Heading: "QUOTA", Key: "quota"},
		{Heading: "VALUE", Key: "value", IsElastic: true},
	},
}

// Users lists the SCRAM users.
var Users = &View{
	Name: "users",
	Noun: "SCRAM users",
	Rows: userRows,
	Columns: []Column{
		{Heading: "USER", Key: "user", hasUsers: true},
		{Heading: "MECHANISM", Key: "scramMechanism"},
		{Heading: "ITERATIONS", Key: "iterations"},
		{Heading: "SALT", Key: "salt"},
		{Heading: "STORED KEY", Key: "storedKey"},
		{Heading: "SERVER KEY", Key: "serverKey"},
	},
}

// ACLs lists the ACLs.
var ACLs = &View{
	Name:           "acls",
	Noun:           "ACLs",
	Rows:           aclRows,
	rowsApplyingTo: aclsApplyingTo,
	ListsACLs:      true,
	Columns: []Column{
		{Heading: "PRINCIPAL", Key: "principal"},
		{Heading: "PERMISSION", Key: "permission"},
		{Heading: "OPERATION", Key: "operation"},
		{Heading: "TYPE", Key: "type"},
		{Heading: "RESOURCE", Key: "resource"},
		{Heading: "PATTERN", Key: "pattern"},
		{Heading: "HOST", Key: "host"},
		{Heading: "ID", Key: "aclId", wideOnly: true},
	},
}

// Features lists the features.
var Features = &View{
	Name: "features",
	Noun: "features",
	Rows: featureRows,
	Columns: []Column{
		{Heading: "FEATURE", Key: "feature", fromBroker: BasicState},
		{Heading: "LEVEL", Key: "level", fromBroker: BasicState},
		{Heading: "METADATA VERSION", Key: "metadataVersion", fromBroker: BasicState},
		{Heading: "BROKERS", Key: "brokerLevels", fromBroker: BasicState},
		{Heading: "CONTROLLERS", Key: "controllerLevels", fromBroker: BasicState},
	},
}

// Tokens lists the delegation tokens.
var Tokens = &View{
	Name: "tokens",
	Noun: "delegation tokens",
	Rows: tokenRows,
	Columns: []Column{
		{Heading: "ID", Key: "tokenId"},
		{Heading: "OWNER", Key: "owner", hasUsers: true},
		{Heading: "REQUESTER", Key: "requester", hasUsers: true, wideOnly: true},
		{Heading: "RENEWERS", Key: "renewers", hasUsers: true},
		{Heading: "ISSUED", Key: "issued", HideOrder: 1},
		{Heading: "EXPIRES", Key: "expires"},
		{Heading: "MAX", Key: "latestExpiry", wideOnly: true},
	},
}
