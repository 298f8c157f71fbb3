package check

import (
	"cmp"
	"slices"
)

// registeredDiagnoses holds the checks of this package in the order of their registration.
var registeredDiagnoses List

// registerDiagnosis adds a check to [Checks]. The check applies to nodes in any state. Call it
// from the init function of the check's file.
func registerDiagnosis(c check) {
	c.stage = cmp.Or(c.stage, stageDiagnosis)
	c.includeReady = true
	c.includeFailed = true
	registeredDiagnoses = append(registeredDiagnoses, &c)
}

// Checks returns the checks of what is wrong now. They include the simulated start of the
// nodes that are not ready, which often shows why.
func Checks() List {
	return slices.Concat(ChecksAfterLint(), registeredDiagnoses)
}

func init() {
	registerDiagnosis(check{subject: "the node IDs", stage: stageSelection, cluster: excludeUnidentifiedNodes})
}

// excludeUnidentifiedNodes removes the nodes without a valid node.id from the simulation,
// because no disk can be compared with them. The linter reports their configuration.
func excludeUnidentifiedNodes(p *pass) {
	isUnidentified := func(n *node) bool { return n.NodeID < 0 }
	p.nodes = slices.DeleteFunc(slices.Clone(p.nodes), isUnidentified)
	p.allNodes = slices.DeleteFunc(slices.Clone(p.allNodes), isUnidentified)
}
