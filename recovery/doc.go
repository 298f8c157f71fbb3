// Package recovery rebuilds a KRaft quorum that has permanently lost its majority.
//
// [NewPlan] ranks the surviving copies of the metadata log and reports what may be lost,
// based on the analysis of package copies. It also plans the seed: a log directory with
// the recovered metadata log, with which one node can be elected leader. [Plan.Work]
// returns the files of the seed for package stage to write.
//
// The seed is then installed on every stopped node. [Rollout.ReadMachine] and [Rollout.Examine] reduce a
// node's disks to a [NodeState], [Rollout.Decide] chooses what happens to each node, [Rollout.Stage] and
// [Rollout.Commit] change the disks, and [Rollout.Conclude] says which nodes may start. Package apply
// connects these steps, and docs/contributing/recovery-design.md explains them.
//
// # Where to start reading
//
// Read [Plan] in plan.go, and then [NewPlan] in planner.go, which calls each decision in order.
// The other files follow the steps of a recovery:
//
//   - Choosing and reading the log: source_log.go, read.go and replay.go. Special cases are in
//     abandon.go, fatal_record.go, reset.go, restore.go and uninitialized.go.
//   - Forming the quorum: quorum.go, voters.go, endpoint.go and nodes.go.
//   - Comparing the brokers' disks: inventories.go calls package reconcile. The results are in
//     topic_data.go, replicas.go, retention.go, compaction.go, clients.go, start_offsets.go and
//     watermarks.go.
//   - Building the seed: recovered_log.go, then tail.go, advance.go and snapshot.go.
//   - Planning without any metadata log: rebuild.go, then rebuild_*.go and strays.go.
//   - Reviewing: metadata_loss.go, warnings.go, steps.go and consent.go. planfile.go hashes and
//     parses the plan, saved_plan.go reads it from disk, and package plantext prints it.
//   - Applying: machine.go, node_state.go, contradiction.go, decide.go, install.go, refetch.go and
//     outcome.go.
//   - Verifying: cluster.go, and package verification.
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
