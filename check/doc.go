// Package check predicts what Kafka will do when nodes start, and decides whether a
// node may be started. It performs no I/O: its only input is a [collect.Cluster].
//
//	collect.Cluster ──► Run ──► Report ──► DecideStart ──► format, start, wait or refuse
//
// Kafka accepts many configurations with which it later fails or loses data. No single file
// shows such a problem, so [Run] simulates the start of all given nodes. It follows the
// order in which Kafka itself meets problems:
//
//	each node      configuration, log directories, metadata log, listeners   the node exits
//	controllers    who can be elected leader, and with which log             no leader, or a stale one
//	brokers        authentication, registration, loading the logs            the broker waits or exits
//	partitions     who becomes leader, and which records it lacks            records are deleted
//
// # Checks
//
// Each file named check_*.go holds a check: its rules, the kinds of facts that it needs,
// and a function. The framework, not the check, deals with uncertainty:
//
//   - If a needed fact is unknown, the check is skipped and listed in [Report.NotChecked].
//   - If a needed fact is only assumed, an error is downgraded to a warning that states
//     the assumption, and the simulation continues as if the node had not failed.
//   - If a check panics, it is listed as not checked, and the other checks still run.
//
// A finding that predicts irreversible harm is also recorded as a [Hazard]. Only hazards
// make [DecideStart] block a node.
//
// # Diagnosis
//
// Further checks, which only doctor runs, examine what is wrong with running or stopped nodes
// now. [Diagnose] runs all checks on the clusters of a [collect.Survey], and groups each
// finding under the finding that causes it.
//
// The predicted behavior was observed on released Kafka versions, or read in the Kafka
// class that a comment names. docs/contributing/new-check.md explains how to add a check.
package check
