// Package validate is the linter for KRaft configurations. It checks each node's
// configuration as Kafka would, and then compares the nodes of each cluster.
//
// # Data flow
//
// [Find] searches a file system and returns a [Source] for each node, whether the node is
// defined by a server.properties file, a Compose service or a Kubernetes workload. [Check]
// parses each source into a node, divides the nodes into clusters, applies the [Rules] and
// returns a [Report]. The package prints nothing, and reads files only through the file
// system that the caller passes.
//
// # Rules
//
// A [Rule] consists of a description, which is embedded from the catalogue directory, and a
// check function. A rule of [ScopeFile] examines one node, and a rule of [ScopeCluster]
// examines all nodes of a cluster. Each finding has a file, a line and a column. A finding
// about a disagreement also has the location in the other node.
//
// Rules must work on configurations that Kafka rejects, because the other nodes are still
// compared with them. They therefore see whichever settings could be parsed. A value with an
// unresolved reference or template counts as unknown, rather than as set or as the default,
// so that no rule guesses what the value will be.
//
// # One finding for each mistake
//
// A wrong value often violates several rules. [Check] looks for values that differ from those of
// a node's peers, applies the rules again with the peers' value, and merges the findings that
// disappear into one finding at that value. A rule therefore need not know which other rules
// report the same mistake.
//
// # Files
//
//   - Finding the sources: find*.go, walk.go, scan.go, read.go, meta.go, rewrites.go and
//     unchecked.go. access.go and confine.go limit what a configuration can make the linter read.
//   - The engine: engine.go runs the rules on a node (node*.go, fragment.go) or a cluster
//     (cluster.go). group*.go and separate*.go divide the nodes into clusters.
//   - The rules: catalogue_*.go lists them, and rules_*.go has their checks by subject, with
//     helpers in compare.go and host.go. refusal.go reports Kafka's own errors.
//   - Connections: connections*.go compares the two ends of each connection between nodes, and
//     addresses*.go follows addresses through the networks of Compose and Kubernetes.
//   - From a check to a finding: draft.go, entry.go and image_values.go complete it, assumed*.go
//     softens it, deviations.go, consequences.go and volumes.go merge it with others, and
//     masking.go and excerpt.go hide its secrets.
//   - The report: report.go, suppress.go, settings.go and baseline.go.
//   - Other entry points: base*.go and changes*.go compare the sources with a previous version,
//     upgrade.go compares two Kafka versions, and formatting.go checks a file before formatting.
package validate
