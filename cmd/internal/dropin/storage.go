package dropin

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/access/source/kafkaversion"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/command/formatting"
	"github.com/kraftctl/kraftctl/cmd/internal/dropin/compat"
	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// storageCommand returns the command that replaces kafka-storage.
//
// Source: kafka.tools.StorageTool.
func (inv *invocation) storageCommand() *cobra.Command {
	root := &cobra.Command{Use: "kafka-storage", Short: "Format and inspect the log directories of a node."}
	commands := []*cobra.Command{inv.infoCommand(), inv.formatCommand(), inv.randomUUIDCommand()}
	if inv.release >= release.V4_0 {
		commands = append(commands,
			inv.lookupCommand(formatting.VersionMapping()), inv.lookupCommand(formatting.FeatureDependencies()))
	}
	slices.SortFunc(commands, func(a, b *cobra.Command) int { return strings.Compare(a.Name(), b.Name()) })
	root.AddCommand(commands...)
	return root
}

// infoCommand returns the subcommand info, which fails if it finds a problem.
func (inv *invocation) infoCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "info",
		Short: "Show the cluster ID and node ID in each log directory, and report problems.",
	}
	return inv.withConfig(cmd, func(file *source.ConfigFile) error {
		node, err := parseNodeConfig(file, inv.release)
		if err != nil {
			return err
		}
		isKRaft := node.Roles != config.Roles{} // A ZooKeeper broker has no process.roles.
		info, err := metaprops.Inspect(node.Disk, inv.release, isKRaft, node.Directories())
		if err != nil {
			return err
		}
		fmt.Fprint(inv.Out, info.Text())
		if len(info.Problems) > 0 {
			return &cli.ExitError{Code: exitFailure} // The text includes the problems.
		}
		return nil
	})
}

// formatName is the name of the only subcommand that writes to log directories.
const formatName = "format"

// formatCommand returns the subcommand format. It sets [format.Request.Exact], so that it
// accepts and rejects the same requests as Kafka's tool.
func (inv *invocation) formatCommand() *cobra.Command {
	cmd := &cobra.Command{Use: formatName, Short: "Format the log directories of a node."}
	req := format.Request{Release: inv.release, Exact: true}
	formatting.RegisterRequest(cmd, &req)
	cmd.Flags().BoolVarP(&req.IgnoreFormatted, "ignore-formatted", "g", false,
		"skip directories that are already formatted instead of failing")

	return inv.withConfig(cmd, func(file *source.ConfigFile) error {
		plan, err := inv.planFormatting(req, file)
		if err != nil {
			return err
		}

		ctx, stop := cli.Interruptible()
		defer stop()
		if err := plan.Apply(ctx, plan.Node.Disk); err != nil {
			return err
		}
		return inv.printLines(compat.FormatLines(plan)...)
	})
}

// planFormatting plans req for the node that file configures, and prints a note if the Kafka
// version is in doubt. It fails if the files to write would depend on a guessed version.
func (inv *invocation) planFormatting(req format.Request, file *source.ConfigFile) (*format.Plan, error) {
	check := func(version release.Release) *config.Verdict { return file.Check(version) }
	req, _, versionErr := inv.detected.ChooseLayout(req, kafkaversion.Node{Check: check}, kafkaversion.VariableHint)
	plan, err := inv.newPlan(req, file)

	// Scripts run "format --ignore-formatted" before every start, so the version must not keep
	// a formatted node from starting.
	wouldWrite := err == nil && len(plan.Directories) > 0
	if versionErr != nil && wouldWrite {
		return nil, withHint(versionErr)
	}

	if req.OldestRelease == nil {
		inv.noteAssumedVersion()
	}
	return plan, err
}

// newPlan completes req with the node's configuration, and plans it.
func (inv *invocation) newPlan(req format.Request, file *source.ConfigFile) (*format.Plan, error) {
	node, err := parseNodeConfig(file, req.Release.Known())
	if err != nil {
		return nil, err
	}
	req.Node = node
	req.Now = inv.Now()
	req.Rand = inv.Rand
	if err := req.CheckPortableClusterID(); err != nil {
		return nil, err
	}
	return format.NewPlan(req)
}

// randomUUIDCommand returns the subcommand random-uuid.
func (inv *invocation) randomUUIDCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "random-uuid",
		Short: "Print a random UUID.",
		RunE: func(*cobra.Command, []string) error {
			id, err := compat.RandomUUID(inv.release, inv.Rand)
			if err != nil {
				return err
			}
			return inv.printLines(id.String())
		},
	}
}

// lookupCommand adapts version-mapping or feature-dependencies. If an argument is invalid,
// the results for the preceding arguments are still printed.
func (inv *invocation) lookupCommand(lookup formatting.Lookup) *cobra.Command {
	lookup.RunE = func(*cobra.Command, []string) error {
		_, lines, lookupErr := lookup.Answer(inv.release)
		printErr := inv.printLines(lines...)
		return errors.Join(printErr, lookupErr)
	}
	return lookup.Command
}

// withConfig adds the --config flag to cmd, and makes cmd call run with that file.
func (inv *invocation) withConfig(cmd *cobra.Command, run func(file *source.ConfigFile) error) *cobra.Command {
	path := cmd.Flags().StringP("config", "c", "", "path to the node's server.properties `file`")
	requireFlags(cmd, "config")

	cmd.RunE = func(*cobra.Command, []string) error {
		file, err := inv.Opener.ReadConfig(*path)
		if err != nil {
			return err
		}
		return run(file)
	}
	return cmd
}

// parseNodeConfig validates a server.properties file as the given Kafka version does. It returns a
// needsJavaError if a value that affects formatting comes from a third-party config provider,
// which is a Java class.
func parseNodeConfig(file *source.ConfigFile, version release.Release) (*config.Node, error) {
	options := file.Options(version)
	options.ShowResolved = true // the message must match that of Kafka's tool
	verdict := config.Check(file.Text, options)
	for _, value := range verdict.Unresolved {
		if value.Class != "" && format.DependsOnKey(value.Key) {
			err := fmt.Errorf("%s: %s needs %s, which only Kafka can run", value.Key, value.Reference, value.Class)
			return nil, needsJavaError{err}
		}
	}
	if verdict.Refusal != nil {
		return nil, errors.New(verdict.Refusal.Message)
	}
	return verdict.Node, nil
}
