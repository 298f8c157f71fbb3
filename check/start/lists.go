package start

import (
	"slices"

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

// DiskChecks returns the checks that can run on log directories without a configuration file.
func DiskChecks() check.List {
	return ChecksAfterLint().Filter(func(c *check.Check) bool {
		return c.Stage == check.StageElection || examinesOnlyDisks(c)
	})
}

// examinesOnlyDisks reports whether a check can run on the log directories of a broker
// without its configuration. StageDiskAccess is excluded, because the directories may be
// read-only copies on another machine, whose owner and free space mean nothing.
func examinesOnlyDisks(c *check.Check) bool {
	concernsMetadata := c.Stage >= check.StageIdentity && c.Stage <= check.StageMetadataLog
	concernsReplicas := c.Stage >= check.StageLoadLogs
	isDiskStage := concernsMetadata || concernsReplicas
	return isDiskStage && (check.DiskFacts | collect.KindDisks | collect.KindVoters).Has(c.Needs)
}

// VersionChangeChecks returns the checks for one node that may still be running another Kafka
// version.
func VersionChangeChecks() check.List {
	// Package preflight has already examined the metadata log. One node cannot show how an
	// election will end, but it is enough to show that a quorum has no voters.
	return ChecksAfterLint().Filter(func(c *check.Check) bool {
		return c.Stage != check.StageMetadataLog && (c.Stage != check.StageElected || slices.Contains(c.Rules,
			NoVoters))
	})
}
