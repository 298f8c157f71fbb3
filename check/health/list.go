package health

import (
	"cmp"
	"slices"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/check/start"
	"github.com/kraftctl/kraftctl/collect"
)

// registered holds the checks of this package in the order of their registration.
var registered check.List

// register adds a check to [Checks]. The check applies to nodes in any state. Call it
// from the init function of the check's file.
func register(c check.Check) {
	c.Stage = cmp.Or(c.Stage, check.StageDiagnosis)
	c.IncludeReady = true
	c.IncludeFailed = true
	registered = append(registered, &c)
}

// Checks returns the checks of what is wrong now. They include the simulated start of the
// nodes that are not ready, which often shows why.
func Checks() check.List {
	return slices.Concat(start.ChecksAfterLint(), registered)
}

// LintChecks returns the checks that report the results of the linter.
func LintChecks() check.List {
	return registered.Filter(func(c *check.Check) bool { return c.Stage == check.StageLint })
}

func init() {
	register(check.Check{
		Subject:  "the node IDs",
		Stage:    check.StageSelection,
		Optional: collect.KindConfig,
		Cluster:  excludeUnidentifiedNodes,
	})
}

// excludeUnidentifiedNodes removes the nodes whose files lack a valid node.id from the
// simulation, because no disk can be compared with them. The linter reports those files.
func excludeUnidentifiedNodes(p *check.Pass) {
	isUnidentified := func(n *check.Node) bool { return n.NodeID < 0 && n.Facts.HasConfigFile() }
	p.Nodes = slices.DeleteFunc(slices.Clone(p.Nodes), isUnidentified)
	p.AllNodes = slices.DeleteFunc(slices.Clone(p.AllNodes), isUnidentified)
}
