// Package load predicts how a Kafka release loads a node's metadata log: where the log ends
// after recovery, which metadata the node then has, and whether it fails on the way. Every
// command that makes such a prediction takes it from this package.
//
// [Predict] works in up to three steps:
//
//  1. It replays the files that the release loads, on the assumption that they are intact.
//  2. It looks for the damage that a replay does not reveal: a corrupt batch before the
//     snapshot, missing segments and corrupt state files.
//  3. Only if there is a sign of damage, it has package verify check all files. It then
//     simulates Kafka's log recovery, replays what remains, and explains each problem.
//
// A healthy log is therefore decoded once, from the point at which Kafka starts to load it.
// With [Options.AlwaysVerify], the first step takes its records from the verification.
// [Verify] runs only the last step, and does not replay a log whose files are valid.
//
// Whether a release supports each record is a question for package survey, which follows
// the first step as an [Observer].
package load
