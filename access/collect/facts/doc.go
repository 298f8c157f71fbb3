// Package facts defines what kraftctl knows about Kafka nodes and clusters. Package collect gathers
// the facts, and package check examines them.
//
// Start with fact.go and cluster.go for [Fact] and [Cluster], and with kinds.go for what a caller can request.
//
// # Observed, assumed and unknown facts
//
// Backup does not fail. Whatever could not be determined is a [Fact] that is unknown,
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
// A backup stores the facts about a node's disks as JSON; see [ondisk.Backup]. The JSON keys of
// the other facts are those of the test scenarios. Metadata and key stores have no JSON form.
package facts
