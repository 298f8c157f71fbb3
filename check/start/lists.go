package start

import (
	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/collect"
)

// registered holds the checks of this package in the order of their registration.
var registered check.List

// register adds a check to the lists in this file. Call it from the init function of the
// check's file.
func register(c check.Check) {
	registered = append(registered, &c)
}

// NodeChecks returns the checks for one node directly before it starts. That node may not
// be on its final network yet, and there is no other log to compare with its own.
func NodeChecks() check.List {
	return registered.Without(collect.KindNetwork | collect.KindLogComparison)
}

// ClusterChecks returns the checks for nodes that will start together, with the disks as
// they are.
func ClusterChecks() check.List {
	return registered.Without(collect.KindIntent)
}

// ChecksAfterLint is like [ClusterChecks], for a caller that also runs the linter, and that
// may not run in the nodes' own environment.
func ChecksAfterLint() check.List {
	elsewhere := ClusterChecks().Without(collect.KindNetwork | collect.KindPlugins)
	return elsewhere.Filter(func(c *check.Check) bool { return !c.Linted })
}
