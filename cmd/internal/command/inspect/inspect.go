// Package inspect has the commands that read metadata logs and change nothing.
package inspect

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/forecast/disks"
	"github.com/kraftctl/kraftctl/inspect/shell"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// NewInspect builds the command inspect.
func NewInspect(app *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "inspect [DIR...]",
		Aliases: []string{"get", "show", "describe", "status"},
		Short:   "Read metadata logs and snapshots",
		Long: `Read the metadata of a node: its log, its snapshots and the small files around them. With only a DIR, show which cluster and node it belongs to, how far its
log goes, and whether the files are damaged (then the exit code is 1).

PATH is a file, a directory, an archive, a path in an archive such as incident.tar.zst/node-1, or - for standard input. It can also be a running cluster:
kafka://HOST:PORT,…, the addresses of controllers.

Nothing is written and no lock is taken, so the node can be running.`,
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
	cmd.AddCommand(newInspectDump(app), newInspectLs(app), newInspectVerify(app), newInspectState(app), newInspectDiff(app),
		newInspectShell(app))
	for i := range views {
		cmd.AddCommand(newInspectView(app, &views[i]))
	}
	cmd.AddCommand(newInspectCompare(app), newInspectTimeline(app), newInspectHistory(app), newInspectImpact(app), newInspectDisks(app))
	return cmd
}

func newInspectDisks(app *cli.App) *cobra.Command {
	var from string
	cmd := &cobra.Command{
		Use:   "disks DIR...",
		Short: "Compare what brokers' log directories hold with the metadata",
		Long: `Compare what brokers' log directories hold with the metadata, before a broker starts on them: replicas that it will put aside or replace by empty
ones, replicas that are missing, left-overs and their size, and for offline partitions the replica that goes furthest.

DIR is a log directory of a broker, or several, also of several brokers. The metadata is that of --metadata, such as the directory or address of a
controller. Without it, the copy in the first DIR that has one is used: that of a broker which was down for long is old.

It only reads, and the brokers may run. The exit code is 1 when something differs.`,
		Example: `  kraftctl inspect disks /var/lib/kafka/data
  kraftctl inspect disks /mnt/disk1 /mnt/disk2 --metadata kafka://controller1:9093`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			for _, name := range args {
				if _, err := os.Stat(filepath.Join(name, metalog.PartitionDir)); from == "" && err == nil {
					from = name
				}
			}
			if from == "" {
				return cli.UsageError(errors.New("no metadata log is in these directories"), "name the directory or address of a controller with --metadata")
			}
			return withState(app, from, &stateFlags{}, func(_ *Chronicle, img *image.Image) error {
				r, err := disks.Examine(disks.Open(fsx.OS{}, args...), img)
				if err != nil {
					return err
				}
				return cli.Verdict(app.Print(r, cli.Text(r.Text())), !r.HasFindings())
			})
		},
	}
	cmd.Flags().StringVar(&from, "metadata", "", "the metadata to compare with: `DIR` or kafka://HOST:PORT of a controller")
	app.RegisterOutput(cmd)
	return cmd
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
