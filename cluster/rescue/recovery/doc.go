// Package recovery rebuilds a KRaft quorum that has permanently lost its majority.
//
// [NewPlan] ranks the surviving copies of the metadata log and reports what may be lost,
// based on the analysis of package copies. It also plans the seed: a log directory with
// the recovered metadata log, with which one node can be elected leader. [Plan.Work]
// returns the files of the seed for package stage to write.
//
// The seed is then installed on every stopped node. [Rollout.ReadMachine] and [Rollout.Examine] reduce a
// node's disks to a [NodeState], [Rollout.Decide] chooses what happens to each node, [Rollout.Stage] and
// [Rollout.Commit] change the disks, and [Rollout.Conclude] says which nodes may start. Package install
// connects these steps, and docs/contributing/recovery-design.md explains them.
//
// # Where to start reading
//
// Read [Plan] in plan.go, and then [NewPlan] in planner.go, which calls each decision in order.
// The other files follow the steps of a recovery:
//
//   - Planning: source_log.go chooses the log, quorum.go and voters.go form the new quorum, and
//     recovered_log.go builds the seed. Package reconcile decides about the partitions.
//   - Planning without any metadata log: rebuild.go, then rebuild_*.go.
//   - Reviewing: package plantext prints the plan, and consent.go lists the risks to accept.
//   - Applying: machine.go, node_state.go, decide.go, install.go and outcome.go, in that order.
//   - Verifying: package verification.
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
