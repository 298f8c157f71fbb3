package manifest

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/release"
)

// families are the images we know.
//
// Sources: KIP-975 and core/src/main/scala/kafka/docker/KafkaDockerWrapper.scala of apache/kafka; confluentinc/kafka-images
// and dub.py of confluent-docker-utils; bitnami/containers, libkafka.sh and kafka-env.sh of 3.x and 4.0.
var families = []*family{
	{
		names:          []string{"apache/kafka", "apache/kafka-native"},
		scripts:        []string{"/etc/kafka/docker/run", "/etc/kafka/docker/launch"},
		mounts:         []string{"/mnt/shared/config", "/opt/kafka/config"},
		cluster:        []string{"CLUSTER_ID"},
		defaultCluster: "5L6g3nShT-eMCtK--X86sw",
		prefix:         "KAFKA_",
		translate:      scriptProperties,
		appends:        true,
		shipped:        "apache.properties",
		requires:       scriptRequirements,
		volumes:        []string{"/etc/kafka/secrets", "/var/lib/kafka/data", "/mnt/shared/config"},
		lastZooKeeper:  "3.9.1",
		user:           1000,
	},
	{
		names:         []string{"confluentinc/cp-kafka", "confluentinc/cp-server"},
		scripts:       []string{"/etc/confluent/docker/run", "/etc/confluent/docker/launch"},
		mounts:        []string{"/etc/kafka"},
		confluent:     true,
		cluster:       []string{"CLUSTER_ID"},
		prefix:        "KAFKA_",
		translate:     confluentProperties,
		requires:      slices.Concat(confluentRequirements, scriptRequirements),
		volumes:       []string{"/var/lib/kafka/data", "/etc/kafka/secrets"},
		lastZooKeeper: "7.9.1",
		user:          1000,
	},
	{
		names:         []string{"bitnami/kafka", "bitnamilegacy/kafka", "bitnamisecure/kafka"},
		scripts:       []string{"/opt/bitnami/scripts/kafka/run.sh", "/opt/bitnami/scripts/kafka/entrypoint.sh"},
		mounts:        []string{"/bitnami/kafka/config", "/opt/bitnami/kafka/config", "/opt/bitnami/kafka/conf"},
		cluster:       []string{"KAFKA_CLUSTER_ID", "KAFKA_KRAFT_CLUSTER_ID"},
		filledIn:      []string{"process.roles", "node.id", "controller.quorum.voters", "listeners", "controller.listener.names"},
		prefix:        "KAFKA_CFG_",
		translate:     bitnamiProperties,
		lastZooKeeper: "3.9",
		user:          1001,
	},
	{
		names:         []string{confluentLocal},
		scripts:       []string{"/etc/confluent/docker/run", "/etc/confluent/docker/launch"},
		mounts:        []string{"/etc/kafka"},
		confluent:     true,
		cluster:       []string{"CLUSTER_ID"},
		prefix:        "KAFKA_",
		translate:     localProperties,
		requires:      slices.Concat(confluentRequirements, scriptRequirements),
		volumes:       []string{"/var/lib/kafka/data", "/etc/kafka/secrets"},
		lastZooKeeper: "7.9.1",
		user:          1000,
	},
}

const (
	inListeners = "Remove the variable, and set the address in KAFKA_ADVERTISED_LISTENERS instead."
	inSecrets   = "Set the variable to the name of the file in /etc/kafka/secrets."
	loginFile   = "Set KAFKA_OPTS to -Djava.security.auth.login.config=FILE, or to a single space if you " +
		"use *_SASL_JAAS_CONFIG variables."
)

// scriptRequirements are what the start scripts of apache/kafka and cp-kafka have in common.
//
// Source: docker/resources/common-scripts/configure of apache/kafka, 3.7.0 to trunk.
var scriptRequirements = []requirement{
	{
		variable: "KAFKA_ADVERTISED_LISTENERS", forbidden: true, when: isController,
		fix: "Remove KAFKA_ADVERTISED_LISTENERS from the controller.",
	},
	{variable: "KAFKA_SSL_KEYSTORE_FILENAME", when: advertisesSSL, fix: inSecrets},
	{variable: "KAFKA_SSL_KEY_CREDENTIALS", when: advertisesSSL, fix: inSecrets},
	{variable: "KAFKA_SSL_KEYSTORE_CREDENTIALS", when: advertisesSSL, fix: inSecrets},
	{variable: "KAFKA_SSL_TRUSTSTORE_FILENAME", when: wantsClients, fix: inSecrets},
	{variable: "KAFKA_SSL_TRUSTSTORE_CREDENTIALS", when: wantsClients, fix: inSecrets},
	{variable: "KAFKA_OPTS", when: advertisesSASL, fix: loginFile},
	{
		variable: "KAFKA_CONTROLLER_QUORUM_VOTERS", releases: release.Since(release.V3_9).Contains, when: isDynamic,
		fix: "List the controllers in KAFKA_CONTROLLER_QUORUM_VOTERS. The image formats storage only for " +
			"a static quorum.",
	},
}

// confluentRequirements are what those of cp-kafka and cp-server ask for besides.
//
// Source: kafka/include/etc/confluent/docker/configure of confluentinc/kafka-images, tags v7.3.0 to v8.2.0.
var confluentRequirements = []requirement{
	{
		variable: "KAFKA_ZOOKEEPER_CONNECT", releases: release.Until(release.V3_3).Contains,
		fix: "Use image version 7.4 or later. The start script of this version supports only ZooKeeper.",
	},
	{
		variable: "KAFKA_PROCESS_ROLES", releases: release.Since(release.V4_0).Contains,
		fix: "Set KAFKA_PROCESS_ROLES, for example to broker,controller for a combined node.",
	},
	{
		variable: "CLUSTER_ID", releases: release.Range{Since: release.V3_4, Until: release.V4_0}.Contains,
		when: isKRaft,
		fix:  "Generate an ID with kraftctl random-uuid, and set CLUSTER_ID to that ID on all nodes.",
	},
	{
		variable: "KAFKA_ADVERTISED_LISTENERS", when: serves,
		fix: "Set KAFKA_ADVERTISED_LISTENERS to the addresses that clients and other brokers connect to.",
	},
	{variable: "KAFKA_ADVERTISED_PORT", forbidden: true, fix: inListeners},
	{variable: "KAFKA_ADVERTISED_HOST", forbidden: true, fix: inListeners},
	{variable: "KAFKA_HOST", forbidden: true, fix: inListeners},
	{variable: "KAFKA_PORT", forbidden: true, fix: inListeners},
}

// launcher are variables of Kafka's start scripts, and inputs of the images' scripts: no properties.
var launcher = []string{
	"KAFKA_VERSION", "KAFKA_HEAP_OPT", "KAFKA_HEAP_OPTS", "KAFKA_LOG4J_OPTS", "KAFKA_OPTS", "KAFKA_JMX_OPTS", "KAFKA_JMX_PORT",
	"KAFKA_JMX_HOSTNAME", "KAFKA_JVM_PERFORMANCE_OPTS", "KAFKA_GC_LOG_OPTS", "KAFKA_LOG4J_ROOT_LOGLEVEL", "KAFKA_LOG4J_LOGGERS",
	"KAFKA_TOOLS_LOG4J_LOGLEVEL", "KAFKA_HOME", "KAFKA_DEBUG",
	"KAFKA_SSL_KEYSTORE_FILENAME", "KAFKA_SSL_KEYSTORE_CREDENTIALS", "KAFKA_SSL_KEY_CREDENTIALS",
	"KAFKA_SSL_TRUSTSTORE_FILENAME", "KAFKA_SSL_TRUSTSTORE_CREDENTIALS",
}

// bitnamiAliases are variables that stand for KAFKA_CFG_ and the rest of their name, besides those in bitnamiRenamed.
var bitnamiAliases = strings.Fields(`
	ADVERTISED_LISTENERS BROKER_ID NODE_ID CONTROLLER_QUORUM_VOTERS PROCESS_ROLES DEFAULT_REPLICATION_FACTOR DELETE_TOPIC_ENABLE
	INTER_BROKER_LISTENER_NAME LISTENERS LISTENER_SECURITY_PROTOCOL_MAP LOG_DIRS LOG_FLUSH_INTERVAL_MESSAGES LOG_FLUSH_INTERVAL_MS
	LOG_MESSAGE_FORMAT_VERSION LOG_RETENTION_BYTES LOG_RETENTION_CHECK_INTERVALS_MS LOG_RETENTION_HOURS LOG_SEGMENT_BYTES
	MESSAGE_MAX_BYTES NUM_IO_THREADS NUM_NETWORK_THREADS NUM_PARTITIONS NUM_RECOVERY_THREADS_PER_DATA_DIR
	OFFSETS_TOPIC_REPLICATION_FACTOR SOCKET_RECEIVE_BUFFER_BYTES SOCKET_REQUEST_MAX_BYTES SOCKET_SEND_BUFFER_BYTES
	SSL_ENDPOINT_IDENTIFICATION_ALGORITHM TRANSACTION_STATE_LOG_MIN_ISR TRANSACTION_STATE_LOG_REPLICATION_FACTOR
	ZOOKEEPER_CONNECT ZOOKEEPER_CONNECTION_TIMEOUT_MS AUTO_CREATE_TOPICS_ENABLE`)

// bitnamiRenamed are older names of variables.
var bitnamiRenamed = map[string]string{
	"KAFKA_LOGS_DIRS":                    "KAFKA_CFG_LOG_DIRS",
	"KAFKA_SEGMENT_BYTES":                "KAFKA_CFG_LOG_SEGMENT_BYTES",
	"KAFKA_MAX_MESSAGE_BYTES":            "KAFKA_CFG_MESSAGE_MAX_BYTES",
	"KAFKA_ZOOKEEPER_CONNECT_TIMEOUT_MS": "KAFKA_CFG_ZOOKEEPER_CONNECTION_TIMEOUT_MS",
}

// bitnamiCommands are variables whose value is the output of a command in the container.
var bitnamiCommands = map[string]string{
	"KAFKA_NODE_ID_COMMAND":                  "node.id",
	"KAFKA_BROKER_ID_COMMAND":                "broker.id",
	"BROKER_ID_COMMAND":                      "broker.id",
	"KAFKA_CONTROLLER_QUORUM_VOTERS_COMMAND": "controller.quorum.voters",
}

// strimziOwn are prefixes of keys the operator sets itself; it drops them from spec.kafka.config, but for those in
// strimziAllowed. Source: KafkaClusterSpec.FORBIDDEN_PREFIXES of Strimzi.
var strimziOwn = []string{
	"listeners", "advertised.", "broker.", "listener.", "host.name", "port", "inter.broker.listener.name", "sasl.", "ssl.",
	"security.", "password.", "log.dir", "zookeeper.connect", "zookeeper.set.acl", "zookeeper.ssl", "zookeeper.clientCnxnSocket",
	"authorizer.", "super.user", "cruise.control.metrics.topic", "cruise.control.metrics.reporter.bootstrap.servers",
	"node.id", "process.roles", "controller.", "metadata.log.dir",
}

var strimziAllowed = []string{
	"zookeeper.connection.timeout.ms", "sasl.server.max.receive.size", "ssl.cipher.suites", "ssl.protocol", "ssl.enabled.protocols",
	"ssl.secure.random.implementation", "controller.quorum.election.backoff.max.ms", "controller.quorum.election.timeout.ms",
	"controller.quorum.fetch.timeout.ms", "cruise.control.metrics.topic.num.partitions",
	"cruise.control.metrics.topic.replication.factor", "cruise.control.metrics.topic.retention.ms",
	"cruise.control.metrics.topic.auto.create.retries", "cruise.control.metrics.topic.auto.create.timeout.ms",
	"cruise.control.metrics.topic.min.insync.replicas",
}
