// Package replicadiff compares the replicas in brokers' log directories with the cluster
// metadata. It performs no I/O: its inputs are [facts.Directory] values and a metadata
// image.
//
// [Compare] lists every replica that does not match the metadata, whether or not the
// mismatch is harmful. Recovery and restore plans include that list. The checks in packages
// start and health build on the same functions, and report only the mismatches that cause harm.
//
// The package also writes the Kafka commands that keep a partition's records when its last
// in-sync replica is lost; see [Cluster.ErasedPartitions] and [Cluster.ElectPeerFix].
package replicadiff
