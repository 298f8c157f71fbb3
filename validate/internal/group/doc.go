// Package group divides nodes into clusters.
//
// No configuration names its cluster, so [Clusters] infers it from the files that define the nodes, and
// from the quorums, IDs and ZooKeeper servers that the nodes refer to.
package group
