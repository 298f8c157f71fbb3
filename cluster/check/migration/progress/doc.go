// Package progress reports the progress of a migration from ZooKeeper to KRaft
// (KIP-866). The report contains the current stage, the records that were copied from
// ZooKeeper, the mode of each node, the blockers for the next stage, the rollback steps
// and the readiness for Kafka 4.0.
//
// [Examine] works offline, on metadata logs and configuration files. It never queries
// ZooKeeper, so it cannot see brokers or metadata that exist only there.
//
// # Data flow
//
//	logs, files ──► zkmigration.State ──► checks, steps ──► Report
//
// The checks are in package cluster/check/migration.
package progress
