// Package migration has the checks of a migration from ZooKeeper to KRaft (KIP-866): what
// blocks the next stage, and what deserves a warning.
//
// The checks read [facts.Cluster.Migration], because a node in ZooKeeper mode has none of
// the facts that the other checks read.
package migration
