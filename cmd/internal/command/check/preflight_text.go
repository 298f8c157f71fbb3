// This file formats the text output of preflight.

package check

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/check/loading"
	"github.com/kraftctl/kraftctl/check/start"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/output"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/table"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/source"
)

// outcomeLabels describe the outcomes in the text report.
var outcomeLabels = map[check.Outcome]string{
	check.Starts:         "will start",
	check.Exits:          "will fail to start",
	check.NeverReady:     "will never become ready",
	check.OutcomeUnknown: "unknown (see below)",
}

// preflightText formats the verdicts on the logs, the findings, and
// the outcome for each node that has one of the configuration files. It ends with the greatest danger.
func preflightText(app *cli.App, report *check.Report, logs []*passedLog, files []*source.ConfigFile) string {
	var b strings.Builder
	b.WriteString(loadsText(app, logs))

	// An unknown outcome needs its reason.
	renderer := app.Renderer()
	if slices.ContainsFunc(report.Nodes, func(n check.NodeOutcome) bool { return n.Outcome == check.OutcomeUnknown }) {
		renderer.Verbose = true
	}
	findings := report.Findings
	if !app.IsVerbose() {
		findings = foldFailedElection(findings)
	}
	rest := renderer.Findings(findings) + outcomesText(report, files, app.TableWidth()) +
		renderer.NotChecked(report.NotChecked)
	if len(logs) > 0 && rest != "" {
		b.WriteString("\n")
	}
	b.WriteString(rest)

	danger, found := report.GreatestDanger()
	if found && (danger.Severity == finding.Error || danger.Prohibits(finding.Start())) {
		b.WriteString(output.Paragraph(text.Escapef("Greatest danger: %s", danger.Message), renderer.Width))
	}
	return b.String()
}

// foldFailedElection turns a failed election into evidence of the changed voters that cause it,
// unless it has advice of its own.
func foldFailedElection(findings []finding.Finding) []finding.Finding {
	var folded []finding.Finding
	for _, f := range findings {
		cause := slices.IndexFunc(folded, func(other finding.Finding) bool {
			return check.HasRule(other, loading.VotersChanged) && other.File == f.File &&
				other.Prohibits(finding.Start())
		})
		hasOwnAdvice := len(f.Forbids) > 0 || len(f.Commands()) > 0 || len(f.Steps()) > 1
		if cause >= 0 && check.HasRule(f, start.NoLeader) && !hasOwnAdvice {
			folded[cause] = folded[cause].WithEvidence(f.Message)
			continue
		}
		folded = append(folded, f)
	}
	return folded
}

// loadsText returns the verdict on each log if one version was checked, and otherwise one line for
// each directory and version.
func loadsText(app *cli.App, logs []*passedLog) string {
	var b strings.Builder
	for i, log := range logs {
		if len(log.surveys) > 1 {
			b.WriteString(text.Escape(log.surveys[0].Directory) + "\n")
			for _, result := range log.surveys {
				b.WriteString(versionLine(result))
			}
			continue
		}

		if i > 0 && app.IsVerbose() {
			b.WriteString("\n")
		}
		b.WriteString(logText(&log.surveys[0].Summary, app.IsVerbose()))
	}
	return b.String()
}

// outcomesText formats the outcomes of the configured nodes, and the result of the election.
func outcomesText(report *check.Report, files []*source.ConfigFile, width int) string {
	nodes := sliceutil.Filter(report.Nodes, func(n check.NodeOutcome) bool {
		return slices.ContainsFunc(files, func(file *source.ConfigFile) bool { return file.Name == n.File })
	})
	configured := table.Table{Columns: []table.Column{
		{Heading: "NODE"},
		{Heading: "ROLES"},
		{Heading: "ON KAFKA " + report.KafkaVersion.String()},
		{Heading: "FILE", IsElastic: true},
	}}
	for _, n := range nodes {
		configured.Add(n.NodeID, strings.Join(n.Roles, ","), outcomeLabels[n.Outcome], n.File)
	}

	var b strings.Builder
	b.WriteString(configured.Fit(width))

	outcomes := text.Escaped(report.Nodes) // paths and messages can contain control characters
	nodesByMessage := map[string][]int32{}
	for _, n := range outcomes {
		if n.NodeID >= 0 {
			nodesByMessage[n.KafkaMessage] = append(nodesByMessage[n.KafkaMessage], n.NodeID)
		}
	}
	for _, n := range outcomes {
		switch ids := nodesByMessage[n.KafkaMessage]; {
		case n.KafkaMessage == "":
		case n.NodeID < 0:
			fmt.Fprintf(&b, "The node in %s will log: %s\n", n.File, n.KafkaMessage)
		case len(ids) > 0:
			fmt.Fprintf(&b, "%s will log: %s\n", text.Nodes("Node", ids), n.KafkaMessage)
			delete(nodesByMessage, n.KafkaMessage)
		}
	}

	// A combined node can win the election and then exit while its broker loads the partitions.
	isExitingLeader := func(n check.NodeOutcome) bool {
		return n.NodeID == report.Leader.NodeID && n.Outcome == check.Exits
	}
	if report.Leader != nil && !slices.ContainsFunc(report.Nodes, isExitingLeader) {
		fmt.Fprintf(&b, "Node %d can be elected quorum leader (metadata log end offset: %d).\n",
			report.Leader.NodeID, report.Leader.EndOffset)
	}
	return b.String()
}
