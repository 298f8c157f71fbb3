package dropin

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/dropin/compat"
	"github.com/kraftctl/kraftctl/internal/kafkatool"
)

// quorumTool holds the flags that all subcommands of kafka-metadata-quorum share.
type quorumTool struct {
	*invocation
	brokers     []string // --bootstrap-server
	controllers []string // --bootstrap-controller
	configPath  string   // --command-config
}

// quorumCommand returns the command that replaces kafka-metadata-quorum.
//
// Source: org.apache.kafka.tools.MetadataQuorumCommand.
func (inv *invocation) quorumCommand() *cobra.Command {
	q := &quorumTool{invocation: inv}
	root := &cobra.Command{
		Use:   "kafka-metadata-quorum",
		Short: "Describe the controller quorum of a running cluster, and add or remove voters.",
	}

	flags := root.Flags()
	flags.StringSliceVar(&q.brokers, "bootstrap-server", nil, "connect to the brokers at `HOST:PORT,...`")
	flags.StringSliceVar(&q.controllers, "bootstrap-controller", nil, "connect to the controllers at `HOST:PORT,...`")
	flags.StringVar(&q.configPath, "command-config", "",
		"client properties `file`; for add-controller, the new controller's configuration file")
	root.MarkFlagsOneRequired("bootstrap-server", "bootstrap-controller")
	root.MarkFlagsMutuallyExclusive("bootstrap-server", "bootstrap-controller")

	root.AddCommand(q.addControllerCommand(), q.describeCommand(), q.removeControllerCommand())
	return root
}

// connect connects to the bootstrap servers and fetches the state of the quorum from its
// leader. The caller must close the cluster.
func (q *quorumTool) connect() (*kafka.Cluster, *quorum.Status, error) {
	servers, err := kafka.ParseServers(strings.Join(slices.Concat(q.brokers, q.controllers), ","))
	if err != nil {
		return nil, nil, err
	}
	options := kafka.Options{Servers: servers}
	if q.configPath != "" {
		settings, err := q.Opener.Kafka.ClientSettings(q.configPath)
		if err != nil {
			return nil, nil, err
		}
		options.Settings = settings
	}
	cluster, err := q.Opener.Kafka.Connect(options)
	if err != nil {
		return nil, nil, err
	}

	status, err := quorum.Describe(context.Background(), cluster, cluster.Servers()...)
	if err != nil {
		return nil, nil, errors.Join(err, cluster.Close())
	}
	if err := q.checkNodeType(cluster); err != nil {
		return nil, nil, errors.Join(err, cluster.Close())
	}
	return cluster, status, nil
}

// checkNodeType verifies that the first server has the role that its flag implies.
func (q *quorumTool) checkNodeType(cluster *kafka.Cluster) error {
	isBroker, err := cluster.IsBroker(context.Background(), cluster.Servers()[0])
	if err != nil {
		return err
	}
	expectsBroker := q.brokers != nil
	if isBroker != expectsBroker {
		return errors.New("wrong node type: use --bootstrap-server for brokers " +
			"and --bootstrap-controller for controllers")
	}
	return nil
}

// describeCommand returns the subcommand describe, which prints one of two reports.
func (q *quorumTool) describeCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "describe", Short: "Describe the controller quorum, as reported by its leader."}
	flags := cmd.Flags()
	flags.Bool("status", false, "show the quorum leader, high watermark and voters")
	replication := flags.Bool("replication", false, "show the replication status of each voter and observer")
	humanReadable := flags.Bool("human-readable", false,
		"show elapsed times instead of timestamps (requires --replication)")
	cmd.MarkFlagsOneRequired("status", "replication")
	cmd.MarkFlagsMutuallyExclusive("status", "replication")
	cmd.MarkFlagsMutuallyExclusive("status", "human-readable")

	cmd.RunE = func(*cobra.Command, []string) error {
		cluster, status, err := q.connect()
		if err != nil {
			return err
		}
		defer cluster.Close()

		var report string
		if *replication {
			report = compat.QuorumReplication(status, *humanReadable, q.Now())
		} else {
			report = compat.QuorumStatus(status, q.release)
		}
		_, err = fmt.Fprint(q.Out, report)
		return err
	}
	return cmd
}

// addControllerCommand returns the subcommand add-controller.
func (q *quorumTool) addControllerCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "add-controller",
		Short: "Add a controller as a voter. Pass its configuration file with --command-config.",
	}
	dryRun := cmd.Flags().Bool("dry-run", false, "print the change without connecting to the cluster")

	cmd.RunE = func(*cobra.Command, []string) error {
		member, err := q.readNewController()
		if err != nil {
			return err
		}

		if *dryRun {
			_, err := fmt.Fprintln(q.Out, compat.AddControllerLine(compat.DryRun, member))
			return err
		}
		return q.addController(member)
	}
	return cmd
}

// addController adds member to the voters and prints a confirmation.
func (q *quorumTool) addController(member quorum.Member) error {
	cluster, status, err := q.connect()
	if err != nil {
		return err
	}
	defer cluster.Close()

	if err := quorum.AddVoter(context.Background(), cluster, status.Answered, member); err != nil {
		return err
	}
	_, err = fmt.Fprintln(q.Out, compat.AddControllerLine(compat.Applied, member))
	return err
}

// readNewController returns the IDs and endpoints of the controller whose configuration
// file was passed with --command-config.
func (q *quorumTool) readNewController() (quorum.Member, error) {
	if q.configPath == "" {
		return quorum.Member{}, errors.New(
			"missing --command-config: pass the configuration file of the controller to add")
	}

	options := cli.ConfigOptions{File: q.configPath}
	node, err := options.Node(q.App, q.release)
	if err != nil {
		return quorum.Member{}, err
	}
	if !node.IsController() {
		return quorum.Member{}, fmt.Errorf(
			"cannot add the node as a voter: process.roles in %s does not include controller", q.configPath)
	}

	const defaultHost = "localhost" // for a listener without a host name
	return quorum.MemberOf(node, defaultHost)
}

// A removal holds the flags of remove-controller.
type removal struct {
	id          int32
	directoryID clusterid.ID
	unregister  bool // also unregister the controller after it has been removed as a voter
}

// removeControllerCommand returns the subcommand remove-controller.
func (q *quorumTool) removeControllerCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "remove-controller", Short: "Remove a voter."}
	flags := cmd.Flags()
	id := flags.Int32P("controller-id", "i", 0, "node `ID` of the controller to remove")
	directory := flags.StringP("controller-directory-id", "d", "", "directory `ID` of the controller to remove")
	dryRun := flags.Bool("dry-run", false, "print the change without connecting to the cluster")
	var unregister bool
	if compat.UnregistersControllers.Contains(q.release) {
		flags.BoolVar(&unregister, "unregister", false, "also unregister the controller; stop the controller first")
	}
	requireFlags(cmd, "controller-id", "controller-directory-id")

	cmd.RunE = func(*cobra.Command, []string) error {
		directoryID, err := clusterid.Parse(*directory)
		if err != nil {
			return err
		}
		if *id < 0 {
			return fmt.Errorf("invalid value %d for --controller-id: must not be negative", *id)
		}

		request := removal{id: *id, directoryID: directoryID, unregister: unregister}
		if *dryRun {
			return q.previewRemoval(request)
		}
		return q.removeController(request)
	}
	return cmd
}

// previewRemoval prints what removeController would do.
func (q *quorumTool) previewRemoval(r removal) error {
	lines := []string{compat.RemoveControllerLine(q.release, compat.DryRun, r.id, r.directoryID)}
	if r.unregister {
		lines = append(lines, compat.UnregisterControllerLine(compat.DryRun, r.id))
	}
	return q.printLines(lines...)
}

// removeController removes a voter and optionally unregisters it. Each step is printed when
// it completes, so the output of a failed run shows whether the voter was removed.
func (q *quorumTool) removeController(r removal) error {
	cluster, status, err := q.connect()
	if err != nil {
		return err
	}
	defer cluster.Close()

	if err := q.removeVoter(cluster, status, r); err != nil {
		return err
	}
	if r.unregister {
		return q.unregisterController(cluster, r.id)
	}
	return nil
}

// removeVoter removes a controller from the voters and prints a confirmation.
func (q *quorumTool) removeVoter(cluster *kafka.Cluster, status *quorum.Status, r removal) error {
	ctx := context.Background()
	if err := quorum.RemoveVoter(ctx, cluster, status.Answered, r.id, r.directoryID.String()); err != nil {
		// If no retry can remove the voter, explain how to perform the second step alone.
		isRemovable := status.Voter(r.id) != nil && status.IsDynamic()
		if r.unregister && !isRemovable {
			return fmt.Errorf(
				"cannot remove voter %d: %w\nTo unregister the controller without removing a voter, run: %s",
				r.id, err, q.unregisterCommandLine(r.id))
		}
		return err
	}
	return q.printLines(compat.RemoveControllerLine(q.release, compat.Applied, r.id, r.directoryID))
}

// unregisterTimeout leaves time for the election that follows the removal of the leader.
// It is the default of default.api.timeout.ms, which bounds the same wait in Kafka's tool.
const unregisterTimeout = time.Minute

// unregisterController unregisters a controller that has just been removed from the voters,
// and prints a confirmation.
func (q *quorumTool) unregisterController(cluster *kafka.Cluster, id int32) error {
	ctx, cancel := context.WithTimeout(context.Background(), unregisterTimeout)
	defer cancel()
	if err := quorum.UnregisterController(ctx, cluster, id); err != nil {
		return fmt.Errorf("controller %d was removed from the voters but could not be unregistered: %w\n"+
			"To retry, run: %s", id, err, q.unregisterCommandLine(id))
	}
	return q.printLines(compat.UnregisterControllerLine(compat.Applied, id))
}

// unregisterCommandLine returns the Kafka command that only unregisters a controller,
// with the connection flags of this run.
func (q *quorumTool) unregisterCommandLine(id int32) string {
	connection := kafkatool.Connection{
		Address:      strings.Join(slices.Concat(q.brokers, q.controllers), ","),
		IsController: q.brokers == nil,
		ConfigFile:   source.PrintableFlagValue(kafka.ClientFileFlag, q.configPath),
	}
	return connection.UnregisterController(id).String()
}
