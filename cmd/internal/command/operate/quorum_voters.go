// This file implements the commands that add and remove voters: quorum add-controller and quorum remove-controller.

package operate

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/access/collect/ondisk"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/ensure"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// newAddController returns the quorum add-controller command.
func newAddController(app *cli.App) *cobra.Command {
	f := &changeFlags{}
	cmd := &cobra.Command{
		Use:     "add-controller -c FILE",
		Aliases: []string{"add-voter"},
		Short:   "Add a running controller as a voter, or re-add it after a disk replacement",
		Long: `Add a running controller as a voter of a dynamic quorum. Run this command on that controller's
machine, and pass its configuration file with -c.

The command waits until the controller has caught up with the leader, and then adds it. If the
controller is already a voter, nothing changes. The command refuses a controller whose metadata
snapshot contradicts its own log or the leader's.

After a disk replacement, the quorum still lists the controller with its old directory ID. The
command removes that old entry first. For this step, the quorum must have a leader, and a majority
of the remaining voters must be running and caught up.

Requires Kafka 3.9 or later, a dynamic quorum (kraft.version 1) and the Alter permission on the
cluster.

Exit codes:
  0  the controller was added, or was already a voter
  1  the command timed out; run it again
  2  invalid arguments or configuration
  3  the controller belongs to a different cluster or history, or too few other voters are caught up`,
		Example: `  kraftctl quorum add-controller -c /etc/kafka/server.properties
  kraftctl quorum add-controller -c server.properties --output json | jq .changed`,
		RunE: func(*cobra.Command, []string) error {
			return f.run(app, func(ctx context.Context, c *kafka.Cluster, node *config.Node) (*quorum.Change, error) {
				return f.add(ctx, app, c, node)
			})
		},
	}
	f.register(app, cmd)
	return cmd
}

// add is the [changeFunc] of quorum add-controller, apart from app.
func (f *changeFlags) add(
	ctx context.Context, app *cli.App, cluster *kafka.Cluster, node *config.Node,
) (*quorum.Change, error) {
	if node == nil {
		return nil, cli.UsageError(
			errors.New("'quorum add-controller' requires the controller's configuration file, not an address"),
			"run 'kraftctl quorum add-controller -c FILE' on the controller's machine")
	}
	if !node.IsController() {
		return nil, cli.UsageError(fmt.Errorf("%s: process.roles does not include controller", f.File),
			"only controllers can be voters; pass a controller's configuration file")
	}

	member, err := localMember(node)
	if err != nil {
		return nil, err
	}
	file, overrides, err := f.Read(app)
	if err != nil {
		return nil, err
	}
	member.Refusal = ensure.RefuseAsVoter(ctx, ondisk.ParseConfigFile(file, node.Release, overrides), app.Opener.Kafka)
	return quorum.Join(ctx, cluster, member, f.dryRun)
}

// removeFlags holds the flags of quorum remove-controller.
type removeFlags struct {
	changeFlags
	nodeID int32 // -1 if --node was not passed
}

// newRemoveController returns the quorum remove-controller command.
func newRemoveController(app *cli.App) *cobra.Command {
	f := &removeFlags{}
	cmd := &cobra.Command{
		Use:     "remove-controller -c FILE | (kafka://HOST:PORT | k8s://NAMESPACE/NAME) --node ID",
		Aliases: []string{"remove-voter"},
		Short:   "Remove a controller from the voters of a dynamic quorum",
		Long: `Remove a controller from the voters of a dynamic quorum. Use this command before you decommission a
controller, or after one is permanently lost. A removed controller that is still running becomes an
observer.

Select the controller in one of two ways:
  - Pass the controller's configuration file with -c.
  - Pass the cluster's address as kafka://HOST:PORT or k8s://NAMESPACE/NAME, and the controller's
    ID with --node.

When to stop the controller depends on its controller.quorum.auto.join.enable setting:
  false (default)  Remove the controller first, and stop it afterward. If you stop it first, the
                   quorum could lose its majority, and you could no longer change the voters.
  true             A running controller would add itself as a voter again, so the command refuses
                   to remove it. Follow these steps:
                   1. Check with 'kraftctl quorum status' that the quorum can tolerate one more
                      failure. If it cannot, restart the controller with auto-join disabled instead.
                   2. Stop the controller.
                   3. Run this command.

Requires Kafka 3.9 or later, a dynamic quorum (kraft.version 1) and the Alter permission on the
cluster.

Exit codes:
  0  the controller was removed, or was not a voter
  1  the address is unreachable (pass --wait to keep trying), or the command timed out
  2  invalid arguments or configuration
  3  the controller was not removed, because it would rejoin or no majority would remain`,
		Example: `  kraftctl quorum remove-controller -c /etc/kafka/server.properties
  kraftctl quorum remove-controller kafka://controller1:9093 --node 3
  kraftctl quorum remove-controller k8s://prod/kafka --node 3`,
		RunE: func(*cobra.Command, []string) error { return f.run(app, f.remove) },
	}
	f.register(app, cmd)
	cli.RegisterNodeID(cmd.Flags(), &f.nodeID, "node",
		"node `ID` of the controller to remove (default: node.id in the -c file)")
	app.Declare(cmd, source.Needs{Default: source.NoDefault, Config: source.ConfigIsTarget})
	return cmd
}

// remove is the [changeFunc] of quorum remove-controller. --node takes precedence over the node ID in
// the configuration file.
func (f *removeFlags) remove(ctx context.Context, cluster *kafka.Cluster, node *config.Node) (*quorum.Change, error) {
	switch {
	case f.nodeID >= 0:
		if !f.dryRun && !f.waitsForServers() {
			if _, err := quorum.Describe(ctx, cluster, cluster.Servers()...); quorum.IsUnreachable(err) {
				return nil, err
			}
		}
		return quorum.Leave(ctx, cluster, f.nodeID, node, f.dryRun)
	case node != nil:
		return quorum.Leave(ctx, cluster, node.NodeID, node, f.dryRun)
	default:
		return nil, cli.UsageError(errors.New("no controller to remove was specified"),
			"pass --node ID; 'kraftctl quorum status' on the same cluster lists the voters")
	}
}
