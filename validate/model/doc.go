// Package model has the types that the stages of the linter share.
//
// A [Node] is what could be parsed of one source, and a [Cluster] is a group of nodes that run together.
// A [Rule] examines one of the two, and calls [Rule.Report] to record a [Draft] in a node. Package
// validate later turns the drafts into findings.
//
// Rules must work on configurations that Kafka rejects, because the other nodes are still compared with
// them. A node therefore has whichever settings could be parsed. A value with an unresolved reference or
// template counts as unknown, rather than as set or as the default, so that no rule guesses what the
// value will be.
//
// Nodes and clusters have only the methods that several packages need. A helper for one stage is a
// function in the package of that stage.
package model
