package check

import (
	"slices"

	"github.com/kraftctl/kraftctl/collect"
)

// registered holds the checks of this package in the order of their registration.
var registered List

// register adds a check to the lists in this file. Call it from the init function of the
// check's file.
func register(c check) {
	registered = append(registered, &c)
}

// NodeChecks returns the checks for one node directly before it starts. That node may not
// be on its final network yet, and there is no other log to compare with its own.
func NodeChecks() List {
	return registered.Without(collect.KindNetwork | collect.KindLogComparison)
}

// ClusterChecks returns the checks for nodes that will start together, with the disks as
// they are.
func ClusterChecks() List {
	return registered.Without(collect.KindIntent)
}

// ChecksAfterLint is like [ClusterChecks], for a caller that also runs the linter, and that
// may not run in the nodes' own environment.
func ChecksAfterLint() List {
	elsewhere := ClusterChecks().Without(collect.KindNetwork | collect.KindPlugins)
	return elsewhere.Filter(func(c *check) bool { return !c.linted })
}

// DiskChecks returns the checks that can run on log directories without a configuration file.
func DiskChecks() List {
	return ChecksAfterLint().Filter(func(c *check) bool { return c.stage == stageElection || examinesOnlyDisks(c) })
}

// examinesOnlyDisks reports whether a check can run on the log directories of a broker
// without its configuration. stageDiskAccess is excluded, because the directories may be
// read-only copies on another machine, whose owner and free space mean nothing.
func examinesOnlyDisks(c *check) bool {
	concernsMetadata := c.stage >= stageIdentity && c.stage <= stageMetadataLog
	concernsReplicas := c.stage >= stageLoadLogs
	isDiskStage := concernsMetadata || concernsReplicas
	return isDiskStage && diskFacts.Has(c.needs)
}

// VersionChangeChecks returns the checks for one node that may still be running another Kafka
// version.
func VersionChangeChecks() List {
	// Package preflight has already examined the metadata log. One node cannot show how an
	// election will end, but it is enough to show that a quorum has no voters.
	return ChecksAfterLint().Filter(func(c *check) bool {
		return c.stage != stageMetadataLog && (c.stage != stageElected || slices.Contains(c.rules, NoVoters))
	})
}
