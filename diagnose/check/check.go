package check

import (
	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
)

// MetadataNeed describes which cluster metadata a check requires.
type MetadataNeed int

const (
	// NoMetadata runs the check even if Pass.Metadata is nil.
	NoMetadata MetadataNeed = iota
	// AnyMetadata skips the check if Pass.Metadata is nil. The metadata may come from a
	// node's own log, so the check must tolerate stale metadata.
	AnyMetadata
	// CurrentMetadata is like AnyMetadata, but turns the check's errors into warnings if
	// the metadata comes from a node's own log.
	CurrentMetadata
	// ObservedMetadata skips the check unless [Pass.ObservedMetadata] has a result.
	ObservedMetadata
)

// Check detects one kind of problem. Exactly one of EachNode and Cluster is set.
type Check struct {
	// Subject is a noun phrase for the list of checks that could not run, such as
	// "the certificates". For EachNode, the framework appends "of node 1".
	Subject string

	// Rules lists the rules that the check reports. The page of each rule names the commands that
	// run this check, and every item that the check skips records them; see [finding.Skipped.MayHide].
	Rules []*finding.Rule

	// Needs lists the kinds of facts without which the check cannot run. If one kind is unknown,
	// the check is skipped. If one is only assumed, the check's errors become warnings. A check
	// of the whole cluster sees only the nodes about which these facts are known.
	//
	// A check must set Needs or Metadata, unless it is a guard or other checks need the same facts.
	Needs facts.Kinds

	// Wants lists the kinds of facts without which the check can run, but may miss a problem.
	// If one kind is unknown, the check runs, and is also listed as not checked.
	Wants facts.Kinds

	// Metadata says whether the check reads Pass.Metadata, and how recent it must be.
	Metadata MetadataNeed

	// A routine restart must not depend on the controllers, so ensure fetches their metadata only if
	// a check for hazards lacks its Metadata, or if a check finds a hazard. These fields change that.
	IgnoresLeader bool                    // the active controller cannot change the check's hazards
	Provisional   []*finding.Rule         // the active controller could change findings of these rules
	NeedsLeaderIf func(*Pass, *Node) bool // true for a node whose own files cannot settle the check

	// IsBestEffort is true if the check contacts addresses that need not be reachable from here, such
	// as the listeners for other networks. What it skips is never a [finding.Skipped.IsFailure].
	IsBestEffort bool

	// Linted is true if the linter reports the same problem. A list that includes the linter
	// does not need the check.
	Linted bool

	// FindsHazards must be set if the check calls Pass.Hazard, or reads facts on which such
	// a check depends. If a local error or a panic keeps the check from running, the report
	// lists a [FailedGuard], which can make [start.DecideStart] block the node.
	FindsHazards bool

	// A health check's EachNode is called for nodes in any state. In the simulated start, it is
	// called by default for every node that is about to start. If an earlier check has predicted
	// that the node will exit, the check looks for independent faults; see [Pass.ReportOnly] and
	// [Node.MarkFaulty]. These fields change that selection.
	BrokersOnly   bool // omit the nodes without the broker role
	IncludeFailed bool // treat the nodes that will exit like any other
	IncludeReady  bool // add the nodes that are already running

	EachNode func(*Pass, *Node) // called once for each selected node
	Cluster  func(*Pass)        // called once
}

// DiskFacts are the kinds of facts that are read from a node's log directories.
const DiskFacts = facts.KindDirectories | facts.KindReplicas | facts.KindMetadataLog
