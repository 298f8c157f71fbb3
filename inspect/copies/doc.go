// Package copies determines which records of a metadata log are committed, and which of
// several nodes' copies of that log can be trusted. The commands "inspect compare" and
// "recover" both use it, so they never contradict each other.
//
// [Read] scans each log and returns a [Copy], which describes the valid part of the log:
// the most recent run of undamaged batches that a node could start from. [Assess]
// compares the copies and returns an [Assessment] with the best copy, the committed
// offsets and the voters whose logs are missing.
//
// # Evidence of a commit
//
// In Kafka's Raft protocol (KIP-595), an offset is committed when a majority of the
// voters has replicated it and the leader of the batch's own epoch knows that. No file
// records this, and a node's log can extend beyond the committed offsets. Three kinds of
// evidence remain:
//
//   - Snapshots contain only committed records, so every offset before the end of a
//     finished snapshot is committed.
//   - If a majority of the voters has the same batch of epoch E, and their quorum-state
//     files show no later epoch, they fetched the batch from the leader of E. That leader
//     wrote the batch, so it counts toward the majority even if it has reached a later epoch.
//   - If the logs of all voters are available, a batch that only a minority has cannot
//     have been committed.
//
// # The best copy
//
// The best copy is the one whose valid part ends in the highest epoch and, within that
// epoch, at the highest offset. A leader has every record that was committed in earlier
// epochs, and every log of an epoch is a prefix of its leader's log. The best copy
// therefore contains every committed record that any copy contains. This also holds for
// the copies of observers and dead voters, and for the valid part of a damaged copy.
//
// # Split brain
//
// These rules assume that voters keep what they have written. A voter whose directory was
// restored to an older state votes again in epochs in which it has already voted, so two
// histories can be committed. The files often prove this (see [Conflict]). No copy is
// trusted then, and the operator must choose one.
package copies
