package check

import (
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
)

// stage is a step in the start of a cluster. Checks run in the order of their stages, and
// only the first problem that makes a node exit is reported, because Kafka gets no further.
type stage int

const (
	// stageSelection decides which nodes are simulated. Its checks report nothing.
	stageSelection stage = iota + 1

	stageConfiguration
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

	// The checks of stageQuorumState, stageVoters and stageElected run only if the cluster has
	// no active controller.
	stageQuorumState
	stageVoters

	// stageElection simulates the election, and reports nothing. Later stages can use
	// pass.election and pass.metadata.
	stageElection
	stageElected

	stageJoin
	stageLoadLogs
	stageOfflineDirectories
	stageReplicas

	// The remaining stages diagnose the present state, and can build on the findings of the
	// simulation; see package health.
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
	// commands that run this check. See [List.Reports].
	rules []*finding.Rule

	// needs lists the kinds of facts that the check reads. If one kind is unknown, the check
	// is skipped. If one is only assumed, the check's errors become warnings.
	needs collect.Kinds

	// metadata says whether the check reads pass.metadata, and how recent it must be.
	metadata metadataNeed

	// linted is true if the linter reports the same problem. A list that includes the linter
	// does not need the check.
	linted bool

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

// diskFacts are the kinds of facts that are read from a node's log directories.
const diskFacts = collect.KindDirectories | collect.KindReplicas | collect.KindMetadataLog

// concernsElection reports whether a check applies only while there is no active controller.
func (c *check) concernsElection() bool {
	return c.stage == stageQuorumState || c.stage == stageVoters || c.stage == stageElected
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
