package operate

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/access/collect"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/diagnose/check/conditions"
	"github.com/kraftctl/kraftctl/diagnose/check/verdict"
	"github.com/kraftctl/kraftctl/diagnose/status"
	"github.com/kraftctl/kraftctl/internal/finding"
)

const (
	// minPollPause is the shortest pause between two queries of --watch and --wait.
	minPollPause = time.Second
	// pauseFactor lengthens the pause for a large cluster, whose metadata takes long to fetch.
	pauseFactor = 2
	// maxPollPause keeps a query that has timed out from delaying the next one for long.
	maxPollPause = 10 * time.Second
)

// statusOptions holds the flags of the status command.
type statusOptions struct {
	clusterFlags
	watch bool
	wait  time.Duration
}

// NewStatus returns the status command.
func NewStatus(app *cli.App) *cobra.Command {
	var o statusOptions
	cmd := &cobra.Command{
		Use:     "status [kafka://HOST:PORT | k8s://NAMESPACE/NAME | FILE | DIR]...",
		Aliases: []string{"health"},
		Short:   "Show whether a cluster is healthy",
		Long: `Show whether a cluster is healthy. The overview has the active controller, the role, state and lag of
each node, and the number of offline and under-replicated partitions. To find the cause of a problem,
run 'kraftctl doctor'.

A cluster is healthy if these four conditions hold:
  quorum      one controller leads, and it commits records
  nodes       every voter, and every broker with replicas, is current and answers
  partitions  each has a live leader, and all replicas are in sync
  groups      the offsets topic exists, or there are enough brokers to create it

It is unhealthy without a quorum, with a partition that is offline or below min.insync.replicas, or if
no consumer group can work. After any other failed condition, as in a routine restart, it is degraded.
The verdict is "unknown" if no problem was seen, but a request failed or a broker does not answer at
its advertised address. If no broker is reachable on one of the listeners, the last line names that
listener and those that the verdict covers.

If kraftctl cannot read the metadata log, it uses the metadata of the broker that you pass. That
requires the Describe permission on the cluster and on all topics. The verdict is "unknown" if no
address answers, if the broker's metadata may be stale, or if ACLs may hide topics.

Select the cluster in one of these ways:
  kafka://HOST:PORT  a broker or a controller of a running cluster
  k8s://NAMESPACE/NAME
                     a running cluster on Kubernetes (see 'kraftctl help kubernetes')
  FILE               the running cluster of the node that has this server.properties
  DIR                the last state in a log directory, an archive or ssh://HOST/PATH. The command
                     shows how old that state is. DIR@POINT selects an earlier offset or time.

Without arguments, the command uses $KRAFTCTL_ADDRESS (see 'kraftctl help environment'). If that is
not set, it looks for a Kafka node on this machine. A note on standard error names what it chose.

--watch prints the overview, and then a line for each change, until you press Ctrl-C. With --output
json, it prints a complete report for each change. --wait returns as soon as the cluster is healthy.
With both flags, the command prints the changes until the cluster is healthy.

Exit codes:
  0  the cluster is healthy, or the stored metadata shows no problems
  1  the cluster is degraded or unhealthy, or was so according to the stored metadata
  2  invalid arguments, or the verdict is "unknown"`,
		Example: `  kraftctl status kafka://controller1:9093
  kraftctl status -c /etc/kafka/server.properties --wait 5m
  kraftctl status k8s://prod/kafka --watch
  kraftctl status /var/lib/kafka
  kraftctl status kafka://controller1:9093 --output json | jq -r .verdict`,
		RunE: func(cmd *cobra.Command, args []string) error {
			// doctor accepts all other flags of this command.
			doctorArgs := cli.Arguments(cmd, args, "output", "wait", "watch")
			return o.run(cmd.Context(), app, args, finding.NewCommand("kraftctl", "doctor").With(doctorArgs...))
		},
	}
	cmd.Flags().BoolVarP(&o.watch, "watch", "w", false, "keep running, and print changes as they happen")
	cmd.Flags().DurationVar(&o.wait, "wait", 0,
		"how long to wait for the cluster to become healthy (default: check once)")
	o.register(app, cmd)
	return cmd
}

// run prints the state of the cluster once or, with --watch, until the command is interrupted.
func (o *statusOptions) run(ctx context.Context, app *cli.App, args []string, doctor finding.Command) error {
	if o.wait < 0 {
		return cli.UsageError(fmt.Errorf("invalid value %s for --wait: must not be negative", o.wait), "")
	}

	deadline := app.Now().Add(o.wait)
	var previous *status.Summary
	var pause time.Duration
	for {
		start := app.Now()
		summary, err := o.summarize(ctx, app, args, previous != nil)
		if err != nil {
			return err
		}

		app.Progress.Stop() // --watch and --wait print their own messages from here on

		now := app.Now()
		isLast := o.isFinished(summary, previous == nil, now.Before(deadline))
		if err := o.print(app, previous, summary, doctor, isLast); err != nil {
			return err
		}
		if isLast {
			return exitError(summary)
		}

		pause = nextPause(pause, now.Sub(start), summary.Verdict)
		if o.wait > 0 {
			pause = min(pause, deadline.Sub(now))
		}
		time.Sleep(pause)
		previous = summary
	}
}

// nextPause returns the pause after a query that took the given time and found state.
func nextPause(lastPause, took time.Duration, state verdict.Verdict) time.Duration {
	pause := max(minPollPause, pauseFactor*took)

	// The usual reason for an unknown state is that a server rejects the client settings. The
	// server logs a warning for each attempt, so frequent attempts would flood its log.
	if state == verdict.Unknown {
		pause = max(pause, pauseFactor*lastPause)
	}
	return min(pause, maxPollPause)
}

// isFinished reports whether the command ends with summary. hasTime is true until --wait has elapsed.
func (o *statusOptions) isFinished(summary *status.Summary, isFirst, hasTime bool) bool {
	switch {
	case summary.NeedsOtherSettings && isFirst: // later, a restarting node is the more likely cause
		return true
	case o.wait > 0:
		return summary.Verdict == verdict.Healthy || !hasTime
	default:
		return !o.watch
	}
}

// summarize opens the arguments and collects the state once. isRepeated is true after the first
// call, since when pods may have been replaced.
func (o *statusOptions) summarize(
	ctx context.Context, app *cli.App, args []string, isRepeated bool,
) (*status.Summary, error) {
	scope, end := app.Scope()
	defer end()

	if isRepeated {
		for _, arg := range args {
			if err := scope.Opener.Kubernetes.RefreshCluster(arg); err != nil {
				return nil, err
			}
		}
	}
	sources := source.Args{Names: args, OnlyNodes: true, SkipVolumes: true, Quiet: isRepeated}
	set, err := o.open(ctx, scope, sources)
	if err != nil {
		return nil, err
	}
	hasDisks := slices.ContainsFunc(set.Nodes, func(node *source.Node) bool { return node.Config == nil })
	if hasDisks && (o.watch || o.wait > 0) {
		return nil, cli.UsageError(errors.New("--watch and --wait cannot be used with a log directory or an archive"),
			"pass kafka://HOST:PORT, k8s://NAMESPACE/NAME, or the server.properties of a node")
	}

	const noKinds = 0 // collect.State selects the facts
	needs, err := o.needs(scope, set, noKinds)
	if err != nil {
		return nil, err
	}
	facts := collect.State(ctx, set, needs, conditions.ConfigKeys()...)
	summary := status.Summarize(facts.Clusters)

	// --watch and --wait query the cluster again anyway.
	if summary.NeedsSecondLook && !o.watch && o.wait == 0 {
		facts.LookAgain(ctx)
		summary = status.Summarize(facts.Clusters)
	}
	summary.AddPods(set.UnqueriedPods)
	return summary, nil
}

// print reports one summary. previous is nil for the first one.
func (o *statusOptions) print(
	app *cli.App, previous, summary *status.Summary, doctor finding.Command, isLast bool,
) error {
	writeOverview := func(out io.Writer) error {
		return cli.Text(formatOverview(app.VerboseRenderer(), summary, app.Now(), doctor, app.TableWidth()))(out)
	}

	switch {
	case !o.watch && isLast:
		return app.Print(summary, writeOverview)
	case !o.watch:
		if previous == nil || previous.Conclusion() != summary.Conclusion() {
			app.Logf("kraftctl: waiting; %s\n", summary.Conclusion())
		}
		return nil
	case previous == nil:
		return app.Print(summary, writeOverview)
	}

	changes := status.Changes(previous, summary)
	if len(changes) == 0 {
		return nil
	}
	for i, change := range changes {
		changes[i] = app.Now().UTC().Format(time.RFC3339) + " " + change
	}
	if app.Output == cli.OutputYAML {
		fmt.Fprintln(app.Out, "---") // each report is a document
	}
	return app.Print(summary, cli.Lines(changes))
}

// exitError returns the error that carries the exit code for a summary that has been printed.
func exitError(summary *status.Summary) error {
	switch summary.Verdict {
	case verdict.Healthy, verdict.NoStoredProblems:
		return nil
	case verdict.Degraded, verdict.Unhealthy:
		return &cli.ExitError{Code: cli.ExitFindings}
	default:
		return &cli.ExitError{Code: cli.ExitUsage}
	}
}
