package migration

import (
	"slices"

	"github.com/kraftctl/kraftctl/internal/finding"
)

// A rule connects a check with its registered description and the stages it applies to.
type rule struct {
	newFinding findingConstructor
	check      func(*facts) []violation // inspects what is known about the cluster
	stages     []Stage                  // the check runs only in these stages
	blocks     bool                     // the findings are blockers for the next stage, not warnings
}

// findingConstructor creates a finding of one rule, as [finding.Rule.At] does.
type findingConstructor func(place finding.Place, format string, args ...any) finding.Finding

// The sets of stages that several rules share. The transfer is the copying of the metadata
// from ZooKeeper, which ends the pre-migration stage.
var (
	allStages       = []Stage{None, PreMigration, DualWrite, Finalised}
	beforeTransfer  = []Stage{None, PreMigration}
	afterTransfer   = []Stage{DualWrite, Finalised}
	duringMigration = []Stage{PreMigration, DualWrite}
	untilFinalised  = []Stage{None, PreMigration, DualWrite}
)

// noNode is the node ID of a violation that does not concern a particular node.
const noNode = -1

// A violation is one problem that a check found.
type violation struct {
	nodeID   int32 // or noNode
	place    finding.Place
	message  string
	evidence string // optional line that is printed below the message
	fix      string // what the operator should do
}

// hasNode reports whether v concerns a node whose ID is known.
func (v violation) hasNode() bool {
	return v.nodeID >= 0
}

// toFinding converts v to a finding of the rule that newFinding belongs to.
func (v violation) toFinding(newFinding findingConstructor, severity finding.Severity) finding.Finding {
	result := newFinding(v.place, "%s", v.message)
	result.Severity = severity
	result.Fix = finding.Advice(v.fix)
	if v.evidence != "" {
		result.Evidence = []string{v.evidence}
	}
	if v.hasNode() {
		result.NodeID = &v.nodeID
	}
	return result
}

// allRules returns the rules in the order in which their findings are reported.
func allRules() []rule {
	return slices.Concat(inputRules(), clusterRules(), brokerPreparationRules(), brokerModeRules(), controllerRules())
}

// checkRules runs the rules that apply to the current stage. The results are never nil.
func (f *facts) checkRules() (blockers, warnings []finding.Finding) {
	blockers = []finding.Finding{}
	warnings = []finding.Finding{}
	for _, r := range allRules() {
		if !slices.Contains(r.stages, f.stage) {
			continue
		}
		for _, v := range r.check(f) {
			if r.blocks {
				blockers = append(blockers, v.toFinding(r.newFinding, finding.Error))
			} else {
				warnings = append(warnings, v.toFinding(r.newFinding, finding.Warning))
			}
		}
	}
	return blockers, warnings
}

// firstPerNode returns the first violation of each node. It drops the violations whose node
// is unknown.
func firstPerNode(violations []violation) []violation {
	var kept []violation
	seen := map[int32]bool{}
	for _, v := range violations {
		if v.hasNode() && !seen[v.nodeID] {
			seen[v.nodeID] = true
			kept = append(kept, v)
		}
	}
	return kept
}
