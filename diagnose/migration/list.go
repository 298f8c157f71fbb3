package migration

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/inspect/zkmigration"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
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

// A ruleCheck reports one rule, and applies in some stages of a migration.
type ruleCheck struct {
	stages []zkmigration.Stage
	rule   *finding.Rule
	run    func(*check.Pass, *zkmigration.State)
}

// appliesIn reports whether c applies in a stage. If the stage is unknown, c must apply throughout
// the migration.
func (c ruleCheck) appliesIn(stage zkmigration.Stage) bool {
	if stage == zkmigration.Unknown {
		return c.appliesIn(zkmigration.PreMigration) && c.appliesIn(zkmigration.DualWrite)
	}
	return slices.Contains(c.stages, stage)
}

// Checks returns the checks for a stage of a migration, in the order in which their findings are
// reported. Their errors block the next stage.
func Checks(stage zkmigration.Stage) check.Suite {
	var list check.List
	for _, c := range slices.Concat(inputChecks, clusterChecks, brokerChecks, brokerModeChecks, controllerChecks) {
		if !c.appliesIn(stage) {
			continue
		}
		list = append(list, &check.Check{
			Subject: "the migration",
			Rules:   []*finding.Rule{c.rule},
			Needs:   facts.KindMigration,
			Cluster: func(p *check.Pass) { c.run(p, p.Cluster.Migration.Value) },
		})
	}
	return check.Suite{Start: []check.Phase{{Checks: list}}}
}

// reportForNode reports a finding about a node. id is negative if the node's ID is not known.
func reportForNode(p *check.Pass, id int32, f finding.Finding) {
	if id < 0 {
		p.Report(f)
		return
	}
	p.ReportAbout(id, f)
}

// firstOfEachNode returns the first item for each node ID. It omits the items whose ID is not known.
func firstOfEachNode[T any](items []T, idOf func(T) int32) []T {
	var first []T
	for _, group := range sliceutil.GroupBy(items, idOf) {
		if idOf(group[0]) >= 0 {
			first = append(first, group[0])
		}
	}
	return first
}
