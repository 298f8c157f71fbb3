package inspect

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/output"
	changes "github.com/kraftctl/kraftctl/inspect/history"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/source"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

func newInspectHistory(app *cli.App) *cobra.Command {
	var within metalog.Range
	var secrets bool
	cmd := &cobra.Command{
		Use:   "history DIR PATH",
		Short: "Show the change history of a topic, partition, broker or other resource",
		Long: `Show every change that the metadata log records for one resource, such as a topic, partition or
broker. Each entry shows the time, the controller that wrote the change, and the old and new values.

DIR is a node's log directory, a backup archive, or a running cluster (kafka://HOST:PORT or
k8s://NAMESPACE/NAME).

PATH names the resource, in one of these forms:
  topic/NAME    partition/TOPIC-PARTITION    config/TYPE/NAME    feature/NAME
  broker/ID     controller/ID                voter/ID
  acl/ID        user/NAME                    quota/ENTITY        token/ID

The history of a topic includes its partitions. For a partition, you can write just orders-0,
unless a topic has that exact name. PATH can also be a path that 'kraftctl inspect state' accepts,
such as /topics/byName/orders/0.

Secrets are masked unless you pass --show-secrets. The exit code is 1 if no changes are found.`,
		Example: `  kraftctl inspect history /var/lib/kafka partition/orders-0
  kraftctl inspect history /var/lib/kafka broker/3 --from 1d
  kraftctl inspect history backup.tar.gz /configs/topic/orders --output jsonl`,
		Args:              cobra.MinimumNArgs(2),
		ValidArgsFunction: fromLog(app, pathWords),
		RunE: func(_ *cobra.Command, args []string) error {
			return runHistory(app, args[0], changes.Path(strings.Join(args[1:], "/")), &within, secrets)
		},
	}
	app.RegisterForms(cmd, streamForms...)
	cli.RegisterRange(app, cmd, &within)
	cmd.Flags().BoolVar(&secrets, "show-secrets", false, "print secrets instead of masking them")
	return cmd
}

func runHistory(app *cli.App, dir, path string, within *metalog.Range, secrets bool) error {
	paths, err := cli.UpTo(app, within, []string{dir})
	if err != nil {
		return err
	}
	h, err := OpenChronicle(app, paths[0], release.Newest())
	if err != nil {
		return err
	}
	out := cli.NewStream(app)
	w := changes.Writer{Out: out, ShowSecrets: secrets}
	write := w.JSONLine
	if app.Output == cli.OutputText {
		write = w.Text
	}
	found := 0
	visit := func(c *changes.Change) error {
		if found++; !within.Contains(c.Offset, int64(c.Timestamp)) {
			return nil
		}
		return write(c)
	}
	err = h.history(path, *within, visit)
	if partition, ok := changes.PartitionPath(path); ok && err == nil && found == 0 {
		h.quiet = true // the first pass has reported any corruption
		err = h.history(partition, *within, visit)
	}
	switch err := errors.Join(err, out.Close()); {
	case err != nil:
		return err
	case found == 0:
		hint := "check the name with 'kraftctl inspect state DIR /'; changes in deleted log segments cannot be shown"
		if *within != metalog.Whole() {
			hint = "only part of the log was read; try again without --from, --to and --at"
		}
		err := fmt.Errorf("%s: the metadata log contains no changes to %s", h.Log.LogDir().Path, path)
		return &cli.ExitError{Code: cli.ExitFindings, Err: err, Hint: hint}
	case out.Empty():
		noteEmpty(app, "changes", h.Log)
	}
	return h.verdict()
}

func (h *Chronicle) history(path string, within metalog.Range, found func(*changes.Change) error) error {
	if h.Log == nil {
		return cli.UsageError(fmt.Errorf("cannot show history: %s is a single file", h.Path),
			"pass the directory that contains the file")
	}
	return changes.Of(h.Log, path, within, h.damage, found)
}

type timelineFlags struct {
	timeline.Options
	html  string
	kinds []string
}

func newInspectTimeline(app *cli.App) *cobra.Command {
	var flags timelineFlags
	cmd := &cobra.Command{
		Use:   "timeline DIR...",
		Short: "Show a timeline of cluster events, such as elections and ISR changes",
		Long: `Show the metadata log as a timeline of events. Use this command to reconstruct an incident.

DIR is a node's log directory, a backup archive, or a running cluster (kafka://HOST:PORT or
k8s://NAMESPACE/NAME). If you pass the directories of several nodes, the timeline marks events that
are missing from some of their logs.

The timeline includes:
  - controller elections, and fenced and restarted brokers
  - ISR changes, partition leader changes and reassignments (unclean elections are shown in red)
  - failed log directories, and metadata snapshots
  - changes to topics, configurations, ACLs, quotas, users, features and voters

Each line shows the time, the offsets, the quorum's epoch and leader, the kind of event and a
description. The epoch and leader are abbreviated, so "e3 c1" means epoch 3, controller 1.

Similar partition changes within one second are grouped into one line. Use --fold to change that
interval.

To get the timeline as a self-contained web page with search and filters, pass --html FILE.`,
		Example: `  kraftctl inspect timeline /var/lib/kafka --from 1h
  kraftctl inspect timeline controller1 controller2 controller3 --html incident.html
  kraftctl inspect timeline backup.tar.gz --kind leader-unclean,partition-offline --output jsonl`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			return runTimeline(app, args, &flags)
		},
	}
	flags.register(app, cmd)
	return cmd
}

func (f *timelineFlags) register(app *cli.App, cmd *cobra.Command) {
	app.RegisterForms(cmd, streamForms...)
	cli.RegisterRange(app, cmd, &f.Range)
	flags := cmd.Flags()
	flags.StringSliceVar(&f.kinds, "kind", nil, "show only events of these `kinds`, such as leader-unclean,broker-fenced")
	flags.DurationVar(&f.Fold, "fold", time.Second, "group similar partition changes within this interval; 0 disables grouping")
	flags.StringVar(&f.html, "html", "", "write an HTML page to this new `FILE` (- for standard output)")
	flags.BoolVar(&f.ShowSecrets, "show-secrets", false, "print secrets instead of masking them")
}

func (f *timelineFlags) check() error {
	if f.Fold < 0 {
		return cli.UsageError(fmt.Errorf("invalid value %s for --fold: must not be negative", f.Fold), "")
	}
	for _, k := range f.kinds {
		if !slices.Contains(timeline.Kinds(), timeline.Kind(k)) {
			return cli.UsageError(fmt.Errorf("unknown event kind %q", k), "valid kinds are "+text.And(text.Strings(timeline.Kinds())))
		}
		f.Kinds = append(f.Kinds, timeline.Kind(k))
	}
	if f.html == "" || f.html == source.Stdin {
		return nil
	}
	return stage.CheckFile(fsx.OS{}, f.html)
}

func runTimeline(app *cli.App, paths []string, flags *timelineFlags) error {
	if err := flags.check(); err != nil {
		return err
	}
	_, logs, err := cli.Logs(cli.OpenTargets(app, paths))
	if err != nil {
		return err
	}
	line, err := timeline.Read(logs, flags.Options)
	if err != nil {
		return err
	}
	switch flags.html {
	case "":
		err = printEvents(app, line, logs)
	case source.Stdin:
		err = timeline.WriteHTML(app.Out, line)
	default:
		err = cli.NewFile(flags.html, flags.ShowSecrets, func(w io.Writer) error { return timeline.WriteHTML(w, line) })
	}
	return cli.Verdict(err, !line.Damaged)
}

func printEvents(app *cli.App, line *timeline.Timeline, logs []*metalog.Log) (err error) {
	out := cli.NewStream(app)
	if app.Output == cli.OutputText {
		err = timeline.WriteText(out, line, output.Colored(app.Out, app.LookupEnv), output.LineWrapper(app.Out))
	} else {
		err = timeline.WriteJSONLines(out, line)
	}
	if err = errors.Join(err, out.Close()); err == nil && out.Empty() {
		noteEmpty(app, "events", logs...)
	}
	return err
}
