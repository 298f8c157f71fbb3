// Package migration reports the progress of a migration from ZooKeeper to KRaft
// (KIP-866). The report contains the current stage, the records that were copied from
// ZooKeeper, the mode of each node, the blockers for the next stage, the rollback steps
// and the readiness for Kafka 4.0.
//
// [Examine] works offline, on metadata logs and configuration files. It never queries
// ZooKeeper, so it cannot see brokers or metadata that exist only there.
//
// # Data flow
//
//	metadata logs ──► most recent log ──► logHistory ──┐
//	configuration files ──► ReadConfig ──► Config ─────┼─► facts ──► rules, steps ──► Report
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
package migration
