// Package operate implements the commands that the help lists under "Operate": status, ready,
// quorum, restart-order and migration.
//
// The ready and quorum commands have a target, which is either a node's configuration file or
// the address of a cluster. They connect to the target, and call package cluster/quorum.
//
// The restart-order command repeats the prediction of "inspect impact" for each node, so it
// loads the cluster through package investigate.
package operate
