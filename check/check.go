package check

import (
	"cmp"
	"slices"
	"sync"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
)

// Command is a set of the kraftctl commands that run checks.
type Command uint8

// The commands that run checks. They can be combined with the | operator.
const (
	Ensure    Command = 1 << iota // prepares and checks one node directly before it starts
	Preflight                     // predicts the start of several nodes
	Doctor                        // diagnoses running or stopped nodes

	// Disks is doctor with nodes that were collected without a configuration file.
	Disks
	// VersionChange is "kraftctl preflight" with both a log directory and a configuration
	// file. It examines one node, which may still be running another Kafka version.
	VersionChange
)

// stage is a step in the start of a cluster. Checks run in the order of their stages, and
// only the first problem that makes a node exit is reported, because Kafka gets no further.
type stage int

const (
	stageConfiguration stage = iota
	stageDiskAccess
	stageIdentity
	stageMetadataLocation
	stageFormatting
	stageMetadataLog
	stageComponentSettings // Kafka validates the TLS settings before it opens a key store
	stageSecurity
	stagePortConflicts
	stageListeners
	stageAuthorization

	// The checks from here to stageElected run only if the cluster has no active controller.
	stageQuorumState
	stageVoters

	// The election is simulated between stageVoters and stageElected. Later stages can
	// use pass.election and pass.metadata.
	stageElected

	stageJoin
	stageLoadLogs
	stageOfflineDirectories
	stageReplicas

	// The remaining stages diagnose the present state, and can build on the findings of the
	// simulation; see registerDiagnosis.
	stageDiagnosis
	stageLint
	stageChanges
)

// metadataNeed describes which cluster metadata a check requires.
type metadataNeed int

const (
	// noMetadata runs the check even if pass.metadata is nil.
	noMetadata metadataNeed = iota
	// anyMetadata skips the check if pass.metadata is nil. The metadata may come from a
	// node's own log, so the check must tolerate stale metadata.
	anyMetadata
	// currentMetadata is like anyMetadata, but turns the check's errors into warnings if
	// the metadata comes from a node's own log.
	currentMetadata
)

// check detects one kind of problem. Exactly one of eachNode and cluster is set.
type check struct {
	// subject is a noun phrase for the list of checks that could not run, such as
	// "the certificates". For eachNode, the framework appends "of node 1".
	subject string
	stage   stage

	// rules is used only to generate documentation: the page of each listed rule names the
	// commands that run this check. See [CommandReportsRule].
	rules []*finding.Rule

	// needs lists the kinds of facts that the check reads. If one kind is unknown, the check
	// is skipped. If one is only assumed, the check's errors become warnings.
	needs collect.Kinds

	// metadata says whether the check reads pass.metadata, and how recent it must be.
	metadata metadataNeed

	// commands is the set of commands that run the check. If it is zero, Ensure, Preflight
	// and Doctor run the check, and runsIn decides for the other two commands.
	commands Command

	// findsHazards must be set if the check calls pass.hazard, or reads facts on which such
	// a check depends. If a local error or a panic keeps the check from running, the report
	// lists a [FailedGuard], which can make [DecideStart] block the node.
	findsHazards bool

	// By default, eachNode is called for every node that is about to start and that no
	// earlier check has predicted to exit. These fields change that selection.
	brokersOnly   bool // omit the nodes without the broker role
	includeFailed bool // add the nodes that will exit
	includeReady  bool // add the nodes that are already running

	eachNode func(*pass, *node) // called once for each selected node
	cluster  func(*pass)        // called once
}

// registered holds all checks in the order of their registration.
var registered []*check

// register adds a check to those that [Run] performs. Call it from the init function of
// the check's file.
func register(c check) {
	registered = append(registered, &c)
}

// orderedChecks returns all checks in the order in which they run.
var orderedChecks = sync.OnceValue(func() []*check {
	return slices.SortedStableFunc(slices.Values(registered), func(a, b *check) int {
		return cmp.Compare(a.stage, b.stage)
	})
})

// runsIn reports whether a command runs the check.
func (c *check) runsIn(command Command) bool {
	if c.commands != 0 {
		return c.commands&command != 0
	}

	switch command {
	case Disks:
		return c.examinesOnlyDisks()
	case VersionChange:
		// Package preflight has already examined the metadata log, and one node cannot show
		// how an election will end.
		return c.stage != stageMetadataLog && c.stage != stageElected
	default:
		return true
	}
}

// diskFacts are the kinds of facts that are read from a node's log directories.
const diskFacts = collect.KindDirectories | collect.KindReplicas | collect.KindMetadataLog

// examinesOnlyDisks reports whether a check can run on the log directories of a broker
// without its configuration. stageDiskAccess is excluded, because the directories may be
// read-only copies on another machine, whose owner and free space mean nothing.
func (c *check) examinesOnlyDisks() bool {
	concernsMetadata := c.stage >= stageIdentity && c.stage <= stageMetadataLog
	concernsReplicas := c.stage >= stageLoadLogs
	isDiskStage := concernsMetadata || concernsReplicas
	return isDiskStage && diskFacts.Has(c.needs)
}

// concernsElection reports whether a check applies only while there is no active controller.
func (c *check) concernsElection() bool {
	return c.stage >= stageQuorumState && c.stage <= stageElected
}

// appliesTo reports whether the check's eachNode function is called for n.
func (c *check) appliesTo(n *node) bool {
	switch {
	case c.brokersOnly && !n.IsBroker():
		return false
	case n.facts.Ready:
		return c.includeReady
	default:
		return c.includeFailed || !n.exits()
	}
}

// CommandReportsRule reports whether a command runs a check that lists the rule with the given slug.
func CommandReportsRule(command Command, slug string) bool {
	hasSlug := func(rule *finding.Rule) bool { return rule.Slug == slug }
	return slices.ContainsFunc(registered, func(c *check) bool {
		return c.runsIn(command) && slices.ContainsFunc(c.rules, hasSlug)
	})
}

// Needs returns the kinds of facts that the checks of a command require.
func Needs(command Command) collect.Kinds {
	var kinds collect.Kinds
	for _, c := range registered {
		if c.runsIn(command) {
			kinds |= c.needs
		}
	}
	return kinds
}
