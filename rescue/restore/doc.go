// Package restore creates a log directory from a backup, either for the node that was
// backed up or for another node.
//
// [NewPlan] makes every decision without writing anything. [Plan.Text] describes the plan,
// and [Plan.Work] returns the files for package stage to write. The segments and snapshots
// of the backup are restored unchanged, and meta.properties is written with the requested
// IDs.
//
// # Roles
//
// A static quorum identifies a voter by its node ID, and a dynamic quorum by its node ID
// and its directory ID (KIP-853). The requested IDs therefore determine the [Role] of the
// restored node, and with it the remaining decisions.
//
// # Epochs
//
// A restore is intended for a cluster without topic data; package recovery combines a
// backup with the brokers' disks. A restore cannot see those disks, though, so a voter gets
// one more segment, which starts a new Raft epoch and advances producer IDs, leader epochs
// and partition epochs (see [recovery.RestoreTail]). That segment is identical for every
// voter that is restored from the same backup. The voter's quorum-state is in the new
// epoch, without a leader or a vote.
//
// Any other node keeps the quorum-state of the backup if it keeps its identity. Otherwise,
// its quorum-state is in the next epoch, without a leader or a vote.
package restore
