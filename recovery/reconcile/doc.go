// Package reconcile makes recovered cluster metadata agree with the brokers' disks. It
// performs no I/O, other than loading inventories that the caller keeps on disk to save
// memory.
//
// A recovered metadata log can be wrong about topic data in three ways:
//
//   - It considers lost brokers to be in sync.
//   - It is older than the disks, so its ISRs are outdated and it lacks newer topics.
//   - It is current, but an in-sync replica lost unflushed records in a power failure.
//
// Kafka elects any in-sync replica without looking at its log, and the followers then
// truncate their logs to match. It also marks replicas that the metadata lacks as stray.
// Each of these faults therefore destroys records that survived the disaster (observed on
// 3.9.2 and 4.3.1).
//
// [Reconcile] takes the metadata and an [Inventory] of each surviving broker:
//
//	metadata ────┐                ┌─► topics to adopt
//	inventories ─┼─► Reconcile ───┼─► the new state of every partition
//	dead nodes ──┘                └─► which topic records are lost, and how certainly
//
// Replicas are ranked as Kafka ranks logs: by the leader epoch of the last record batch,
// and then by end offset. Only the best replicas remain eligible to become leader. A replica
// whose older segments were deleted ranks last, and is fetched again; see [Refetch].
package reconcile
