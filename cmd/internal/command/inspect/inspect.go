// Package inspect has the commands that read metadata logs and change nothing.
package inspect

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/inspect/shell"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// NewInspect builds the command inspect.
func NewInspect(app *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "inspect [DIR...]",
		Aliases: []string{"get", "show", "describe", "status"},
		Short:   "Inspect metadata logs and snapshots",
		Long: `Inspect a node's KRaft metadata log, snapshots and related files. These commands do not modify or
lock the node's files, so they are safe to use while the node is running.

Without a subcommand, inspect prints a summary of DIR. The summary shows the cluster ID, the node
ID, the offset range of the metadata log, and any corrupt files. The exit code is 1 if a file is
corrupt.

DIR is usually a node's log directory. You can also pass:
  - a single file, such as a log segment or snapshot, or - for standard input
  - an archive, or a path inside an archive, such as incident.tar.zst/node-1
  - the controllers of a running cluster, as kafka://HOST:PORT[,HOST:PORT] or k8s://NAMESPACE/NAME`,
		Example: `  kraftctl inspect /var/lib/kafka
  kraftctl inspect topics /var/lib/kafka
  kraftctl inspect topics kafka://controller1:9093`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 {
				if _, err := os.Stat(args[0]); err == nil || strings.ContainsAny(args[0], "/.") {
					return LogDirs(app, args)
				}
			}
			return cli.ForCommands(cmd, args)
		},
	}
	app.RegisterOutput(cmd)

	addGroup(cmd, IncidentGroup, newInspectTimeline(app), newInspectHistory(app), newInspectDiff(app))
	addGroup(cmd, "Check health and risk:",
		newInspectVerify(app), newInspectCompare(app), newInspectDisks(app), newInspectImpact(app))
	addGroup(cmd, "Browse records and metadata:",
		newInspectDump(app), newInspectLs(app), newInspectState(app), newInspectShell(app))

	var lists []*cobra.Command
	for i := range views {
		lists = append(lists, newInspectView(app, &views[i]))
	}
	addGroup(cmd, "List cluster resources:", lists...)
	return cmd
}

// IncidentGroup is the ID and title of the help section about incidents.
const IncidentGroup = "Investigate an incident:"

// addGroup adds subcommands that the help lists under one heading.
func addGroup(parent *cobra.Command, title string, commands ...*cobra.Command) {
	parent.AddGroup(&cobra.Group{ID: title, Title: title})
	for _, cmd := range commands {
		cmd.GroupID = title
		parent.AddCommand(cmd)
	}
}

// patience is how long a person waits for words after pressing Tab.
const patience = time.Second

// fromLog makes the shell offer words from the state of the log that the first argument names; none when that cannot be read, or takes
// too long.
func fromLog(app *cli.App, words func(img *image.Image, args []string, word string) []string) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, word string) ([]string, cobra.ShellCompDirective) {
		if len(args) == 0 {
			return cli.CompletePath(cmd, args, word)
		}
		quiet := *app
		quiet.Err = io.Discard
		found := make(chan []string, 1)
		go func() {
			var list []string
			_ = withState(&quiet, args[0], &stateFlags{}, func(_ *Chronicle, img *image.Image) error {
				list = words(img, args[1:], word)
				return nil
			})
			found <- slices.DeleteFunc(list, func(name string) bool { return strings.ContainsFunc(name, text.Hidden) })
		}()
		select {
		case list := <-found:
			if slices.ContainsFunc(list, func(name string) bool { return strings.HasSuffix(name, "/") }) {
				return list, cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveNoSpace
			}
			return list, cobra.ShellCompDirectiveNoFileComp
		case <-time.After(patience):
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
	}
}

// CompleteTopic makes the shell offer the topics of the log that the first argument names.
func CompleteTopic(app *cli.App) cobra.CompletionFunc {
	return fromLog(app, func(img *image.Image, _ []string, _ string) []string { return img.Topics.Names() })
}

func pathWords(img *image.Image, _ []string, word string) []string {
	return shellWords(img, []string{"ls"}, word)
}

func shellWords(img *image.Image, line []string, word string) []string {
	p := shell.Session{Root: img.Root(), Dir: "/"}
	return p.Complete(strings.Join(append(slices.Clone(line), word), " "))
}

func (v *view) firstColumn(img *image.Image, _ []string, _ string) []string {
	var names []string
	v.rows(img, &viewFlags{broker: -1}, func(row ...any) { names = append(names, fmt.Sprint(row[0])) })
	return slices.Compact(names)
}
