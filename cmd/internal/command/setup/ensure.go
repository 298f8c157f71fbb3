package setup

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/forecast"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/source/nodeconfig"
)

// Start describes a node that is about to start.
type Start struct {
	Node      *config.Node
	ClusterID string        // empty if it is not known yet
	Wait      time.Duration // how long to wait for nodes that must start first
	DryRun    bool
}

// Recovery describes how a recovery plan affects a node that is about to start.
type Recovery struct {
	// HasPlan is true if a recovery plan lists the node.
	HasPlan bool

	// StartsFirst is true if the plan requires the node to start before the quorum has a leader.
	StartsFirst bool

	// AcceptedLosses is the value for [forecast.Policy.AcceptedLosses].
	AcceptedLosses []string
}

// ResumeRecovery runs a node's steps of a recovery that is in progress. It returns an error
// if the plan holds the node back.
type ResumeRecovery func(*Start) (Recovery, error)

const ensureHelp = `Format a node's log directories if they are not formatted yet, and check that starting Kafka will
not destroy data. Run this command before every start of Kafka, for example in an init container.

A directory that has a meta.properties file is never changed. If a directory has data but has lost
that file, ensure recreates the file and keeps the data.

If Kafka will merely fail to start or become ready, ensure prints a warning and exits with code 0.
It blocks the start only in these cases:
  - A log directory belongs to another cluster or node.
  - The broker is the last in-sync replica of a partition but has lost the records.
  - The broker would discard topic records that may exist nowhere else.
  - A log directory is empty, and the disk with a partition's only replica is missing.
  - A disk is empty while an existing cluster is down (see --first-deployment-until below).
  - A controller has lost its metadata log, and the quorum has no leader.
  - The only voter would discard metadata records because of a corrupt older segment.
  - The node would bootstrap a second cluster, or elect a leader with an empty metadata log.
  - A recovery plan from 'kraftctl recover' requires other nodes to start first.
  - ensure cannot rule out these cases because of an error (see 'kraftctl explain check-failed').

To start the node anyway, pass the token from the error message to --allow. A token applies to one
finding on one node, and expires at the end of the next day (UTC). There is no token for a log
directory that contradicts --cluster-id or node.id, or for the start order of a recovery plan.

With --cluster-id auto, ensure compares the cluster ID on disk with that of the controllers that
respond within 2 seconds.

In production, always set --first-deployment-until to a fixed time shortly after your first
deployment. That time decides what happens if a node has an empty disk and no controller is reachable:
  - Before that time, or without the flag, ensure assumes a new cluster and formats the disk.
  - After that time, ensure assumes an outage and makes the node wait for the cluster.

To set up a dynamic quorum, pass the same --quorum auto and --first-voter flags on every controller.
The first voter bootstraps the cluster, and the other controllers join it.

Exit codes:
  0  Kafka can be started; there may be warnings
  1  the node must wait, for example for other nodes to start; run the command again later
  2  invalid arguments or security settings
  3  the node must not start, and nothing was changed
  4  a local error occurred, or writing was interrupted; run the command again to finish`

// NewEnsure returns the ensure command.
func NewEnsure(app *cli.App, resumeRecovery ResumeRecovery) *cobra.Command {
	o := &ensureOptions{resumeRecovery: resumeRecovery}
	cmd := &cobra.Command{
		Use:   "ensure -c FILE -t CLUSTER_ID",
		Short: "Format a node if necessary, and check that it is safe to start",
		Long:  ensureHelp,
		Example: `  kraftctl ensure -c /etc/kafka/server.properties -t "$CLUSTER_ID"
  kraftctl ensure -c server.properties -t "$CLUSTER_ID" --output json | jq .changed
  kraftctl ensure -c server.properties -t "$CLUSTER_ID" --set node.id="${HOSTNAME##*-}"
  kraftctl ensure -c server.properties -t auto --quorum auto --first-voter 1 ` +
			`--first-deployment-until 2026-01-31T12:00:00Z`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			err := o.run(app, cmd)
			if _, isUnusable := errors.AsType[*nodeconfig.Error](err); isUnusable {
				return refuseUnusableConfig(app, o.req.ClusterID, err)
			}
			return err
		},
	}
	o.register(app, cmd)
	return cmd
}

// ensureOptions holds the flags of ensure.
type ensureOptions struct {
	formatOptions
	quorum     string    // "manual" or "auto"
	firstVoter int32     // -1 if --first-voter was not passed
	until      time.Time // --first-deployment-until; zero if it was not passed
	wait       time.Duration
	strict     bool
	allow      []string // the override tokens from --allow

	resumeRecovery ResumeRecovery
}

// allowVariable is the environment variable that holds override tokens, separated by commas
// or spaces.
const allowVariable = "KRAFTCTL_ALLOW"

// register defines the flags of format, and the additional flags of ensure, on cmd.
func (o *ensureOptions) register(app *cli.App, cmd *cobra.Command) {
	o.formatOptions.register(app, cmd)
	app.RegisterRemote(cmd.Flags())
	flags := cmd.Flags()
	flags.Lookup("cluster-id").Usage = "cluster `ID`, the same on every node; " +
		"\"auto\" reads the ID from disk or from the running cluster"

	cli.RegisterChoice(cmd, &o.quorum, "quorum", "",
		"how to set up a dynamic quorum; `mode` \"auto\" bootstraps or joins as needed, and \"manual\" follows "+
			"--standalone, --initial-controllers or --no-initial-controllers",
		"manual", auto)
	cli.RegisterNodeID(flags, &o.firstVoter, "first-voter",
		"node `ID` of the only controller that may bootstrap the cluster (the same on every node)")
	cli.RegisterFunc(cmd, "first-deployment-until",
		"after this `time` (RFC 3339), format an empty disk only if the cluster is running (recommended)",
		func(value string) (err error) {
			o.until, err = cli.ParseTime(value)
			return err
		})
	flags.DurationVar(&o.wait, "wait", 0, "maximum time to wait for other nodes that must start first")
	flags.BoolVar(&o.strict, "strict", false, "exit with code 3 if there is any warning")
	flags.StringSliceVar(&o.allow, "allow", nil,
		"start the node despite the finding that this `token` identifies (repeatable; also "+allowVariable+")")

	manualQuorumFlags := []string{"standalone", "initial-controllers", "no-initial-controllers"}
	for _, flag := range manualQuorumFlags {
		cmd.MarkFlagsMutuallyExclusive("quorum", flag)
	}
}

const (
	// ensure waits for up to ten seconds for another kraftctl process on the same directories.
	lockAttempts = 100
	lockPause    = 100 * time.Millisecond

	// queryInterval is the pause between two queries of the controllers.
	queryInterval = time.Second

	// fencingTimeout is how long running controllers may take to fence a stopped broker.
	// broker.session.timeout.ms is 9 seconds by default.
	fencingTimeout = 20 * time.Second
)

// run validates the flags, resumes any recovery in progress, and then calls ensure. It retries
// while another process is working on the same directories.
func (o *ensureOptions) run(app *cli.App, cmd *cobra.Command) error {
	if err := checkClusterID(cmd, o.req.ClusterID); err != nil {
		return err
	}
	if err := o.readScramFiles(app, &o.req); err != nil {
		return err
	}
	node, err := o.loadNode(app)
	if err != nil {
		return err
	}

	// The cluster metadata stays in use until the decision is made, so frequent garbage
	// collection would free little.
	restoreGC := app.CollectLessOften()
	defer restoreGC()

	start := &Start{Node: node.config.Node, ClusterID: o.explicitClusterID(), Wait: o.wait, DryRun: o.dryRun}
	recovery, err := o.resumeRecovery(start)
	if err != nil {
		return err
	}

	for range lockAttempts {
		err = o.ensure(app, cmd, node, recovery)

		// Another process may be formatting the same node, or may just have done so.
		_, isLocked := errors.AsType[*fsx.LockedError](err)
		if !isLocked && !errors.Is(err, stage.ErrExists) {
			break
		}
		time.Sleep(lockPause)
	}
	return err
}

// ensure reads the node's disks, plans any formatting, decides whether the node may start,
// and only then writes anything.
//
// The checks work on a [collect.Cluster]. Here, that cluster has only the local node.
func (o *ensureOptions) ensure(app *cli.App, cmd *cobra.Command, node *ensuredNode, recovery Recovery) error {
	// The broker is down while ensure runs, so a routine restart reads as little as possible.
	isRoutine := !o.strict && !recovery.HasPlan
	cluster := node.collect(app, isRoutine)
	cluster.Intent = collect.Intent{
		ClusterID:            o.explicitClusterID(),
		FirstDeploymentUntil: o.until,
		StartsRecovery:       recovery.StartsFirst,
	}
	o.askForClusterID(app, cluster)

	formatting, err := o.planIfNeeded(app, cmd, node, cluster)
	if waiting, mustWait := errors.AsType[*waitError](err); mustWait {
		printDiagnosis(app, waiting.decision, nil)
		return o.applyDecision(app, cluster, formatting, waiting.decision, nil)
	}
	if err != nil {
		return err
	}
	if formatting.hasConflicts() {
		return refuseConflicts(app, cluster, formatting.assessment)
	}

	policy := forecast.Policy{
		Strict:          o.strict,
		Allow:           o.allowedTokens(app),
		HasRecoveryPlan: recovery.HasPlan,
		AcceptedLosses:  recovery.AcceptedLosses,
	}
	report, decision := o.awaitDecision(app, cluster, policy)
	printDiagnosis(app, decision, report.NotChecked)
	return o.applyDecision(app, cluster, formatting, decision, report.NotChecked)
}

// applyDecision formats the node if the decision requires that, and prints the report. It
// returns an error if the node must not start.
func (o *ensureOptions) applyDecision(
	app *cli.App, cluster *collect.Cluster, formatting plannedFormatting,
	decision forecast.Decision, notChecked []finding.Skipped,
) error {
	summary := newDecisionJSON(decision, notChecked)

	switch decision.Action {
	case forecast.Format:
		if formatting.explanation != "" {
			fmt.Fprintf(app.Err, "kraftctl: note: %s\n", text.Escape(formatting.explanation))
		}
		return o.applyPlan(app, formatting.assessment.Plan, func(plan planJSON) any {
			return formattedJSON{planJSON: plan, decisionJSON: summary}
		})

	case forecast.Start:
		return app.Print(newUnchangedJSON(cluster, summary),
			cli.Text("All of the log directories are already formatted.\n"))

	default: // forecast.Wait or forecast.Refuse
		unchanged := newUnchangedJSON(cluster, summary)
		unchanged.Reason = decision.Blockers[0].MessageWithEvidence()
		if err := app.Print(unchanged, cli.Text("")); err != nil {
			return err
		}
		return blockedError(cluster.Nodes[0].Settings().Title(), decision, o.strict)
	}
}

// awaitDecision runs the checks, and queries the controllers if the checks need them. While
// the decision is to wait, it repeats the query until --wait has elapsed.
func (o *ensureOptions) awaitDecision(
	app *cli.App, cluster *collect.Cluster, policy forecast.Policy,
) (*forecast.Report, forecast.Decision) {
	report := forecast.Run(cluster, forecast.Ensure)
	if !report.NeedsControllers {
		return report, forecast.DecideStart(cluster, report, policy)
	}

	// A routine restart skips unchanged replicas, but the comparison with the controllers'
	// metadata needs all of them.
	cluster.Nodes[0].ReadSkippedReplicas()

	decision := o.repeatWhileWaiting(app, cluster, func() forecast.Decision {
		cluster.LiveMetadata = collect.QueryControllers(app, cluster.Nodes[0].Settings())
		cluster.CompareWithLeader(app)
		report = forecast.Run(cluster, forecast.Ensure)
		return forecast.DecideStart(cluster, report, policy)
	})
	return report, decision
}

// repeatWhileWaiting calls decide, which queries the controllers, until waiting cannot help or
// --wait has elapsed. It returns the last decision.
func (o *ensureOptions) repeatWhileWaiting(
	app *cli.App, cluster *collect.Cluster, decide func() forecast.Decision,
) forecast.Decision {
	started := app.Now()
	for isFirstQuery := true; ; isFirstQuery = false {
		decision := decide()
		if !waitingMayHelp(decision) {
			return decision
		}

		// Even without --wait, running controllers get the time to fence the stopped broker.
		timeout := o.wait
		if timeout == 0 && cluster.LiveMetadata.Known() {
			timeout = fencingTimeout
		}
		if app.Now().Sub(started) >= timeout {
			return decision
		}
		if isFirstQuery && o.wait > 0 {
			noteWaiting(app, o.wait, cluster.Nodes[0].Settings().Title(), decision.Blockers[0].Message)
		}
		time.Sleep(queryInterval)
	}
}

// waitingMayHelp reports whether the decision is to wait for other nodes, as opposed to
// waiting because of a local error or invalid client settings.
func waitingMayHelp(decision forecast.Decision) bool {
	return decision.Action == forecast.Wait && waitExitCode(decision.Blockers[0].Cause) == cli.ExitFindings
}

// noteWaiting prints why the command has started to wait. Without this note, a container's log
// would stay empty for the duration of --wait.
func noteWaiting(app *cli.App, wait time.Duration, nodeTitle, reason string) {
	fmt.Fprintf(app.Err, "kraftctl: note: %s cannot start yet: %s\n"+
		"  Waiting up to %s. If the problem remains, kraftctl will print the details and the fix.\n",
		nodeTitle, text.Escape(reason), wait)
}

// allowedTokens returns the override tokens from --allow and the environment.
func (o *ensureOptions) allowedTokens(app *cli.App) []string {
	variable, _ := app.LookupEnv(allowVariable)
	isSeparator := func(r rune) bool { return r == ',' || r == ' ' }
	return slices.Concat(o.allow, strings.FieldsFunc(variable, isSeparator))
}
