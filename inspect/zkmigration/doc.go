// Package zkmigration reads the state of a migration from ZooKeeper to KRaft (KIP-866) from
// metadata logs and configuration files.
//
//	metadata logs ──► most recent log ──► History ─────┐
//	configuration files ──► ReadConfig ──► Config ─────┼─► State
//	meta.properties files ─────────────────────────────┘
//
// # Stages
//
// The stage is derived from the last ZkMigrationStateRecord in the metadata log:
//
//	state in the log        stage          rollback
//	no record, or NONE (0)  none           nothing to undo
//	PRE_MIGRATION (2)       pre-migration  remove the controllers
//	MIGRATION (1)           dual-write     restart the brokers, delete the /controller znode
//	POST_MIGRATION (3)      finalised      impossible
//
// Kafka 3.4 wrote 1 where later versions write 2, and never recorded that the copy had
// finished (org.apache.kafka.metadata.migration.ZkMigrationState).
package zkmigration
