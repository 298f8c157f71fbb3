// Package backup copies the metadata of a Kafka node into an archive. It takes no lock,
// so the node can keep running.
//
// A backup contains the newest valid snapshot, the log from the segment that contains the
// snapshot's end offset up to the last complete batch, and a few small files:
//
//	meta.properties                               unchanged
//	bootstrap.checkpoint                          unchanged
//	__cluster_metadata-0/partition.metadata       unchanged
//	__cluster_metadata-0/leader-epoch-checkpoint  generated from the included batches
//	__cluster_metadata-0/quorum-state             unchanged
//	__cluster_metadata-0/*.checkpoint             unchanged
//	__cluster_metadata-0/*.log                    up to the last complete batch
//
// Indexes and producer snapshots are omitted. Kafka rebuilds them, because it recovers the
// entire metadata log at every start. If the log is corrupt, package copies determines
// which part of it is valid, as it does for 'kraftctl recover'.
//
// [Take] opens the files and passes a [Plan] to its caller, which writes the archive with
// [Plan.Write], reads it back and verifies it with [Verify]. The manifest of the archive
// contains a summary of the backup, the [Details].
//
// # Backing up a running node
//
// Files stay open until the archive is written, so they remain readable if the node
// deletes them. A new leader can still cause the node to truncate its log while it is
// being read, which the verification of the written archive detects. If any step fails
// because the node changed its files, [Take] starts over, a limited number of times.
package backup
