package rescue

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	voters "github.com/kraftctl/kraftctl/cmd/internal/command/quorum"
	"github.com/kraftctl/kraftctl/cmd/internal/command/setup"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/remote"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/rescue/recovery"
)

// follower takes the steps of a recovery on the machine of one node.
type follower struct {
	*recoverOptions
	app        *cli.App
	plan       *recovery.Plan
	seed, file string
	node       *config.Node
	disk       fsx.FS
	owner      string // whom new files belong to where root makes them; "" when nothing shows it, or root does not run this
	done       []string

	// What the controllers said. What is done on the disk of this machine changes nothing of it, and those that are gone take long to ask.
	asked, waiting bool
	cluster        *recovery.Cluster
}

// runContinue does what comes next for a node, and says what a person has to do then.
func (o *recoverOptions) runContinue(app *cli.App) error {
	if len(o.configs) != 1 {
		return cli.UsageError(errors.New("--continue requires exactly one configuration file"),
			"pass this node's configuration file, for example -c server.properties")
	}
	f := &follower{recoverOptions: o, app: app, file: o.configs[0]}
	var err error
	if f.plan, f.seed, err = reportedPlan(o.next); err != nil {
		if errors.Is(err, fs.ErrNotExist) {
			return cli.UsageError(err, "pass the --out directory of 'kraftctl recover --apply', or the "+
				stage.JSONReport+" file next to that directory, to --continue")
		}
		return cli.UsageError(err, planHint(err))
	}
	verdict, err := readNodeConfig(app, f.file)
	if err == nil && verdict.Refusal != nil {
		err = fmt.Errorf("%s: Kafka will fail to start with this configuration: %s",
			cli.Located(f.file, verdict.Refusal.Pos.Line), verdict.Refusal.Message)
	}
	if err != nil {
		return cli.UsageError(err, "")
	}
	f.node = verdict.Node
	if err = f.findOwner(); err != nil {
		return err
	}
	turn, err := f.untilDone()
	if err != nil {
		return err
	}
	if turn.Task == recovery.Start && !f.dryRun {
		if err := f.ensure(turn.Leader >= 0); err != nil {
			return err
		}
		if len(f.done) > 0 && f.owner == "" && os.Geteuid() == 0 {
			turn.Next = append(turn.Next, "The new files are owned by root. If Kafka runs as another user, change "+
				"their owner with chown -R before you start Kafka.")
		}
	}
	turn.Done = append(turn.Done, f.done...)
	start, stop := "kafka-server-start.sh -daemon "+text.ShellQuote(f.file), "kafka-server-stop.sh"
	commands := map[recovery.Task][]string{recovery.Stop: {"SIGNAL=KILL " + stop}, recovery.Start: {start}, recovery.Restart: {stop, start}}
	turn.Commands = append(turn.Commands, commands[turn.Task]...)
	return cli.Verdict(app.Print(turn, cli.Text(turn.Text())), turn.Continue)
}

// untilDone takes step after step, until there is something that a person has to do. As long as --wait lasts, it waits for what takes time.
func (f *follower) untilDone() (*recovery.Turn, error) {
	taken := recovery.TakenSteps{}
	for end := f.app.Now().Add(f.wait); ; {
		begun := f.app.Now()
		m, err := f.plan.Look(f.node, f.disk)
		if err == nil && !f.asked {
			err = f.ask()
		}
		if err != nil {
			return nil, err
		}
		m.Runs = m.Runs || collect.HasProcess(f.file, f.node.MetadataLogDir)
		turn, err := f.plan.Turn(m, f.cluster, f.waiting)
		if err != nil {
			return nil, err
		}
		if turn, err = taken.PreventRepeat(turn, m); err != nil {
			return nil, err
		}

		switch {
		case turn.Ours() && !f.dryRun:
			if err := f.act(turn.Task, m); err != nil {
				return nil, err
			}
			taken.Add(turn.Task, m)
			f.asked = turn.Task != recovery.Join
			continue
		case turn.Task == recovery.Wait && f.app.Now().Before(end):
			f.asked = false
			time.Sleep(max(f.app.Now().Sub(begun), 200*time.Millisecond)) // it reads the whole log of the leader
			continue
		}
		return turn, nil
	}
}

// ask asks the controllers in the configuration of the node. When none leads, waiting says whether one runs that has the seed.
func (f *follower) ask() error {
	f.cluster, f.waiting = nil, false
	controllers := quorum.Controllers(f.node)
	c, err := f.app.Connect(controllers)
	if err != nil {
		return err
	}
	defer c.Close()
	ctx, stop := cli.Interruptible()
	defer stop()
	status, err := quorum.Describe(ctx, c, c.Servers()...)
	if remote.IsClientError(err) || errors.Is(err, context.Canceled) {
		return err
	}
	if err != nil {
		for _, server := range c.Connected() {
			epoch, err := c.CurrentEpoch(ctx, server)
			if remote.IsClientError(err) {
				return err
			}
			if err == nil && epoch >= f.plan.Seed.Epoch {
				f.waiting = true
				break
			}
		}
		return nil
	}
	app, end := f.app.Scope()
	defer end()
	log, err := cli.OpenCluster(app, controllers)
	if err != nil {
		return err
	}
	f.cluster, err = f.plan.See(status, log)
	return err
}

func (f *follower) act(task recovery.Task, m *recovery.Machine) error {
	ctx, stop := cli.Interruptible()
	defer stop()
	switch task {
	case recovery.PlaceSeed:
		if info, err := os.Stat(f.seed); err != nil || !info.IsDir() {
			return cli.UsageError(fmt.Errorf("cannot find the directory %q with the recovered metadata log", f.seed),
				"copy the directory created by 'kraftctl recover --apply' and its "+stage.JSONReport+" file to this machine")
		}
		if err := f.plan.Place(ctx, m, f.seed); err != nil {
			return err
		}
		f.done = append(f.done, "installed the recovered metadata log in log directory "+f.node.MetadataLogDir)
	case recovery.SetAside:
		if err := f.plan.PutAside(m); err != nil {
			return err
		}
		f.done = append(f.done, "moved the old metadata log to "+f.plan.Kept(m))
	case recovery.Join:
		return f.join(ctx)
	}
	return nil
}

func (f *follower) join(ctx context.Context) error {
	c, err := f.app.Connect(quorum.Controllers(f.node))
	if err != nil {
		return err
	}
	defer c.Close()
	member, err := voters.Member(f.node)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, max(f.wait, time.Minute))
	defer cancel()
	change, err := quorum.Join(ctx, c, member, false)
	if change != nil {
		f.done = append(f.done, change.Steps...)
	}
	return err
}

// ensure formats what is not formatted yet, and predicts what becomes of the node, as the command ensure does. With a leader, silence of the
// controllers does not mean that the cluster is new.
func (f *follower) ensure(led bool) error {
	r, err := f.app.ReleaseOr("", f.plan.FormatRelease(), f.file)
	if err != nil {
		return err
	}
	args := []string{"--config", f.file, "--cluster-id", f.plan.ClusterID, "--kafka-version", r.String(), "--output", "json", "--command-config", f.app.CommandConfig()}
	if f.plan.Mode != recovery.Static && f.node.IsController() {
		args = append(args, "--no-initial-controllers")
	}
	if led {
		args = append(args, "--first-deployment-until", "2000-01-01T00:00:00Z")
	}
	if f.owner != "" {
		args = append(args, "--owner", f.owner)
	}
	var out, notes bytes.Buffer
	quiet := *f.app
	quiet.Out, quiet.Err = &out, &notes
	cmd := setup.NewEnsure(&quiet, func(*setup.Start) (setup.Recovery, error) {
		return setup.Recovery{HasPlan: true, StartsFirst: !led}, nil
	})
	cmd.SilenceErrors, cmd.SilenceUsage = true, true
	cmd.SetArgs(args)
	if err := cmd.Execute(); err != nil {
		_, _ = f.app.Err.Write(notes.Bytes()) // what it says besides; the error counts
		return err
	}
	var report struct{ Changed bool }
	if err := json.Unmarshal(out.Bytes(), &report); err != nil {
		return err
	}
	if report.Changed {
		f.done = append(f.done, "formatted the empty log directories")
	}
	return nil
}

// findOwner finds out whom the files of the node belong to where root makes them: the owner of its log directory. Where root has that, as on a
// volume of Kubernetes, it is the owner of what is in it.
func (f *follower) findOwner() (err error) {
	f.disk = f.node.Disk
	if os.Geteuid() != 0 || f.disk != (fsx.OS{}) {
		return nil
	}
	dir := f.node.MetadataLogDir
	info, err := os.Stat(dir)
	for err != nil && dir != fsx.Parent(dir) {
		dir = fsx.Parent(dir)
		info, err = os.Stat(dir)
	}
	if err != nil {
		return err
	}
	if uid, _ := fsx.OwnerOf(info); uid != 0 {
		f.owner = strconv.Itoa(uid)
		f.disk, err = fsx.As(fsx.UserWithID(uid).Who("owns directory " + dir))
		return err
	}
	for _, name := range []string{metalog.PartitionDir, metaprops.Name, metaprops.Name + metaprops.Held} {
		if info, err := os.Lstat(fsx.Join(f.node.MetadataLogDir, name)); err == nil {
			uid, _ := fsx.OwnerOf(info)
			f.owner, f.disk = strconv.Itoa(uid), fsx.Owned{UID: uid, GID: -1}
			return nil
		}
	}
	return nil
}

// NewEnsure builds the command ensure. While a recovery is under way whose plan lies beside the log directory, ensure does what recover --continue
// does: nobody can type that in an init container.
func NewEnsure(app *cli.App) *cobra.Command {
	return setup.NewEnsure(app, func(s *setup.Start) (state setup.Recovery, err error) {
		f := &follower{recoverOptions: &recoverOptions{wait: s.Wait, dryRun: s.DryRun}, app: app, file: s.Node.File, node: s.Node}
		f.plan, f.seed, err = findPlan(app, s.Node, s.ClusterID)
		if err != nil || f.plan == nil {
			return state, err
		}
		state.HasPlan = true
		if err := f.findOwner(); err != nil {
			return state, err
		}

		machine, err := f.plan.Look(f.node, f.disk)
		switch {
		case fault.KindOf(err) == fault.Conflict:
			// The plan does not apply to these directories. For example, they belong to
			// another cluster. The checks of ensure decide whether the node can start.
			return state, nil
		case err != nil:
			return state, fmt.Errorf("cannot check node %d against the recovery plan %s: %w",
				f.node.NodeID, f.seed+stage.JSONReport, err)
		case machine.Runs || machine.Disk == recovery.Recovered:
			return state, nil
		}

		turn, err := f.untilDone()
		for _, done := range f.done {
			fmt.Fprintf(app.Err, "kraftctl: note: %s\n", text.Escape(done))
		}
		if err != nil || turn.Task == recovery.Start {
			state.StartsFirst = err == nil && turn.Leader < 0
			return state, err
		}
		return state, &cli.ExitError{
			Code: cli.ExitFindings, Err: fmt.Errorf("node %d cannot start yet because a recovery is in progress. %s",
				turn.NodeID, strings.Join(turn.Next, " ")),
			Hint: "retry after that step is complete; if the recovery has already finished, remove " + text.ShellQuote(f.seed+stage.JSONReport),
		}
	})
}
