// Package recovery rebuilds a KRaft quorum that has permanently lost its majority.
//
// [NewPlan] ranks the surviving copies of the metadata log and reports what may be lost,
// based on the analysis of package copies. It also plans the seed: a log directory with
// the recovered metadata log, with which one node can be elected leader. [Plan.Work]
// returns the files of the seed for package stage to write.
//
// After that, the nodes are brought back one step at a time. [Plan.ReadMachine] reads the state of
// a [Machine], and [Plan.ReadCluster] reads the state of the [Cluster] from its leader. From these,
// [Plan.Turn] derives the next step, which is carried out by [Plan.InstallSeed], by
// [Plan.SetAsideLog] or by the operator. Progress is not stored, except that
// [Plan.MarkSeedUsed] keeps the seed from being installed twice.
// docs/contributing/recovery-design.md explains the steps and their order.
//
// # Why returning nodes can safely follow the seed
//
// In Raft, an offset and an epoch identify a single record, because each epoch has at most
// one leader. If the recovery appended its records in an existing epoch, a node with a
// longer log would mistake them for its own records. They are therefore appended in a new
// epoch: the next multiple of one million after the highest epoch that any copy has seen.
// A node with a longer log then learns from its first fetch that its last epoch ends
// earlier on the leader, and truncates its log (KIP-595).
//
// The quorum-state of the seed is in the same new epoch and has no vote, so the node cannot
// vote again in any epoch in which it has already voted.
package recovery
