package ensure

import (
	"context"
	"errors"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/diagnose/start"
	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// AllowVariable is the environment variable that holds override tokens, separated by commas
// or spaces. The caller adds those tokens to [Request.Allow].
const AllowVariable = "KRAFTCTL_ALLOW"

// Request describes a node that is about to start, and how to prepare it.
type Request struct {
	Env  Env
	Node *Node

	// Format describes how to format the directories that need it. Its ClusterID may be [quorum.Auto].
	// [Run] sets its Release, Node, Now and Rand.
	Format format.Request
	Owner  string // the owner of new files, as USER[:GROUP]; empty to keep the default owner
	DryRun bool

	// InputErrors are the faults of inputs that only formatting needs. [Run] returns the first if
	// a directory has to be formatted, and otherwise reports them as warnings.
	InputErrors []error
	// ScramError is such a fault in the source of Format.Scram. Strict does not apply to its
	// warning, because a file with passwords is often deleted after the first start.
	ScramError error

	// IsClusterIDKnown means that Format.ClusterID is certainly that of an existing cluster, so
	// [format.CheckNewClusterID] does not apply.
	IsClusterIDKnown bool

	// FirstVoter is the ID of the only controller that may bootstrap the cluster, or -1. An ID
	// leaves it to [Run] whether a controller bootstraps a dynamic quorum or joins it.
	FirstVoter int32
	// FirstDeploymentUntil is the time after which an empty disk is formatted only if the
	// cluster is running. The zero value stands for a time in the past.
	FirstDeploymentUntil time.Time

	Wait   time.Duration // how long to wait for nodes that must start first
	Strict bool          // treat warnings as errors
	Allow  []string      // the override tokens

	// onlyFormats is true if no start follows, so that there is no reason to wait for other replicas.
	onlyFormats bool
}

const (
	// ensure waits for up to ten seconds for another kraftctl process on the same directories.
	lockAttempts = 100
	lockPause    = 100 * time.Millisecond

	// queryInterval is the pause between two queries of the controllers.
	queryInterval     = time.Second
	slowQueryInterval = 3 * time.Second // see pauseAfter

	// fencingTimeout is how long running controllers may take to fence a stopped broker.
	// broker.session.timeout.ms is 9 seconds by default.
	fencingTimeout = 20 * time.Second

	// replicaTimeout limits the wait for [start.Decision.AwaitedBrokers]. It is independent of --wait,
	// because two brokers can wait for each other, and a cluster must come back unattended.
	replicaTimeout = 2 * time.Minute
)

// Run formats the node's directories if necessary, and decides whether the node may start. It
// retries while another process is working on the same directories.
//
// A decision against the start is not an error: the caller must check [Result.Refusal]. An error
// means that no decision was reached, or that formatting failed. It contains a
// [*nodeconfig.Error] if the node cannot be formatted with its configuration; see [RefuseConfig].
func Run(ctx context.Context, request Request) (result Result, err error) {
	if err := format.RequireClusterID(request.Format.ClusterID); err != nil {
		return Result{}, err
	}

	// An empty disk is a lost disk, unless the operator has declared a new cluster.
	if request.FirstDeploymentUntil.IsZero() {
		request.FirstDeploymentUntil = quorum.PastDeadline()
	}

	for range lockAttempts {
		result, err = request.attempt(ctx)
		if !isConcurrentRun(err) {
			break
		}
		if err := request.Env.Sleep(ctx, lockPause); err != nil {
			return Result{}, err
		}
	}
	return result, err
}

// attempt reads the node's disks, plans any formatting, decides whether the node may start,
// and only then writes anything.
//
// The checks work on a [facts.Cluster]. Here, that cluster has only the local node.
func (r *Request) attempt(ctx context.Context) (Result, error) {
	cluster := r.readNode(ctx)
	r.askForClusterID(cluster)

	formatting, err := r.planIfNeeded(ctx, cluster)
	if formatting.hasConflicts() || isRefusal(err) {
		if decision, isLost := start.RefuseLostLog(cluster); isLost {
			return r.applyDecision(ctx, cluster, plannedFormatting{}, decision, nil)
		}
	}
	if blocked, isBlocked := errors.AsType[*decisionError](err); isBlocked {
		return r.applyDecision(ctx, cluster, formatting, blocked.decision, nil)
	}
	if err != nil {
		return Result{}, err
	}
	if formatting.hasConflicts() {
		return refuseConflicts(cluster, formatting.assessment), nil
	}

	report, decision := r.awaitDecision(ctx, cluster)
	if len(decision.Blockers) == 0 && ctx.Err() != nil {
		return Result{}, ctx.Err() // a wait that was cut short must not allow the start
	}
	return r.applyDecision(ctx, cluster, formatting, decision, report.NotChecked)
}

// readNode returns the facts about the node's disks, and what the operator has stated.
func (r *Request) readNode(ctx context.Context) *facts.Cluster {
	// The broker is down while ensure runs, so a routine restart reads as little as possible.
	isRoutine := !r.Strict
	cluster := r.Node.collect(ctx, &r.Env, isRoutine)
	cluster.Intent = facts.Intent{
		ClusterID:            r.ExplicitClusterID(),
		FirstDeploymentUntil: r.FirstDeploymentUntil,
		HasVersion:           r.Node.input.Version.Certainty == facts.Observed,
	}
	return cluster
}

// isRefusal reports whether an error from planning means that the node cannot be formatted in its present
// state.
func isRefusal(err error) bool {
	if _, isBlocked := errors.AsType[*decisionError](err); isBlocked {
		return true
	}
	if isConcurrentRun(err) {
		return false // Run tries again
	}
	return fault.KindOf(err) == fault.Conflict
}

// isConcurrentRun reports whether another process is formatting the same node, or has just done so.
func isConcurrentRun(err error) bool {
	_, isLocked := errors.AsType[*fsx.LockedError](err)
	return isLocked || errors.Is(err, stage.ErrExists)
}

// applyDecision reports the decision, and formats the node if the decision requires that.
func (r *Request) applyDecision(
	ctx context.Context, cluster *facts.Cluster, formatting plannedFormatting,
	decision start.Decision, notChecked []finding.Skipped,
) (Result, error) {
	settings := cluster.Nodes[0].Settings()
	result := newResult(cluster, decision, notChecked)
	r.Env.Notes.Diagnose(result.Report)

	if decision.Action == start.Wait || decision.Action == start.Refuse {
		result.Refusal = blockedError(settings.Title(), decision, r.Strict)
		return result, nil
	}

	var disk fsx.FS
	if decision.Action == start.Format {
		var err error
		if disk, err = r.reviewPlan(formatting.assessment.Plan); err != nil {
			return Result{}, err
		}
	} else {
		r.warnOfIneffectiveFlags(settings)
	}

	// The decision covers only the findings. All other warnings have been reported by now.
	if count := r.Env.Notes.WarningCount(); r.Strict && count > 0 {
		result.Decision.Action = start.Refuse
		result.Refusal = strictError(settings.Title(), count)
		return result, nil
	}

	if decision.Action == start.Format {
		if formatting.explanation != "" {
			r.Env.Notes.Note(formatting.explanation)
		}
		result.Plan = formatting.assessment.Plan
		if err := r.applyPlan(ctx, result.Plan, disk); err != nil {
			return Result{}, err
		}
		result.Changed = !r.DryRun && len(result.Plan.Directories) > 0
		r.noteSteps(formatting.nextStep)
	}
	return result, nil
}

// noteSteps reports each step of fix as a note.
func (r *Request) noteSteps(fix finding.Fix) {
	for _, step := range fix.Steps() {
		r.Env.Notes.Note(step.Instruction(), step.Command.String())
	}
}

// reviewPlan reports the plan's warnings, and returns the file system to write to.
func (r *Request) reviewPlan(plan *format.Plan) (fsx.FS, error) {
	disk, warnings, err := plan.Target(r.Owner)
	for _, warning := range warnings {
		if plan.IsAdvice(warning) {
			r.Env.Notes.Advise(warning)
		} else {
			r.Env.Notes.Warn(warning)
		}
	}
	return disk, err
}

// warnOfIneffectiveFlags reports the flags that have no effect because all directories are formatted.
func (r *Request) warnOfIneffectiveFlags(node *config.Node) {
	if len(r.Format.Scram) > 0 {
		r.Env.Notes.Advise(format.IgnoredScramWarning)
	}
	r.Env.warn(format.ExistingOwnerWarnings(node.Disk, node.Directories(), r.Owner))
}

// applyPlan writes the plan's files to disk, unless this is a dry run.
func (r *Request) applyPlan(ctx context.Context, plan *format.Plan, disk fsx.FS) error {
	if r.DryRun {
		return nil
	}

	ctx, stop := r.Env.Interruptible(ctx)
	defer stop()
	return plan.Apply(ctx, disk)
}
