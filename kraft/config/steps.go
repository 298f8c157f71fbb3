package config

import (
	"slices"
	"sync"

	"github.com/kraftctl/kraftctl/kraft/release"
)

// A step is one of the checks that Kafka makes after it has parsed every key.
type step struct {
	releases release.Range         // the Kafka versions that make the check
	onlyIf   func(c *checker) bool // selects nodes by role; nil selects all nodes
	// needs lists the keys and derived values that run reads. The step is skipped if any
	// of them has failed, so that one mistake is reported only once.
	needs []string
	code  Code             // the default Code of the problems that run reports
	run   func(c *checker) // makes the check and reports its problems to c
}

// allSteps returns the steps in the order in which Kafka runs them. The list is built on
// first use to keep the program's start-up fast.
var allSteps = sync.OnceValue(func() []step {
	// These versions check the consumer group timeouts last. For later versions, the same
	// checks are part of groupSteps.
	checkedLast := release.Range{Since: release.V3_5, Until: release.V3_8}

	return slices.Concat(
		[]step{{releases: always, needs: []string{RolesKey}, run: (*checker).checkRoles}},
		groupSteps(),
		fieldSteps(),
		valueSteps(),
		quorumSteps(),
		brokerSteps(),
		boundsSteps(checkedLast, "group.consumer", heartbeatSuffix),
		boundsSteps(checkedLast, "group.consumer", sessionSuffix),
	)
})

// runStep runs s if it applies to the node and all of its inputs are valid.
func (c *checker) runStep(s step) {
	if !s.releases.Contains(c.Release) || c.anyFailed(s.needs) {
		return
	}
	if s.onlyIf != nil {
		hasValidRoles := !c.failed[RolesKey]
		if !hasValidRoles || !s.onlyIf(c) {
			return
		}
	}

	reportedBefore := len(c.problems)
	s.run(c)
	for _, problem := range c.problems[reportedBefore:] {
		if problem.Code == "" {
			problem.Code = s.code
		}
	}
}

// anyFailed reports whether any of the keys is invalid or unknown.
func (c *checker) anyFailed(keys []string) bool {
	return slices.ContainsFunc(keys, func(key string) bool { return c.failed[key] })
}

// Common values for step.releases.
var (
	always  = release.Since(release.Oldest())
	since39 = release.Since(release.V3_9)
	since40 = release.Since(release.V4_0)
	since41 = release.Since(release.V4_1)
	since42 = release.Since(release.V4_2)
	since43 = release.Since(release.V4_3)
	since44 = release.Since(release.V4_4)
)

// since reports whether the node runs Kafka version r or later.
func (c *checker) since(r release.Release) bool { return c.Release >= r }

// until reports whether the node runs Kafka version r or earlier.
func (c *checker) until(r release.Release) bool { return c.Release <= r }

// The following functions are values for step.onlyIf. A ZooKeeper broker has no roles.

func inKRaftMode(c *checker) bool       { return c.Roles != Roles{} }
func inZooKeeperMode(c *checker) bool   { return c.Roles == Roles{} }
func hasBrokerRole(c *checker) bool     { return c.Roles.Broker }
func hasControllerRole(c *checker) bool { return c.Roles.Controller }
func isBrokerOnly(c *checker) bool      { return c.Roles == Roles{Broker: true} }
func isControllerOnly(c *checker) bool  { return c.Roles == Roles{Controller: true} }

// isZooKeeperBroker reports whether the node has no roles and runs a Kafka version that
// supports ZooKeeper mode.
func isZooKeeperBroker(c *checker) bool { return inZooKeeperMode(c) && c.until(release.V3_9) }

// isAnyBroker reports whether the node is a KRaft broker or a ZooKeeper broker.
func isAnyBroker(c *checker) bool { return c.Roles.Broker || isZooKeeperBroker(c) }
