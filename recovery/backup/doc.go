// Package backup saves a Kafka node to an archive. The node can keep running.
//
// An archive has these entries:
//
//	meta.properties           of the directory with the metadata log
//	bootstrap.checkpoint      if that directory has one
//	__cluster_metadata-0/…    the metadata log, if the node has one
//	kraftctl-facts.json       the node's log directories, its storage settings without secrets,
//	                          and whether it was running
//	kraftctl-replicas.bin     the replicas in each log directory; see [facts.ReplicasName]
//	kraftctl-manifest.json    see package archive; it contains the [Details]
//
// The entries kraftctl-facts.json and kraftctl-replicas.bin are called the facts. They exist
// only if the source is the disks of a node, and not a running cluster or another archive. A
// backup may come from a compromised machine, so [ondisk.ReadBackup] validates the facts,
// and no path in them is ever opened on the reader's machine.
//
// [ReadNode] gathers the facts. [Take] opens the files of the metadata log and passes a [Plan] to
// its caller, which writes the archive with [Plan.Write], reads it back and verifies it with
// [Verify].
//
// # Which files are included
//
// The metadata log of a stopped node, and any damaged log, is archived as it is. Every command
// then reaches the same conclusions from the archive as it would on the node itself.
//
// Any other log may change while it is read, so the archive has a consistent part of it: the newest
// snapshot, the segments from there to the last complete batch, and a leader-epoch-checkpoint that
// is generated from those batches. Indexes and producer snapshots are omitted, because their copies
// would not match the segments. Kafka rebuilds them at every start.
//
// # Backing up a running node
//
// Files stay open until the archive is written, so they remain readable if the node
// deletes them. A new leader can still cause the node to truncate its log while it is
// being read, which the verification of the written archive detects. If any step fails
// because the node changed its files, [Take] starts over, a limited number of times.
package backup
