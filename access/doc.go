// Package access has no code. The packages below it reach nodes and clusters, and read them.
//
//   - source opens an argument: a path, an archive, kafka://, ssh:// or k8s://.
//   - kafka speaks the Kafka protocol, and quorum inspects and changes the voters with it.
//   - collect turns opened arguments into the facts that the checks in diagnose need.
//   - clusterstate loads the metadata that inspect and export show.
package access
