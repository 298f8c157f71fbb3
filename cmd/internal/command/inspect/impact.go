package inspect

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/forecast/impact"
	"github.com/kraftctl/kraftctl/internal/encode"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

const brokerConfigUsage = "read static broker settings from this `source`: a server.properties file, " +
	"or a running broker as kafka://HOST:PORT or k8s://NAMESPACE/NAME"

func newInspectImpact(app *cli.App) *cobra.Command {
	var flags stateFlags
	var config string
	var down []string
	var rolling, parallel bool
	cmd := &cobra.Command{
		Use:   "impact DIR [CONFIG] (--down NODE... | --rolling)",
		Short: "Predict the impact of stopping nodes, or plan a rolling restart",
		Long: `Predict what would happen if you stopped some nodes. Use this command before maintenance. It does
not stop any node.

With --down, the command reports:
  - whether the controller quorum would keep its majority
  - which partitions would go offline, reject writes with acks=all, or have only one in-sync replica

With --rolling, the command prints the restart order that has the least impact, and what to wait for
between restarts. Add --parallel to restart a rack's brokers together where that does not affect
availability.

DIR is a node's log directory, or a running cluster as kafka://HOST:PORT or k8s://NAMESPACE/NAME. The
active controller has the most recent metadata. The prediction holds only for the current state, so
run the command again before you stop each node.

CONFIG is a broker's server.properties, which you can also pass with --config. The command needs it
for static settings such as min.insync.replicas, which may not be in the metadata log. Without
CONFIG, the command assumes Kafka's defaults and lists them in the report.

The exit code is 1 if the quorum would lose its majority, or if a partition would go offline, reject
writes or risk losing records.`,
		Example: `  kraftctl inspect impact /var/lib/kafka --down 3
  kraftctl inspect impact /var/lib/kafka --down rack=b -c server.properties
  kraftctl inspect impact /var/lib/kafka --rolling`,
		Args: cobra.RangeArgs(1, 2),
		RunE: func(_ *cobra.Command, args []string) error {
			if (len(down) > 0) == rolling || parallel && !rolling {
				return cli.UsageError(errors.New("specify either --down or --rolling (--parallel requires --rolling)"),
					"for example, pass --down 3 or --down rack=b")
			}
			paths, err := cli.OneConfig(args, &config)
			if err == nil && len(paths) > 1 {
				err = cli.UsageError(fmt.Errorf("unexpected argument %q: only one metadata log can be analyzed", paths[1]),
					"pass only one log directory; the only other argument allowed is a broker's server.properties")
			}
			if err != nil {
				return err
			}
			return withState(app, paths[0], &flags, func(h *Chronicle, img *image.Image) error {
				c, err := h.cluster(img, config)
				if err != nil {
					return err
				}
				if cli.IsCluster(paths[0]) {
					if _, _, err := addLive(app, paths[0], c); err != nil {
						h.Report("note: cannot check whether all nodes are running: %v", err)
					}
				}
				switch {
				case parallel:
					return printOrder(app, c.Parallel(), impact.ParallelText, paths[0])
				case rolling:
					return printOrder(app, c.Rolling(), impact.RollingText, paths[0])
				}
				return printDown(app, c, down)
			})
		},
	}
	flags.registerAt(cmd)
	app.RegisterOutput(cmd)
	cmd.Flags().StringSliceVar(&down, "down", nil, "`nodes` to treat as stopped: node IDs, or rack=NAME for all brokers in a rack")
	cmd.Flags().BoolVar(&rolling, "rolling", false, "print the order for a rolling restart of all nodes")
	cmd.Flags().BoolVar(&parallel, "parallel", false, "group the brokers of a rack into one step (requires --rolling)")
	cmd.Flags().StringVarP(&config, "config", "c", "", brokerConfigUsage)
	return cmd
}

// cluster returns what a prediction rests on, with the defaults of a broker: those in its configuration, or that it runs with.
func (h *Chronicle) cluster(img *image.Image, file string) (*impact.Cluster, error) {
	c := &impact.Cluster{State: img, Voters: h.quorum().Voters, Defaults: map[string]string{}}
	if file == "" {
		return c, nil
	}
	if cli.IsCluster(file) {
		options, err := h.app.BrokerOptions(file)
		if err != nil {
			return nil, err
		}
		conn, err := h.app.Connect(options)
		if err != nil {
			return nil, err
		}
		defer conn.Close() //nolint:errcheck // it was only asked
		running, err := conn.BrokerConfigs(context.Background(), conn.Servers()[0], slices.Collect(maps.Keys(img.Brokers)), impact.MinISR, impact.Unclean)
		for key, config := range running {
			if config.Value != nil {
				c.Defaults[key] = *config.Value
			}
		}
		return c, err
	}
	read, err := h.app.ReadConfig(file)
	if err != nil {
		return nil, err
	}
	rel, err := h.app.ReleaseOr("", release.Newest(), file)
	if err != nil {
		return nil, err
	}
	verdict := read.Check(rel) // of a file that Kafka refuses these may still be right
	if p := verdict.Refusal; p != nil && p.Code == config.BadEscape {
		return nil, cli.UsageError(fmt.Errorf("%s: %w", file, p), p.Hint)
	}
	c.Configure(verdict.Node)
	return c, nil
}

func printDown(app *cli.App, c *impact.Cluster, names []string) error {
	var nodes []int32
	for _, name := range names {
		rack, isRack := strings.CutPrefix(name, "rack=")
		before := len(nodes)
		for id, b := range c.State.Brokers {
			if isRack && b.Rack.Valid && b.Rack.String == rack {
				nodes = append(nodes, id)
			}
		}
		if id, err := strconv.ParseInt(name, 10, 32); err == nil && !isRack {
			nodes = append(nodes, int32(id))
		}
		if len(nodes) == before {
			return cli.UsageError(fmt.Errorf("invalid value %q for --down: no such node or rack", name),
				"pass node IDs or rack=NAME; run 'kraftctl inspect brokers' to list them")
		}
	}
	slices.Sort(nodes)
	r := c.Of(slices.Compact(nodes))
	return cli.Verdict(app.Print(r, cli.Text(r.Text())), !r.Loss())
}

func printOrder[S interface{ Loss() bool }](
	app *cli.App, steps []S, text func([]S, impact.Source) string, dir string,
) error {
	source := impact.Source{Arguments: app.Arguments(dir), IsCluster: cli.IsCluster(dir)}
	items := encode.Items(func(add func(any)) {
		for _, step := range steps {
			add(step)
		}
	})
	err := app.Print(encode.Sorted(map[string]any{"version": 1, "steps": items}), cli.Text(text(steps, source)))
	return cli.Verdict(err, !slices.ContainsFunc(steps, S.Loss))
}

// restartPause is how long to wait before looking again, and sessionLooks how often for the session of a broker to end, which takes 9 seconds.
const (
	restartPause = 2 * time.Second
	sessionLooks = 10
)

// restartRound is the flags of one run, and what it has seen of the cluster.
type restartRound struct {
	app                    *cli.App
	address, since, config string
	next, racks            bool
	stopOnImpact           bool
	wait                   time.Duration

	// began is the state in which the round began, once it is known, and now that of the last look.
	began, now *image.Image
	down       map[int32]bool // nodes that were seen down: when they are back, they have restarted
	said       []int32        // what the last of some looks named
	looks      int

	mayBeStale  bool   // the pods may have changed since they were last read
	goneAdvice  string // what to do about the voters that a scale-down has removed, at the last look
	shownAdvice string // the last goneAdvice that was printed while waiting
}

// NewRestart builds the command restart.
func NewRestart(app *cli.App) *cobra.Command {
	r := &restartRound{app: app, down: map[int32]bool{}}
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
			if r.address = args[0]; !cli.IsCluster(r.address) {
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

func (r *restartRound) run() error {
	for end := r.app.Now().Add(r.wait); ; time.Sleep(restartPause) {
		next, err := r.look()
		r.mayBeStale = err != nil || len(next.Nodes) == 0
		switch {
		case cli.ExitCode(err) == int(cli.ExitUsage):
			return err
		case err != nil: // who restarts a controller may find none for a moment
			next = impact.Wait(err.Error())
		case r.hasty(next):
			continue
		}
		if r.stopOnImpact {
			next = next.StopOnImpact()
		}
		if ready := next.Done || len(next.Nodes) > 0; ready || next.IsStopped() || !r.app.Now().Before(end) {
			fmt.Fprintf(r.app.Err, "kraftctl: %s\n", text.Escape(next.Sentence()))
			return cli.Verdict(r.app.Print(next, cli.Lines(text.Strings(next.Nodes))), ready)
		}

		// Waiting does not bring such a voter back, so the user must not learn of it only at the end.
		if r.goneAdvice != r.shownAdvice && r.goneAdvice != "" {
			fmt.Fprintf(r.app.Err, "kraftctl: still waiting: %s\n", text.Escape(r.goneAdvice))
			r.shownAdvice = r.goneAdvice
		}
	}
}

// hasty reports whether an answer has to be confirmed by another look: a controller that is back follows the leader before it registers, and would be
// named again. So would a broker that was killed, which counts as running until its session ends: then nothing listens there yet.
func (r *restartRound) hasty(next *impact.Next) bool {
	said := r.said
	r.said = next.Nodes
	r.looks++
	return len(next.Nodes) > 0 && (!slices.Equal(said, next.Nodes) || r.looks < sessionLooks && slices.ContainsFunc(next.Nodes, r.refuses))
}

// refuses reports whether nothing listens where a broker does when it runs. Its address may also mean nothing here.
func (r *restartRound) refuses(id int32) bool {
	b := r.now.Brokers[id]
	conn, err := r.app.ConnectTo(r.address)
	if err != nil || b == nil || len(b.Endpoints) == 0 {
		return false
	}
	defer conn.Close() //nolint:errcheck // it was only asked
	ctx, cancel := context.WithTimeout(context.Background(), restartPause)
	defer cancel()
	_, err = conn.Versions(ctx, remote.Server(b.Endpoints[0].Host, b.Endpoints[0].Port))
	return errors.Is(err, syscall.ECONNREFUSED)
}

func (r *restartRound) look() (next *impact.Next, err error) {
	if r.mayBeStale {
		if err := r.app.RefreshCluster(r.address); err != nil {
			return nil, err
		}
	}
	if r.began == nil && r.since != "" {
		then := stateFlags{at: r.since, noPartitions: true}
		if err := withState(r.app, r.address, &then, func(_ *Chronicle, img *image.Image) error { r.began = img; return nil }); err != nil {
			return nil, err
		}
	}
	err = withState(r.app, r.address, &stateFlags{}, func(h *Chronicle, img *image.Image) error {
		c, err := h.cluster(img, r.config)
		if err != nil {
			return err
		}
		r.now = img
		status, serves, err := addLive(r.app, r.address, c)
		if err != nil {
			return err
		}
		if began, err := cli.ParsePoint(r.since, r.app.Now()); err == nil && began.IsTime && began.N > status.Now+restartPause.Milliseconds() {
			return cli.UsageError(fmt.Errorf("--from %s is in the future; the controllers' clock shows %s", r.since, image.Time(status.Now)),
				"check the clocks of this machine and the controllers, then pass a --from time in the past")
		}
		registered := map[int32]bool{}
		if r.began != nil {
			registered = impact.Restarted(r.began, img)
		}
		restarted := maps.Clone(registered)
		maps.Copy(restarted, r.down)
		for _, id := range c.Silent {
			r.down[id] = true
		}
		if next = c.Next(restarted, r.racks); next.Done { // who was only silent for a moment has not restarted
			next = c.Next(registered, r.racks)
		}
		r.adviseOnVoters(next, status)
		if !serves {
			next = impact.Wait(fmt.Sprintf("the active controller (node %d) is still loading metadata", img.Leader.ID))
		}
		return nil
	})
	return next, err
}

// adviseOnVoters adds to the reason for waiting how to remove a voter that may never return.
func (r *restartRound) adviseOnVoters(next *impact.Next, status *quorum.Status) {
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

// addLive adds which nodes the leader of the controllers hears nothing from, and reports whether it serves already, or still loads the metadata.
func addLive(app *cli.App, address string, c *impact.Cluster) (status *quorum.Status, serves bool, err error) {
	conn, err := app.ConnectTo(address)
	if err != nil {
		return nil, false, err
	}
	defer conn.Close() //nolint:errcheck // it was only asked
	ctx := context.Background()
	if status, err = quorum.Describe(ctx, conn, conn.Servers()...); err != nil {
		return nil, false, err
	}

	// The LeaderChange record that lists static voters may no longer be in the log.
	if len(c.Voters) == 0 {
		for _, voter := range status.Voters {
			c.Voters = append(c.Voters, voter.ID)
		}
	}
	for _, step := range c.Nodes() {
		// A voter that came back with a new disk fetches as an observer, and cannot vote.
		voter := status.Voter(step.Node)
		if status.Silent(step.Node) || voter != nil && !voter.Follows() {
			c.Silent = append(c.Silent, step.Node)
		}
	}
	c.State.Leader.ID = status.LeaderID
	serves, err = quorum.Serves(ctx, conn, status)
	return status, serves, err
}
