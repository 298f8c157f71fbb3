// Package rules has the rules of the linter, and applies them to nodes and clusters.
//
// Each rule is declared next to its check, and described in a page of package catalogue. [All] returns the
// rules in order. [CheckNode] applies those that examine one node. [CheckCluster] then applies those that
// compare the nodes of a cluster, and reports the errors of Kafka that no rule has explained. Both record
// drafts in the nodes.
//
// The rules about connections share one analysis, which derives both ends of each connection and follows
// their addresses through the networks of Compose and Kubernetes. Each of these rules is declared next to
// a function that finds its mismatches.
//
// A rule is exported if another package refers to it. For example, the checks in diagnose/check detect some
// of the same faults from other evidence.
package rules
