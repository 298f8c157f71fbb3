// Package ensure prepares a node for a start of Kafka. It formats the log directories that
// need it, and keeps the node from starting if that would cause irreversible harm.
//
// [LoadNode] parses the node's configuration. [Run] then takes four steps:
//
//	plan     read the node's disks, and plan any formatting with package format
//	check    let package check judge the state that formatting would produce
//	wait     query the controllers again while other nodes have to start first
//	format   write the files, but only if the node may start
//
// The ensure command and 'recover apply' both call Run, and the format command calls [RefusePlan].
// The package reads no recovery plan. It learns which losses the operator has accepted from a
// [RecoveryMarker] on the node's disk.
package ensure
