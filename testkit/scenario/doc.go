// Package scenario expands the input files of a scenario into a [facts.Cluster]. The scenarios
// are the txtar files in diagnose/check/testdata/scenarios.
//
// # Sections
//
// A scenario starts with a comment, which is followed by these sections:
//
//   - "facts.yaml" has the differences from a healthy cluster.
//   - "all.properties", "node1.properties" and so on have optional settings for all nodes or for
//     one node. $ID stands for the node ID, and "# unset KEY" removes a default setting.
//   - "ensure", "preflight" and "doctor" have the expected result of the command. The name of
//     the first can be followed by --strict, --allow=TOKEN and --recovery-plan[=PARTITIONS],
//     which lists the losses that the plan accepts. The last shows the findings before they are grouped.
//   - "doctor report" has the text that doctor prints. Every scenario with a "doctor" section
//     has one.
//
// # Defaults
//
// The cluster runs Kafka 4.3 with the static voters 1, 2 and 3, which are also brokers. Node 1
// has the host kafka1 and the log directory /data/1. Partition orders-0 is in sync on all three
// brokers and ends at offset 1000.
//
// The command ensure sees only the node with the lowest ID, and treats its configuration and
// Kafka version as assumed. It sees liveMetadata only if the declarations of a check make it
// query the controllers; see the field Provisional of check.Check.
//
// # Facts
//
// facts.yaml has the keys of the JSON form of [facts.Cluster]. This package defines the keys of
// the metadata and the key stores. Maps are merged with the defaults, null removes a default,
// and an unknown key is an error. A fact has one of three forms:
//
//	kafkaVersion: "4.1"
//	kafkaVersion: {assumed: "4.1", assumption: the node runs Kafka 4.1}
//	liveMetadata: {unknown: {cause: unreachable, message: connection refused}}
//
// These shorthands exist only in scenarios:
//
//   - "nodes", "directories" and "replicas" are maps keyed by node ID, path and TOPIC-PARTITION.
//     Only the listed nodes are checked.
//   - "voters: [1]" sets the static voters.
//   - "metadata" changes the cluster metadata in every node's log and in liveMetadata.
//   - "liveMetadata: {}" means that the cluster is running, with that metadata. Once a quorum has
//     a leader, the unfenced brokers that it lists answer, unless the scenario has "contacts".
//   - "roles: controller" sets a node's process.roles. By default, a voter has both roles and
//     any other node is a broker.
//   - "disk" is the state of a node's disks, or of one directory: used (the default), empty,
//     formatted (but never used) or planned (ensure is about to format it).
//   - "onlyDirectories: true" passes a node as its log directories, without its configuration.
//   - "imageClusterId" is the CLUSTER_ID of a node's image, and "encodingFaults" maps the path of a
//     directory to the fault in the encoding of its meta.properties.
//   - "$orders" is a UUID that is derived from a name. The cluster ID is $cluster, and the ID
//     of /data/1 is $data-1.
//   - "$certificate kafka1 2026-05-01" is a certificate for a host, with an optional expiry
//     date. Its issuer is "$certificate ca".
//
// # Recordings
//
// The scenarios in diagnose/start/testdata/starts come from real clusters. [Record] writes their facts
// in full, so they have neither defaults nor shorthands.
package scenario
