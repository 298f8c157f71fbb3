package migration

import (
	"slices"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/inspect/zkmigration"
	"github.com/kraftctl/kraftctl/internal/finding"
)

// The order in which findings are reported.
const (
	stageInput = check.StageMigration + iota
	stageCluster
	stageBrokers
	stageBrokerModes
	stageControllers
)

// The sets of migration stages that several checks share. The transfer is the copying of the
// metadata from ZooKeeper, which ends the pre-migration stage.
var (
	beforeTransfer  = []zkmigration.Stage{zkmigration.None, zkmigration.PreMigration}
	afterTransfer   = []zkmigration.Stage{zkmigration.DualWrite, zkmigration.Finalised}
	duringMigration = []zkmigration.Stage{zkmigration.PreMigration, zkmigration.DualWrite}
	untilFinalised  = []zkmigration.Stage{zkmigration.None, zkmigration.PreMigration, zkmigration.DualWrite}
	afterStart      = []zkmigration.Stage{zkmigration.PreMigration, zkmigration.DualWrite, zkmigration.Finalised}
)

func only(stage zkmigration.Stage) []zkmigration.Stage {
	return []zkmigration.Stage{stage}
}

// registered holds the checks that apply in each stage of a migration.
var registered = map[zkmigration.Stage]check.List{}

// register adds a check that reports one rule, and applies in the given stages of a migration.
func register(
	order check.Stage, stages []zkmigration.Stage, rule *finding.Rule, run func(*check.Pass, *zkmigration.State),
) {
	c := &check.Check{
		Subject: "the migration",
		Stage:   order,
		Rules:   []*finding.Rule{rule},
		Needs:   collect.KindMigration,
		Cluster: func(p *check.Pass) { run(p, p.Cluster.Migration.Value) },
	}
	for _, stage := range stages {
		registered[stage] = append(registered[stage], c)
	}
}

// Checks returns the checks for a stage of a migration. Their errors block the next stage.
func Checks(stage zkmigration.Stage) check.List {
	if stage == zkmigration.Unknown {
		appliesLater := func(c *check.Check) bool { return slices.Contains(registered[zkmigration.DualWrite], c) }
		return registered[zkmigration.PreMigration].Filter(appliesLater)
	}
	return slices.Clone(registered[stage])
}

// reportForNode reports a finding about a node. id is negative if the node's ID is not known.
func reportForNode(p *check.Pass, id int32, f finding.Finding) {
	if id >= 0 {
		f.NodeID = &id
	}

	// The messages do not name the node, so [check.Pass.Report] would mistake the findings
	// about two nodes in one metadata log for duplicates.
	p.Findings = append(p.Findings, f)
}

// reportOncePerNode is like reportForNode, but drops f if its rule was already reported for the
// node, or if the node's ID is not known.
func reportOncePerNode(p *check.Pass, id int32, f finding.Finding) {
	isReported := slices.ContainsFunc(p.Findings, func(earlier finding.Finding) bool {
		return earlier.Rule == f.Rule && earlier.NodeID != nil && *earlier.NodeID == id
	})
	if id >= 0 && !isReported {
		reportForNode(p, id, f)
	}
}
