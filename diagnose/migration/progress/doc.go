// Package progress reports the progress of a migration from ZooKeeper to KRaft
// (KIP-866). The report contains the current stage, the records that were copied from
// ZooKeeper, the mode of each node, the blockers for the next stage, and the rollback steps.
//
// [Examine] works on the facts from metadata logs, configuration files and running brokers.
// ZooKeeper is never queried, so brokers and metadata that exist only there are not seen.
//
// # Data flow
//
//	logs, files ──► zkmigration.State ──► checks, steps ──► Report
//
// The checks are in package diagnose/migration.
package progress
