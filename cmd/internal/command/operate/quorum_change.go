package operate

import (
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// changeFlags holds the flags of all commands that change the quorum: add-controller,
// remove-controller and make-dynamic.
type changeFlags struct {
	target
	wait   time.Duration
	dryRun bool

	flags *pflag.FlagSet // shows whether --wait was passed
}

// register defines the shared flags on cmd.
func (f *changeFlags) register(app *cli.App, cmd *cobra.Command) {
	f.target.register(app, cmd)
	f.flags = cmd.Flags()
	cmd.Flags().DurationVar(&f.wait, "wait", time.Minute, "maximum time to wait for the change to complete")
	cmd.Flags().BoolVar(&f.dryRun, "dry-run", false, "show the planned changes without applying them")
}

// A changeFunc changes the quorum, or only plans the change for --dry-run. node is nil if the
// target is an address.
type changeFunc func(ctx context.Context, cluster *kafka.Cluster, node *config.Node) (*quorum.Change, error)

// changeJSON is the JSON report of a change.
type changeJSON struct {
	Version int `json:"version"`
	*quorum.Change
}

// run connects to the target, calls apply with a time limit of --wait, and prints the result.
func (f *changeFlags) run(app *cli.App, apply changeFunc) error {
	cluster, node, err := f.connect(app)
	if err != nil {
		return err
	}
	defer cluster.Close()

	ctx, stop := cli.Interruptible()
	defer stop()
	ctx, cancel := context.WithTimeout(ctx, f.wait)
	defer cancel()

	endStep := app.Progress.Begin("Waiting for the quorum")
	change, applyErr := apply(ctx, cluster, node)
	endStep()
	if change == nil {
		return applyErr
	}
	if applyErr != nil && !change.Changed {
		return applyErr
	}

	// If the change failed partway, the completed steps are printed along with the error.
	printErr := app.Print(changeJSON{Version: 1, Change: change}, cli.Lines(f.describe(change)))
	return errors.Join(applyErr, printErr)
}

// waitsForServers reports whether the command keeps trying if no server is reachable. An
// unreachable address is probably a mistake, but a command with a node's configuration may be
// started together with the controllers.
func (f *changeFlags) waitsForServers() bool {
	return f.cluster == nil || f.flags.Changed("wait")
}

// describe returns the lines of the text report.
func (f *changeFlags) describe(change *quorum.Change) []string {
	prefix := "done: "
	if f.dryRun {
		prefix = "would do: "
	}

	lines := []string{"nothing to do"}
	if change.Changed {
		lines = sliceutil.Map(change.Steps, func(step string) string { return prefix + step })
	}
	for _, step := range change.Next {
		lines = append(lines, "next: "+step)
	}
	return lines
}
