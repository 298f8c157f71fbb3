package inspect

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/forecast/impact"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

const (
	// pollInterval is the pause between two polls of the cluster.
	pollInterval = 2 * time.Second

	// sessionPolls is enough polls for the session of a killed broker to expire.
	// broker.session.timeout.ms is 9 seconds by default.
	sessionPolls = 10
)

// rollingRestart holds the flags of one run of restart --next, and what the run has observed.
type rollingRestart struct {
	app *cli.App

	address      string
	since        string // when the rolling restart began; empty for now
	config       string
	next         bool
	racks        bool
	stopOnImpact bool
	wait         time.Duration

	initial  *image.Image   // the metadata at the time since; nil until it is loaded
	current  *image.Image   // the metadata at the last poll
	down     map[int32]bool // nodes that were seen down, and count as restarted once they return
	previous []int32        // the nodes that the previous poll selected
	polls    int            // the number of successful polls

	mayBeStale  bool   // the pods may have changed since they were last read
	goneAdvice  string // what to do about voters that a scale-down has removed, as of the last poll
	shownAdvice string // the last goneAdvice that was printed while waiting
}

// NewRestart returns the restart command.
func NewRestart(app *cli.App) *cobra.Command {
	r := &rollingRestart{app: app, down: map[int32]bool{}}
	cmd := &cobra.Command{
		Use:   "restart --next (kafka://HOST:PORT[,HOST:PORT] | k8s://NAMESPACE/NAME) --from TIME",
		Short: "Print the ID of the next node to restart in a rolling restart",
		Long: `Print the ID of the next node to restart during a rolling restart or upgrade. The command does not
restart anything. Call it in a loop, and restart each node that it prints (see the example).

The node ID goes to standard output, and the reason for the choice goes to standard error.

Each run checks the running cluster. The command does not print a node while any of these is true:
  - A node is down.
  - A replica is out of sync, or a reassignment is still copying a replica.
  - The active controller is still loading metadata.

Otherwise, it prints the node whose restart has the least impact, and leaves the active controller
for last. If every remaining restart would affect availability, the command still prints a node.
With --stop-on-impact, it prints no node and exits with code 1 instead, even with --wait. A restart
affects availability if a partition would go offline, reject writes with acks=all or risk losing
records, or if the controller quorum would lose its majority.

A voter that was removed by a scale-down counts as down until you run 'kraftctl quorum leave'.

On every run, set --from (or its alias --since) to the time when the rolling restart began. A node
counts as restarted if it has registered with the active controller since that time. Controllers
register only if metadata.version is 3.7 or later.

The command reads the metadata log from the controllers, which requires the ClusterAction permission
on the cluster.

Exit codes:
  0  a node ID was printed, or all nodes have been restarted (standard output is then empty)
  1  no node can be restarted yet, or --stop-on-impact has stopped the rolling restart
  2  invalid arguments or security settings`,
		Example: `  started=$(date -u +%FT%TZ)
  while :; do
    node=$(kraftctl restart --next kafka://controller1:9093 --from $started --wait 10m) || exit
    [ -n "$node" ] || break
    ssh kafka-$node systemctl restart kafka || exit
  done`,
		Args: cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			if !r.next {
				return cli.UsageError(errors.New("--next is required: kraftctl does not restart nodes itself"),
					"run 'kraftctl restart --next kafka://HOST:PORT' to print the next node to restart")
			}
			if err := cli.RejectVolumeAddress(args[0]); err != nil {
				return err
			}

			r.address = args[0]
			if !cli.IsCluster(r.address) {
				return cli.UsageError(fmt.Errorf("argument %q is not the address of a running cluster", r.address),
					"pass a controller address as kafka://HOST:PORT, or a StatefulSet as k8s://NAMESPACE/NAME")
			}
			return r.run()
		},
	}

	app.RegisterOutput(cmd)
	flags := cmd.Flags()
	flags.BoolVar(&r.next, "next", false, "print the next node to restart (required)")
	flags.StringVar(&r.since, "since", "",
		"`time` when the rolling restart began: an RFC 3339 time, or an age such as 15m (default: now)")
	flags.DurationVar(&r.wait, "wait", 0, "how long to wait until a node can be restarted (default: check once)")
	flags.BoolVar(&r.stopOnImpact, "stop-on-impact", false,
		"exit with code 1 if the next restart would block writes or cost the quorum its majority")
	flags.BoolVar(&r.racks, "rack", false, "print several brokers of one rack, to be restarted together")
	flags.StringVarP(&r.config, "config", "c", "", brokerConfigUsage)
	app.RegisterRemote(flags)
	app.RegisterKubernetes(flags)
	return cmd
}

// run polls the cluster until a node can be restarted or --wait has elapsed, and prints the
// result.
func (r *rollingRestart) run() error {
	deadline := r.app.Now().Add(r.wait)
	for ; ; time.Sleep(pollInterval) {
		next, err := r.poll()
		r.mayBeStale = err != nil || len(next.Nodes) == 0
		switch {
		case cli.ExitCode(err) == int(cli.ExitUsage):
			return err
		case err != nil: // the quorum may be briefly unreachable while a controller restarts
			next = impact.Wait(err.Error())
		default:
			isConfirmed := r.confirm(next.Nodes)
			if !isConfirmed {
				continue
			}
		}

		if r.stopOnImpact {
			next = next.StopOnImpact()
		}
		ready := next.Done || len(next.Nodes) > 0
		if ready || next.IsStopped() || !r.app.Now().Before(deadline) {
			fmt.Fprintf(r.app.Err, "kraftctl: %s\n", text.Escape(next.Sentence()))
			return cli.Verdict(r.app.Print(next, cli.Lines(text.Strings(next.Nodes))), ready)
		}

		// Waiting does not bring back a voter that a scale-down has removed, so the advice is
		// printed now and not only when --wait has elapsed.
		if r.goneAdvice != r.shownAdvice && r.goneAdvice != "" {
			fmt.Fprintf(r.app.Err, "kraftctl: still waiting: %s\n", text.Escape(r.goneAdvice))
			r.shownAdvice = r.goneAdvice
		}
	}
}

// confirm records the nodes that a poll has selected, and reports whether the selection is
// final. If it is not, the caller must poll again.
func (r *rollingRestart) confirm(nodes []int32) bool {
	previous := r.previous
	r.previous = nodes
	r.polls++
	if len(nodes) == 0 {
		return true
	}

	// A controller that has just restarted follows the leader before it registers, so a
	// single poll could select it a second time.
	if !slices.Equal(previous, nodes) {
		return false
	}

	// A killed broker counts as running until its session expires, but refuses connections.
	return r.polls >= sessionPolls || !slices.ContainsFunc(nodes, r.refusesConnections)
}

// refusesConnections reports whether the first listener of a broker refuses connections.
// Other errors do not count, because the address may be unreachable from this machine.
func (r *rollingRestart) refusesConnections(id int32) bool {
	broker := r.current.Brokers[id]
	conn, err := r.app.ConnectTo(r.address)
	if err != nil || broker == nil || len(broker.Endpoints) == 0 {
		return false
	}
	defer conn.Close() //nolint:errcheck // the connection was only used for queries

	ctx, cancel := context.WithTimeout(context.Background(), pollInterval)
	defer cancel()
	endpoint := broker.Endpoints[0]
	_, err = conn.Versions(ctx, remote.Server(endpoint.Host, endpoint.Port))
	return errors.Is(err, syscall.ECONNREFUSED)
}

// poll reads the current state of the cluster and decides what to do next.
func (r *rollingRestart) poll() (next *impact.Next, err error) {
	if r.mayBeStale {
		if err := r.app.RefreshCluster(r.address); err != nil {
			return nil, err
		}
	}

	if r.initial == nil && r.since != "" {
		atStart := stateFlags{at: r.since, skipPartitions: true}
		err := withState(r.app, r.address, &atStart, func(_ *StateLoader, img *image.Image) error {
			r.initial = img
			return nil
		})
		if err != nil {
			return nil, err
		}
	}

	err = withState(r.app, r.address, &stateFlags{}, func(loader *StateLoader, img *image.Image) (err error) {
		next, err = r.evaluate(loader, img)
		return err
	})
	return next, err
}

// evaluate combines the metadata with the live status of the quorum to select the next step.
func (r *rollingRestart) evaluate(loader *StateLoader, img *image.Image) (*impact.Next, error) {
	cluster, err := loader.impactCluster(img, r.config)
	if err != nil {
		return nil, err
	}
	r.current = img

	status, isServing, err := addLiveStatus(r.app, r.address, cluster)
	if err != nil {
		return nil, err
	}
	if err := r.checkStartTime(status.Now); err != nil {
		return nil, err
	}

	next := r.selectNext(cluster)
	r.adviseOnVoters(next, status)
	if !isServing {
		next = impact.Wait(fmt.Sprintf("the active controller (node %d) is still loading metadata", img.Leader.ID))
	}
	return next, nil
}

// checkStartTime rejects a --from time that is later than the controllers' clock, which is in
// milliseconds since the Unix epoch. No node would count as restarted until that time.
func (r *rollingRestart) checkStartTime(clusterNow int64) error {
	start, err := cli.ParsePoint(r.since, r.app.Now())
	isInFuture := err == nil && start.IsTime && start.N > clusterNow+pollInterval.Milliseconds()
	if !isInFuture {
		return nil
	}
	return cli.UsageError(
		fmt.Errorf(
			"--from %s is in the future; the controllers' clock shows %s",
			r.since,
			image.FormatTime(clusterNow),
		),
		"check the clocks of this machine and the controllers, then pass a --from time in the past",
	)
}

// selectNext returns the next step, and records the nodes that are currently down.
func (r *rollingRestart) selectNext(cluster *impact.Cluster) *impact.Next {
	registered := map[int32]bool{}
	if r.initial != nil {
		registered = impact.Restarted(r.initial, cluster.State)
	}
	restarted := maps.Clone(registered)
	maps.Copy(restarted, r.down)
	for _, id := range cluster.Silent {
		r.down[id] = true
	}

	next := cluster.Next(restarted, r.racks)
	if next.Done {
		// A node may have been unresponsive without restarting, so only new registrations
		// prove that the rolling restart is complete.
		next = cluster.Next(registered, r.racks)
	}
	return next
}

// adviseOnVoters appends to next.Reason how to remove a voter that may never return.
func (r *rollingRestart) adviseOnVoters(next *impact.Next, status *quorum.Status) {
	r.goneAdvice = ""
	origin := r.app.OriginOf(r.address, status)
	advice := origin.LeaveAdvice(status)
	if advice == "" || next.Done || len(next.Nodes) > 0 {
		return
	}

	if gone := origin.GoneVoters(status); len(gone) > 0 {
		advice = fmt.Sprintf("A scale-down has removed %s. %s", text.Nodes("node", gone), advice)
		r.goneAdvice = advice
	}
	next.Reason += ". " + advice
}
