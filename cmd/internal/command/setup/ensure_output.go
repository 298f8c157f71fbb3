package setup

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/output"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/forecast"
	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/metaprops"
)

// decisionJSON holds the keys that every JSON report of ensure has. A blocker is a finding
// that keeps the node from starting.
type decisionJSON struct {
	Decision   forecast.Action   `json:"decision"`
	Findings   []finding.Finding `json:"findings"` // the blockers first, then the warnings
	NotChecked []finding.Skipped `json:"notChecked"`
	Tokens     []string          `json:"allowTokens"`
}

// unchangedJSON is the report of a run that wrote nothing. It is stable at Version 1.
type unchangedJSON struct {
	Version  int  `json:"version"`
	Changed  bool `json:"changed"`
	Conflict bool `json:"conflict"`
	// Reason is the first blocker, unless the conflict is described in Directories.
	Reason       string             `json:"reason,omitempty"`
	KafkaVersion string             `json:"kafkaVersion"`
	ClusterID    string             `json:"clusterId"`
	NodeID       int32              `json:"nodeId"`
	Directories  []format.Directory `json:"directories"`
	decisionJSON
}

// formattedJSON is the report of a run that formatted directories, or planned to.
type formattedJSON struct {
	planJSON
	decisionJSON
}

// newDecisionJSON returns the report of a decision. Its lists are never nil, so that they are
// encoded as [] instead of null.
func newDecisionJSON(decision forecast.Decision, notChecked []finding.Skipped) decisionJSON {
	findings := []finding.Finding{}
	for _, blocker := range decision.Blockers {
		findings = append(findings, blocker.Finding)
	}
	return decisionJSON{
		Decision:   decision.Action,
		Findings:   append(findings, decision.Warnings...),
		NotChecked: append([]finding.Skipped{}, notChecked...),
		Tokens:     overrideTokens(decision),
	}
}

// overrideTokens returns the --allow tokens of the blockers that can be overridden. The
// result is never nil.
func overrideTokens(decision forecast.Decision) []string {
	tokens := []string{}
	for _, blocker := range decision.Blockers {
		if blocker.Token != "" {
			tokens = append(tokens, blocker.Token)
		}
	}
	return tokens
}

// newUnchangedJSON returns the report for the only node of cluster.
func newUnchangedJSON(cluster *collect.Cluster, decision decisionJSON) unchangedJSON {
	node := cluster.Nodes[0]
	report := unchangedJSON{
		Version:      1,
		Conflict:     decision.Decision == forecast.Refuse,
		KafkaVersion: cluster.Version.Value.String(),
		ClusterID:    cluster.Intent.ClusterID,
		NodeID:       node.Settings().NodeID,
		Directories:  []format.Directory{},
		decisionJSON: decision,
	}
	for _, dir := range node.Directories {
		report.Directories = append(report.Directories, describeDirectory(dir, report.ClusterID, report.NodeID))
	}
	return report
}

// describeDirectory returns the state of dir from the viewpoint of the given cluster and node.
func describeDirectory(dir *collect.Directory, clusterID string, nodeID int32) format.Directory {
	meta := dir.Meta.Value
	described := format.Directory{Path: dir.Path}
	if meta.DirectoryID != nil && !dir.WillBeFormatted {
		described.DirectoryID = meta.DirectoryID.String()
	}

	switch {
	case !dir.Meta.Known():
		described.State = format.StateConflict
		described.Reason = "cannot read meta.properties: " + dir.Meta.Reason.Message
	case dir.WillBeFormatted || dir.NeedsFormatting():
		described.State = format.StateUnformatted
		described.Reason = "meta.properties is missing or empty"
	case meta.State != collect.Formatted:
		described.State = format.StateFailed
		described.Reason = "cannot read meta.properties: " + meta.Error
	case meta.NodeID == nil || !meta.HasClusterID():
		described.State = format.StateFailed
		described.Reason = "meta.properties lacks the node ID or the cluster ID"
	case meta.ClusterID != clusterID:
		described.State = format.StateConflict
		described.Reason = fmt.Sprintf("the directory belongs to cluster %s, not to cluster %s",
			metaprops.ShowClusterID(meta.ClusterID), metaprops.ShowClusterID(clusterID))
	case *meta.NodeID != nodeID:
		described.State = format.StateConflict
		described.Reason = fmt.Sprintf("the directory belongs to node %d, not to node %d", *meta.NodeID, nodeID)
	default:
		described.State = format.StateFormatted
		described.Reason = "the directory belongs to this cluster and node"
	}
	return described
}

// printDiagnosis writes to standard error what was not checked, the warnings and the
// blockers. The blockers come last, because a pod's status shows only the end of the log.
func printDiagnosis(app *cli.App, decision forecast.Decision, notChecked []finding.Skipped) {
	for _, skipped := range text.Escaped(notChecked) {
		fmt.Fprintf(app.Err, "not checked: %s\n  reason: %s\n", skipped.What, skipped.Because)
	}

	findings := append([]finding.Finding{}, decision.Warnings...)
	for _, blocker := range decision.Blockers {
		findings = append(findings, blocker.Finding)
	}
	const colored = false
	fmt.Fprint(app.Err, output.Findings(findings, colored))
}

// blockedError returns the error for the decisions Wait and Refuse, which have at least one
// blocker. nodeName is how the message refers to the node.
func blockedError(nodeName string, decision forecast.Decision, isStrict bool) error {
	blocked := &cli.ExitError{Code: cli.ExitConflict, Err: blockedHeadline(nodeName, decision)}
	if decision.Action == forecast.Wait {
		blocked.Code = waitExitCode(decision.Blockers[0].Cause)
	}

	isWarning := func(blocker forecast.Blocker) bool { return blocker.Severity == finding.Warning }
	if isStrict && slices.ContainsFunc(decision.Blockers, isWarning) {
		blocked.Details = []string{"--strict treats warnings as errors"}
	}
	if tokens := overrideTokens(decision); len(tokens) > 0 {
		blocked.Hint = fmt.Sprintf("to accept the risk of data loss, add --allow %s to this command, or set %s=%[1]s",
			strings.Join(tokens, ","), allowVariable)
	}
	return blocked
}

// blockedHeadline returns the first line of a [blockedError].
func blockedHeadline(nodeName string, decision forecast.Decision) error {
	switch {
	case waitingMayHelp(decision):
		return fmt.Errorf("%s must wait until other nodes have started (nothing was changed)", nodeName)
	case len(decision.Blockers) > 1:
		return fmt.Errorf("do not start %s until the problems above are fixed (nothing was changed)", nodeName)
	default:
		return fmt.Errorf("do not start %s until the problem above is fixed (nothing was changed)", nodeName)
	}
}

// waitExitCode returns the exit code for a Wait decision. It is ExitFindings if the cluster
// is down, and another code for errors that waiting will not resolve.
func waitExitCode(cause collect.Cause) fault.Kind {
	switch cause {
	case collect.ClientSettings:
		return cli.ExitUsage
	case collect.LocalError, collect.InternalError:
		return cli.ExitFailure
	default:
		return cli.ExitFindings
	}
}

// refuseUnusableConfig prints the report for a configuration from which ensure cannot tell
// what to format, and returns the error that blocks the start. err describes the fault.
func refuseUnusableConfig(app *cli.App, clusterID string, err error) error {
	report := unchangedJSON{
		Version:      1,
		Conflict:     true,
		Reason:       err.Error(),
		ClusterID:    clusterID,
		Directories:  []format.Directory{},
		decisionJSON: newDecisionJSON(forecast.Decision{Action: forecast.Refuse}, nil),
	}
	if printErr := app.Print(report, cli.Text("")); printErr != nil {
		return printErr
	}

	refusal := &cli.ExitError{
		Code:    cli.ExitConflict,
		Err:     errors.New("cannot use the node's configuration (nothing was changed):"),
		Details: strings.Split(err.Error(), "\n"),
	}
	if explained, ok := errors.AsType[*cli.ExitError](err); ok {
		refusal.Hint = explained.Hint
	}
	return refusal
}

// refuseConflicts reports the directories that make formatting impossible.
func refuseConflicts(app *cli.App, cluster *collect.Cluster, assessment *format.Assessment) error {
	report := newUnchangedJSON(cluster, newDecisionJSON(forecast.Decision{Action: forecast.Refuse}, nil))
	report.Directories = assessment.Directories
	if err := app.Print(report, cli.Text("")); err != nil {
		return err
	}

	refusal := &cli.ExitError{
		Code: cli.ExitConflict,
		Err:  errors.New("cannot format the node because of these log directories (nothing was changed):"),
	}
	for _, dir := range assessment.Conflicts() {
		refusal.Details = append(refusal.Details, fmt.Sprintf("directory %q: %s", dir.Path, dir.Reason))
		if refusal.Hint == "" {
			refusal.Hint = dir.Hint
		}
	}
	return refusal
}
