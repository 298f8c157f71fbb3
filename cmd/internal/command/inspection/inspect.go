package inspection

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// NewInspect returns the inspect command and its subcommands. The caller supplies the subcommand
// impact, which is one of the cluster commands.
func NewInspect(app *cli.App, impact *cobra.Command) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "inspect",
		Short: "Inspect metadata logs and snapshots",
		Long: `Inspect a node's KRaft metadata log, snapshots and related files. These commands do not modify or
lock the node's files, so they are safe to use while the node is running.

For an overview of the cluster, run 'kraftctl status'. To see which node a log directory belongs to,
run 'kraftctl info DIR'.

The commands usually read DIR, a node's log directory. You can also pass:
  - a single file, such as a log segment or snapshot, or - for standard input; commands that show
    the cluster's state need a snapshot or the segment that begins at offset 0
  - an archive, or a path inside an archive, such as disks.tar.gz/node1
  - the controllers of a running cluster, as kafka://HOST:PORT[,HOST:PORT] or k8s://NAMESPACE/NAME

If you omit DIR, the commands use $KRAFTCTL_ADDRESS, or else the Kafka process on this machine (see
'kraftctl help connect'). For a segment or a snapshot, 'inspect FILE' means 'inspect dump FILE'.`,
		Example: `  kraftctl inspect timeline /var/lib/kafka
  kraftctl inspect topics /var/lib/kafka
  kraftctl inspect topics kafka://controller1:9093`,
		RunE: cli.RunGroupOr(func(cmd *cobra.Command, path string) error {
			words := sliceutil.Map(cli.Arguments(cmd, []string{path}), text.ShellQuote)
			return cli.UsageError(fmt.Errorf("missing command before %q", path),
				"use 'inspect dump' for the records, 'inspect timeline' for the history, or 'inspect topics' for "+
					"the topics; for an overview, run: kraftctl status "+strings.Join(words, " "))
		}),
	}

	addGroup(cmd, "Investigate an incident:",
		newInspectTimeline(app), newInspectDiff(app))
	addGroup(cmd, "Check health and risk:",
		newInspectVerify(app), newInspectCompare(app), impact)
	addGroup(cmd, "Browse records and metadata:",
		newInspectDump(app), newInspectLs(app), newInspectState(app), newInspectShell(app))

	var lists []*cobra.Command
	for i := range viewCommands {
		lists = append(lists, newInspectView(app, &viewCommands[i]))
	}
	addGroup(cmd, "List cluster resources:", lists...)

	app.RegisterRemote(cmd.PersistentFlags())
	app.RegisterHosts(cmd.PersistentFlags())

	// The group itself reads nothing, but its error repeats the target that the user has passed.
	needs := source.NeedsLogAndNames.WithNames(source.CommandWords)
	needs.Default = source.NoDefault
	app.Declare(cmd, needs)
	return cmd
}

// addGroup adds subcommands that the help lists under one heading.
func addGroup(parent *cobra.Command, title string, commands ...*cobra.Command) {
	parent.AddGroup(&cobra.Group{ID: title, Title: title})
	for _, cmd := range commands {
		cmd.GroupID = title
		parent.AddCommand(cmd)
	}
}
