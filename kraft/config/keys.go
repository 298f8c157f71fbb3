package config

// Configuration keys that identify a node and its quorum.
const (
	NodeIDKey    = "node.id"
	BrokerIDKey  = "broker.id"
	RackKey      = "broker.rack"
	RolesKey     = "process.roles"
	BootstrapKey = "controller.quorum.bootstrap.servers"
)

// VotersKey lists the voters of a static quorum.
const VotersKey = "controller.quorum.voters"

// AutoJoinKey makes a controller add itself to the voters whenever it is not one (Kafka 4.2 and later).
const AutoJoinKey = "controller.quorum.auto.join.enable"

// Configuration keys for listeners and their security.
const (
	ListenersKey           = "listeners"
	AdvertisedKey          = "advertised.listeners"
	ProtocolMapKey         = "listener.security.protocol.map"
	ControllerNamesKey     = "controller.listener.names"
	controlPlaneKey        = "control.plane.listener.name"
	earlyStartKey          = "early.start.listeners"
	InterBrokerKey         = "inter.broker.listener.name"
	InterBrokerProtocolKey = "security.inter.broker.protocol"
	BrokerMechanismKey     = "sasl.mechanism.inter.broker.protocol"
	ControllerMechanismKey = "sasl.mechanism.controller.protocol"
	EnabledMechanismsKey   = "sasl.enabled.mechanisms"
	AuthorizerKey          = "authorizer.class.name"
	SuperUsersKey          = "super.users"
	principalBuilderKey    = "principal.builder.class"
)

// Configuration keys that limit connections and requests.
const (
	queuedBytesKey      = "queued.max.request.bytes"
	requestBytesKey     = "socket.request.max.bytes"
	connectionsPerIPKey = "max.connections.per.ip"
	ipOverridesKey      = "max.connections.per.ip.overrides"
	authDelayKey        = "connection.failed.authentication.delay.ms"
	maxIdleKey          = "connections.max.idle.ms"
)

// Configuration keys for storage and replication.
const (
	LogDirsKey        = "log.dirs"
	LogDirKey         = "log.dir"
	MetadataDirKey    = "metadata.log.dir"
	cordonedKey       = "cordoned.log.dirs"
	dedupeBufferKey   = "log.cleaner.dedupe.buffer.size"
	cleanerThreadsKey = "log.cleaner.threads"
	tieredKey         = "remote.log.storage.system.enable"
	fetchWaitKey      = "replica.fetch.wait.max.ms"
	socketTimeoutKey  = "replica.socket.timeout.ms"
	replicaLagKey     = "replica.lag.time.max.ms"
)

// Configuration keys for ZooKeeper mode and the migration to KRaft.
const (
	ZooKeeperKey = "zookeeper.connect"
	MigrationKey = "zookeeper.metadata.migration.enable"
	IBPKey       = "inter.broker.protocol.version"
)

// Configuration keys for the group and share coordinators.
const (
	rebalanceProtocolsKey = "group.coordinator.rebalance.protocols"
	consumerAssignorsKey  = "group.consumer.assignors"
	shareAssignorsKey     = "group.share.assignors"
	streamsAssignorsKey   = "group.streams.assignors"
	streamsTagsKey        = "group.streams.rack.aware.assignment.tags"
	offsetsCodecKey       = "offsets.topic.compression.codec"
	offsetsReplicasKey    = "offsets.topic.replication.factor"
	requiredAcksKey       = "offsets.commit.required.acks"
	shareCodecKey         = "share.coordinator.state.topic.compression.codec"
)

// synonymOf maps a key to the key that Kafka treats as interchangeable with it.
var synonymOf = map[string]string{"node.id": "broker.id", "broker.id": "node.id"}
