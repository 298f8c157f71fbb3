package image

import "strconv"

// The types of resources that have configurations
// (org.apache.kafka.common.config.ConfigResource.Type).
const (
	TopicConfig         int8 = 2
	BrokerConfig        int8 = 4
	BrokerLoggerConfig  int8 = 8
	ClientMetricsConfig int8 = 16
	GroupConfig         int8 = 32
)

// The quotas that Kafka supports for users and clients, and for IP addresses.
var (
	ClientQuotaKeys = []string{
		"consumer_byte_rate", "controller_mutation_rate", "producer_byte_rate", "request_percentage",
	}
	IPQuotaKeys = []string{"connection_creation_rate"}
)

// The SCRAM mechanisms (org.apache.kafka.clients.admin.ScramMechanism).
const (
	ScramSHA256 int8 = 1
	ScramSHA512 int8 = 2
)

// The states that a migration from ZooKeeper records; see [MigrationStates].
const (
	StateMigration     int8 = 1
	StatePreMigration  int8 = 2
	StatePostMigration int8 = 3
)

// The names of the values of Kafka's enumerations. The index or key of a name is the
// number that metadata records store. Callers must not modify these variables.
var (
	// Mechanisms are the names of SCRAM mechanisms.
	Mechanisms = map[int8]string{ScramSHA256: "SCRAM-SHA-256", ScramSHA512: "SCRAM-SHA-512"}

	// MigrationStates are the states of the migration from ZooKeeper by number
	// (org.apache.kafka.metadata.migration.ZkMigrationState).
	MigrationStates = []string{"NONE", "MIGRATION", "PRE_MIGRATION", "POST_MIGRATION", "ZK"}

	// securityProtocols are the names of the security protocols by ID.
	securityProtocols = []string{"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"}

	// ResourceTypes is org.apache.kafka.common.resource.ResourceType by number.
	ResourceTypes = []string{
		"UNKNOWN", "ANY", "TOPIC", "GROUP", "CLUSTER", "TRANSACTIONAL_ID", "DELEGATION_TOKEN", "USER",
	}

	// PatternTypes is org.apache.kafka.common.resource.PatternType by number.
	PatternTypes = []string{"UNKNOWN", "ANY", "MATCH", "LITERAL", "PREFIXED"}

	// Operations is org.apache.kafka.common.acl.AclOperation by number.
	Operations = []string{
		"UNKNOWN", "ANY", "ALL", "READ", "WRITE", "CREATE", "DELETE", "ALTER", "DESCRIBE",
		"CLUSTER_ACTION", "DESCRIBE_CONFIGS", "ALTER_CONFIGS", "IDEMPOTENT_WRITE",
		"CREATE_TOKENS", "DESCRIBE_TOKENS", "TWO_PHASE_COMMIT",
	}

	// Permissions is org.apache.kafka.common.acl.AclPermissionType by number.
	Permissions = []string{"UNKNOWN", "ANY", "DENY", "ALLOW"}

	// RecoveryStates are the names of [Recovered] and [Recovering].
	RecoveryStates = []string{"RECOVERED", "RECOVERING"}
)

// EnumName returns names[number] for an enumeration such as [Operations]. A number out of
// range yields the first name, which is UNKNOWN in the ACL enumerations.
func EnumName(names []string, number int8) string {
	if number < 0 || int(number) >= len(names) {
		return names[0]
	}
	return names[number]
}

// ProtocolName returns the name of a security protocol. It returns "" for a negative ID,
// which marks an unknown protocol in [Endpoint], and the ID in decimal if it has no name.
func ProtocolName(id int16) string {
	if id < 0 {
		return ""
	}
	if int(id) >= len(securityProtocols) {
		return strconv.Itoa(int(id))
	}
	return securityProtocols[id]
}
