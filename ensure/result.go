package ensure

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/source/nodeconfig"
	"github.com/kraftctl/kraftctl/diagnose/check/adapt"
	"github.com/kraftctl/kraftctl/diagnose/start"
	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Result describes what [Run] has decided and done.
type Result struct {
	Decision start.Decision
	Facts    *facts.Cluster // what Decision was based on

	// Report has the findings of Decision; see [start.Decision.Findings].
	finding.Report

	// Refusal explains why the node must not start now, and is nil if it may. Its kind is
	// [fault.Findings] if the node only has to wait for other nodes.
	Refusal error

	// Plan is nil unless the decision is [start.Format]. Changed is true if its files have
	// been written.
	Plan    *format.Plan
	Changed bool

	// FormatsItself is true for a ZooKeeper broker, whose directories [Run] never formats.
	FormatsItself bool

	KafkaVersion release.Release
	ClusterID    string // empty if it is not known
	NodeID       int32
	Directories  []format.Directory // their states before any formatting; never nil
}

// newResult returns the result of a decision about the only node of cluster.
func newResult(cluster *facts.Cluster, decision start.Decision, notChecked []finding.Skipped) Result {
	node := cluster.Nodes[0]
	result := Result{
		Decision:     decision,
		Facts:        cluster,
		Report:       finding.NewReport(decision.Findings(), notChecked),
		KafkaVersion: cluster.Version.Value,
		ClusterID:    cluster.ExpectedClusterID(node),
		NodeID:       node.Settings().NodeID,
	}
	result.FormatsItself = node.Settings().FormatsItself()
	adapt.NameVariables(result.Findings, cluster.Nodes)
	adapt.CompleteCommands(result.Findings, []string{node.Settings().File}, node.Config.Value.Overrides)

	storage := format.StorageOf(node.Settings())
	if result.ClusterID != "" {
		storage.ClusterID = &result.ClusterID
	}
	result.Directories = append([]format.Directory{}, storage.Assess()...)
	return result
}

// OverrideTokens returns the --allow tokens of the blockers that can be overridden. The
// result is never nil.
func OverrideTokens(decision start.Decision) []string {
	tokens := []string{}
	for _, blocker := range decision.Blockers {
		if blocker.Token != "" {
			tokens = append(tokens, blocker.Token)
		}
	}
	return tokens
}

// blockedError returns the error for the decisions Wait and Refuse, which have at least one
// blocker. nodeName is how the message refers to the node.
func blockedError(nodeName string, decision start.Decision, isStrict bool) error {
	blocked := &fault.Error{Code: fault.Conflict, Err: blockedHeadline(nodeName, decision)}
	if decision.Action == start.Wait {
		blocked.Code = waitKind(decision.Blockers[0].Cause)
	}

	isWarning := func(blocker start.Blocker) bool { return blocker.Severity == finding.Warning }
	if isStrict && slices.ContainsFunc(decision.Blockers, isWarning) {
		blocked.Details = []string{strictDetail}
	}
	if tokens := OverrideTokens(decision); len(tokens) > 0 {
		blocked.Hint = fmt.Sprintf("to accept the risk of data loss, add --allow %s to this command, or set %s=%[1]s",
			strings.Join(tokens, ","), AllowVariable)
	}
	return blocked
}

const strictDetail = "--strict treats warnings as errors"

// strictError returns the error for warnings that are not findings.
func strictError(nodeName string, count int) error {
	return &fault.Error{
		Code:    fault.Conflict,
		Err:     fmt.Errorf("do not start %s (nothing was changed): found %s", nodeName, text.Count(count, "warning")),
		Details: []string{strictDetail},
	}
}

// greatestDanger returns the blocker that a refusal names.
func greatestDanger(decision start.Decision) finding.Finding {
	blockers := sliceutil.Map(decision.Blockers, func(blocker start.Blocker) finding.Finding { return blocker.Finding })
	danger, _ := finding.Report{Findings: blockers}.GreatestDanger()
	return danger
}

// blockedHeadline returns the first line of a [blockedError].
func blockedHeadline(nodeName string, decision start.Decision) error {
	danger := greatestDanger(decision)
	if waitingMayHelp(decision) {
		return fmt.Errorf("%s must wait for other nodes (nothing was changed): %s", nodeName, danger.Message)
	}
	return fmt.Errorf("do not start %s (nothing was changed): %s", nodeName, danger.Message)
}

// waitKind returns the kind of error for a Wait decision. It is Findings if the cluster
// is down, and another kind for errors that waiting will not resolve.
func waitKind(cause facts.Cause) fault.Kind {
	switch cause {
	case facts.ClientSettings:
		return fault.Usage
	case facts.LocalError, facts.InternalError:
		return fault.Failure
	default:
		return fault.Findings
	}
}

// refuseConflicts returns the result for directories that make formatting impossible.
func refuseConflicts(cluster *facts.Cluster, assessment *format.Assessment) Result {
	refusal := &fault.Error{
		Code: fault.Conflict,
		Err:  errors.New("cannot format the node because of these log directories (nothing was changed):"),
	}
	for _, dir := range assessment.Conflicts() {
		refusal.Details = append(refusal.Details, fmt.Sprintf("directory %q: %s", dir.Path, dir.Reason))
		if refusal.Hint == "" {
			refusal.Hint = dir.Hint
		}
	}

	result := newResult(cluster, start.Decision{Action: start.Refuse}, nil)
	result.Directories = assessment.Directories
	result.Refusal = refusal
	return result
}

// RefuseConfig returns the error that blocks the start if err reports a configuration from
// which ensure cannot tell what to format. For any other err, it returns nil.
func RefuseConfig(err error) error {
	if _, isUnusable := errors.AsType[*nodeconfig.Error](err); !isUnusable {
		return nil
	}

	refusal := &fault.Error{
		Code:    fault.Conflict,
		Err:     errors.New("cannot use the node's configuration (nothing was changed):"),
		Details: strings.Split(err.Error(), "\n"),
	}
	if explained, ok := errors.AsType[*fault.Error](err); ok {
		refusal.Hint = explained.Hint
	}
	return refusal
}
