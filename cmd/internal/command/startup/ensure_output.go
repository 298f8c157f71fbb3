package startup

import (
	"fmt"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/command/formatting"
	"github.com/kraftctl/kraftctl/cmd/internal/output"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/start"
	"github.com/kraftctl/kraftctl/ensure"
	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/inspect/load"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// decisionJSON holds the keys that every JSON report of ensure has. A blocker is a finding
// that keeps the node from starting.
type decisionJSON struct {
	Decision start.Action `json:"decision"`
	finding.Report
	Tokens []string `json:"allowTokens"`
}

// unchangedJSON is the report of a run that wrote nothing. It is stable at Version 1.
type unchangedJSON struct {
	Version     int  `json:"version"`
	Changed     bool `json:"changed"`
	WouldChange bool `json:"wouldChange"`
	Conflict    bool `json:"conflict"`
	// Reason is the first blocker, unless the conflict is described in Directories.
	Reason       string             `json:"reason,omitempty"`
	KafkaVersion string             `json:"kafkaVersion"`
	ClusterID    string             `json:"clusterId"`
	NodeID       *int32             `json:"nodeId,omitempty"` // nil if unknown
	Directories  []format.Directory `json:"directories"`
	Warnings     []string           `json:"warnings"`
	decisionJSON
}

// formattedJSON is the report of a run that formatted directories, or planned to.
type formattedJSON struct {
	formatting.PlanJSON
	decisionJSON
}

// newDecisionJSON returns the report of a decision. Its lists are never nil, so that they are
// encoded as [] instead of null.
func newDecisionJSON(result ensure.Result) decisionJSON {
	return decisionJSON{
		Decision: result.Decision.Action,
		Report:   finding.NewReport(result.Findings, result.NotChecked),
		Tokens:   ensure.OverrideTokens(result.Decision),
	}
}

// printResult prints the report of ensure.
func (o *ensureOptions) printResult(app *cli.App, result ensure.Result) error {
	summary := newDecisionJSON(result)
	if result.Plan != nil {
		return o.PrintPlan(app, result.Plan, func(plan formatting.PlanJSON) any {
			return formattedJSON{PlanJSON: plan, decisionJSON: summary}
		})
	}

	report := unchangedJSON{
		Version:      1,
		Conflict:     result.Decision.Action == start.Refuse,
		KafkaVersion: result.KafkaVersion.String(),
		ClusterID:    result.ClusterID,
		Directories:  result.Directories,
		Warnings:     app.Warnings(),
		decisionJSON: summary,
	}
	if result.NodeID >= 0 {
		report.NodeID = &result.NodeID
	}
	if result.Refusal == nil && result.FormatsItself {
		return app.Print(report, cli.Text("A ZooKeeper broker needs no formatting.\n"))
	}
	if result.Refusal == nil {
		return app.Print(report, cli.Text("All of the log directories are already formatted.\n"))
	}
	if blockers := result.Decision.Blockers; len(blockers) > 0 {
		report.Reason = blockers[0].MessageWithEvidence()
	}
	return app.Print(report, cli.Text(""))
}

// printUnusableConfig prints the report for a configuration from which ensure cannot tell
// what to format. err describes the fault.
func printUnusableConfig(app *cli.App, clusterID string, err error) error {
	report := unchangedJSON{
		Version:      1,
		Conflict:     true,
		Reason:       err.Error(),
		ClusterID:    clusterID,
		Directories:  []format.Directory{},
		Warnings:     app.Warnings(),
		decisionJSON: newDecisionJSON(ensure.Result{Decision: start.Decision{Action: start.Refuse}}),
	}
	return app.Print(report, cli.Text(""))
}

// ensureNotes implements [ensure.Notes].
type ensureNotes struct {
	cli.Notes
	app *cli.App
}

// Diagnose prints what was not checked, and then the findings.
func (n ensureNotes) Diagnose(report finding.Report) {
	renderer := output.Renderer{Verbose: n.app.IsVerbose()}
	if danger, _ := report.GreatestDanger(); !renderer.Verbose && danger.Prohibits(finding.Start()) {
		renderer.IsBrief = func(f finding.Finding) bool { return f.Severity < danger.Severity && canWait(f) }
	}
	fmt.Fprint(n.app.Err, renderer.NotChecked(report.NotChecked), renderer.Findings(report.Findings))
}

// canWait reports whether the advice of a warning would only distract from a refused start. The
// evidence, which describes what a damaged log has lost, is still printed.
func canWait(f finding.Finding) bool {
	return check.HasRule(f, load.CorruptFile, &rules.DuplicateNodeID.Rule) && len(f.Procedures) == 0
}
