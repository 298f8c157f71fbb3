// Package collect gathers the facts that kraftctl needs to diagnose Kafka nodes. It decides which
// nodes and addresses form a cluster, and in which order they are examined. Package ondisk reads the
// disks of the nodes, and package online queries the servers.
//
// The result is a [facts.Cluster], a plain value that package check examines without any
// further I/O:
//
//	source.Set ──► facts.Cluster ──► check.Run ──► findings ──► start.DecideStart
//
// [Collect] gathers the facts that a list of checks needs, [State] only the state of a cluster, and
// [Migration] the state of a migration from ZooKeeper.
//
// # Forms of a node
//
// A node yields the same facts about its disks
// whether it is a configuration file, log directories, an archive, a host or a pod. Without the
// file, [facts.Node.Config] is unknown, and [facts.Node.Layout] has what the disks show in its place. The
// inputs can belong to several clusters, so the [Result] has one Cluster for each.
//
// # Cost
//
// [Collect] reads only the [facts.Kinds] of facts that the caller requests. Of a replica's
// topic records, it reads only the end of the last segment. It reads several replicas at
// once, so the file system must be safe for concurrent use.
package collect
