// Package collect gathers the facts that kraftctl needs to diagnose Kafka nodes. It does
// all of the I/O for that purpose: it reads configuration files, log directories, metadata
// logs and key stores, and it queries running clusters.
//
// The result is a [Cluster], a plain value that package check examines without any
// further I/O:
//
//	files, network ──► collect.Cluster ──► check.Run ──► findings ──► start.DecideStart
//
// # Observed, assumed and unknown facts
//
// Collection does not fail. Whatever could not be determined is a [Fact] that is unknown,
// with a [Reason]. The distinction matters: "connection refused" is evidence that no
// controller is running, whereas "authentication failed" and "cannot create a temporary
// file" are not evidence of anything.
//
// A fact is assumed if it is probably true but was not seen. Examples are a Kafka version
// that was inferred from metadata.version, and a broker's own copy of the cluster
// metadata, which may be stale.
//
// # JSON
//
// A Cluster can be encoded as JSON and decoded on another machine, where the checks give
// the same results. The JSON contains secrets: the configuration files, the values of their
// config provider references, dynamic configurations and the stored keys of SCRAM users.
// Key stores contribute only their certificates.
//
// # Surveys
//
// [Collect] covers nodes that are about to start. A [Survey] adds what doctor needs: the
// Kafka processes on this machine, server logs, the readiness of each node, the state of
// the quorum, and log directories without a configuration. Its inputs can belong to
// several clusters, so it yields one [Cluster] for each.
//
// # Cost
//
// [Collect] reads only the [Kinds] of facts that the caller requests. Of a replica's
// topic records, it reads only the end of the last segment. It reads several replicas at
// once, so the file system must be safe for concurrent use.
package collect
