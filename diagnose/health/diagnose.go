package health

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/conditions"
	"github.com/kraftctl/kraftctl/diagnose/check/verdict"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// areas is the order in which areas are listed.
var areas = []finding.Area{
	check.AreaDirectories, check.AreaMetadataLogs, check.AreaConfigurations, check.AreaCertificates, check.AreaPods,
	check.AreaNodes, check.AreaControllers, check.AreaPartitions, check.AreaEvents, check.AreaLogs,
}

// Diagnosis is the report of doctor. Its JSON form is stable at Version 1.
type Diagnosis struct {
	Version int `json:"version"`

	// The findings are sorted by [rank], except that a prohibition precedes the fixes that wait for it.
	finding.Report

	// Timeline lists the latest events of a cluster that has a fault, or that is running and looks
	// healthy. It is zero if no metadata log was read. The caller adds the connection flags.
	Timeline finding.Command `json:"timelineCommand,omitzero"`

	// The verdict is about the running cluster. If only files or pods were examined, it is empty, or
	// unknown after a failed read.
	verdict.Assessment

	// Scope is what the diagnosis is about.
	Scope Scope `json:"-"`

	// NeedsSecondLook is true if a finding may be a change in progress. The caller should
	// call [collect.Result.LookAgain], and then [Diagnose] again.
	NeedsSecondLook bool `json:"-"`

	hazardRules []string  // the rules of the findings that predict irreversible harm
	lacksAccess bool      // see IsLimitedToPods
	copies      copyTimes // of the first cluster that has copies
}

// Scope is the widest kind of subject that a [Diagnosis] has examined.
type Scope int8

// The scopes.
const (
	OfFiles Scope = iota
	OfPods        // pods, their configurations and their logs, without a query of Kafka
	OfRunningCluster
)

// Diagnose runs the checks of doctor on each cluster. It then only drops duplicates, lists findings under
// other findings, sorts them, and applies the prohibitions and preconditions. Apart from that last step,
// every headline and every option of a fix is as its check has built it.
func Diagnose(clusters []*facts.Cluster) *Diagnosis {
	var nodes []*facts.Node
	hasPods := false
	for _, cluster := range clusters {
		nodes = append(nodes, cluster.Nodes...)
		hasPods = hasPods || len(cluster.Pods) > 0
	}

	diagnosis := &Diagnosis{Version: 1, Report: finding.NewReport(nil, nil)}
	diagnosis.Checked = []finding.Area{}
	var preconditions []finding.Precondition
	var evidence []verdict.Condition
	for _, cluster := range clusters {
		report := check.Run(conditions.AmongOthers(cluster, clusters), Checks())
		preconditions = append(preconditions, report.Preconditions...)
		diagnosis.add(cluster, report)
		evidence = append(evidence, report.Conditions...)
	}

	diagnosis.assess(clusters, evidence, hasPods)
	diagnosis.Findings = causeAnalysis{nodes: nodes}.group(diagnosis.Findings)

	// This step comes last, because it moves a prohibition before the fixes that refer to it.
	diagnosis.Findings = finding.ApplyProhibitions(diagnosis.Findings, preconditions...)

	diagnosis.sortAndDeduplicate()
	diagnosis.Timeline = diagnosis.suggestTimeline(clusters)
	return diagnosis
}

// assess sets the scope and the verdict. A check that has failed may hide a finding, so it rules out
// a good verdict even if it examines no condition.
func (d *Diagnosis) assess(clusters []*facts.Cluster, evidence []verdict.Condition, hasPods bool) {
	failed := verdict.FailedChecks(d.NotChecked)
	if slices.ContainsFunc(clusters, conditions.NeedsQuery) {
		d.Scope = OfRunningCluster
		d.Assessment = verdict.Decide(conditions.Running, evidence, failed...)
		d.listGaps()
		return
	}

	if hasPods {
		d.Scope = OfPods
	}
	if d.lacksAccess {
		// Ready pods do not show that the cluster works.
		failed = sliceutil.Map(d.NotChecked, func(s finding.Skipped) verdict.Gap { return verdict.Gap{Skipped: s} })
	}
	if len(failed) > 0 && !d.Reaches(finding.Error) {
		d.Assessment = verdict.Decide(nil, nil, failed...)
	}
}

// listGaps adds the evidence that the verdict lacks to NotChecked, unless an error or another check
// has already explained it.
func (d *Diagnosis) listGaps() {
	if d.HasFault() && d.Reaches(finding.Error) {
		return
	}
	for _, gap := range d.Reasons.Gaps {
		hasSameReason := func(listed finding.Skipped) bool {
			return listed.Because == gap.Because || listed.Because == oneLine(gap.Reason.String())
		}
		if !slices.ContainsFunc(d.NotChecked, hasSameReason) {
			d.NotChecked = append(d.NotChecked, gap.Skipped)
		}
	}
}

func oneLine(message string) string { return strings.ReplaceAll(message, "\n", "; ") }

// sortAndDeduplicate orders Checked and NotChecked, and removes the areas that several
// checks or clusters have in common.
func (d *Diagnosis) sortAndDeduplicate() {
	slices.SortFunc(d.Checked, func(a, b finding.Area) int {
		return cmp.Compare(slices.Index(areas, a), slices.Index(areas, b))
	})
	d.Checked = slices.Compact(d.Checked)

	slices.SortFunc(d.NotChecked, func(a, b finding.Skipped) int {
		return cmp.Or(cmp.Compare(a.What, b.What), cmp.Compare(a.Because, b.Because))
	})
}

// add merges the report about one cluster into d.
func (d *Diagnosis) add(cluster *facts.Cluster, report *check.Report) {
	d.Checked = append(d.Checked, report.Checked...)
	d.lacksAccess = d.lacksAccess || slices.ContainsFunc(cluster.Quorums, conditions.IsLimitedToPods)
	d.NeedsSecondLook = d.NeedsSecondLook || report.NeedsSecondLook
	if d.copies.newest == 0 {
		d.copies = findCopyTimes(cluster)
	}
	for _, hazard := range report.Hazards {
		d.hazardRules = append(d.hazardRules, hazard.Rule)
	}

	for _, f := range report.Findings {
		f.Cluster = cmp.Or(f.Cluster, cluster.Name)
		if !slices.ContainsFunc(d.Findings, f.Duplicates) {
			d.Findings = append(d.Findings, f)
		}
	}

	notChecked := slices.Clone(report.NotChecked)
	for _, input := range cluster.UnusableInputs {
		notChecked = append(notChecked, input.Skipped())
	}
	for _, skipped := range notChecked {
		skipped.Because = oneLine(skipped.Because)
		d.NotChecked = finding.AppendSkipped(d.NotChecked, skipped)
	}
}
