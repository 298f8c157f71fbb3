// Package loadrules has the rules for loading a metadata log. Its pure functions turn the facts in
// a [survey.Result] into findings, each with the complete procedure as its fix.
//
// The checks of package start report these findings for every node. The preflight command uses
// [DescribeAll] for the log of a running cluster, which belongs to no node.
package loadrules
