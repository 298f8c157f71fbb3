// Package check is the framework for checks: pure functions that turn the facts in a
// [facts.Cluster] into findings. Neither this package nor a check performs I/O.
//
//	facts.Cluster ──► Run ──► Report ──► the policy of a command
//
// The checks are in the packages below this one, by subject:
//
//	start     what Kafka will do when nodes start, and the decision of ensure
//	health    what is wrong now, and which finding causes which
//	migration what blocks the next stage of a migration from ZooKeeper
//	impact    what becomes unavailable while nodes are down
//
// These packages have what the checks of several subjects share:
//
//	infer          conclusions from the facts
//	advice         fixes
//	clusterrules   rules
//	replicadiff    comparisons of log directories with the metadata
//	loadrules      the rules and fixes for a metadata log that Kafka cannot load
//	nodestate      the state that each node is in
//
// Package verdict decides whether a cluster is healthy, and status builds the overview that the
// command of that name prints. Package adapt fits the findings to the arguments of a command.
//
// A check does not know which command runs it. A command chooses a [Suite] of checks,
// collects the facts that they need, and calls [Run].
//
// # Checks
//
// A [Check] has its rules, the kinds of facts that it needs, and a function, which reads
// the facts from a [Pass] and reports to it. The framework, not the check, deals with
// uncertainty:
//
//   - If a needed fact is unknown, the check is skipped and listed in [Report.NotChecked].
//   - If the command did not collect a needed fact, the check is skipped without a notice.
//   - If a needed fact is only assumed, an error is downgraded to a warning that states
//     the assumption, and the simulation continues as if the node had not failed.
//   - If a check panics, it is listed as not checked, and the other checks still run.
//
// A finding that predicts irreversible harm is also recorded as a [Hazard].
//
// docs/contributing/new-check.md explains how to add a check.
package check
