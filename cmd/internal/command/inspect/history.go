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
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

func newInspectHistory(app *cli.App) *cobra.Command {
	var within metalog.Range
	var secrets bool
	cmd := &cobra.Command{
		Use:   "history DIR PATH",
		Short: "Show every change of a topic, partition, broker, configuration, user or voter",
		Long: `Show every change of a topic, partition, broker, configuration, user or voter: when it changed, which controller wrote it, and the old and new values.

PATH includes everything below it. Use a path from "inspect state", such as /topics/byName/orders/0, or a short form: topic/NAME, partition/NAME-NUMBER, broker/ID,
controller/ID, voter/ID, config/TYPE/NAME, acl/ID, user/NAME, quota/ENTITY, feature/NAME, token/ID.

Secrets are masked unless you pass --show-secrets. The exit code is 1 if there is no change.`,
		Example: `  kraftctl inspect history /var/lib/kafka partition/orders-0
  kraftctl inspect history /var/lib/kafka broker 3 --from 1d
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
	err = h.history(path, *within, func(c *changes.Change) error {
		if found++; !within.Contains(c.Offset, int64(c.Timestamp)) {
			return nil
		}
		return write(c)
	})
	switch err := errors.Join(err, out.Close()); {
	case err != nil:
		return err
	case found == 0:
		hint := "'kraftctl inspect state DIR' shows which paths there are now"
		if *within != metalog.Whole() {
			hint = "only a part of the log was read: try without --from, --to and --at"
		}
		err := fmt.Errorf("%s: the log has nothing about %s", h.Log.LogDir().Path, path)
		return &cli.ExitError{Code: cli.ExitFindings, Err: err, Hint: hint}
	case out.Empty():
		noteEmpty(app, "changes", h.Log)
	}
	return h.verdict()
}

func (h *Chronicle) history(path string, within metalog.Range, found func(*changes.Change) error) error {
	if h.Log == nil {
		return cli.UsageError(fmt.Errorf("%s is a single file: its history is in the directory it belongs to", h.Path), "")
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
		Short: "Show what happened to a cluster, event by event",
		Long: `Show what happened to the cluster: elections, brokers that were fenced or restarted, ISR and leader changes (unclean ones in red), topics, configurations, ACLs, quotas, users,
features, voters, reassignments, snapshots and failed disks.

Similar changes within a second become one line; --fold changes that. With several copies, events that not all of them have are marked.

--html writes a page for the browser, with a lane for each node, search and filters. It needs no network.`,
		Example: `  kraftctl inspect timeline /var/lib/kafka --from -1h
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
	flags.StringSliceVar(&f.kinds, "kind", nil, "only events of these kinds, such as leader-unclean,broker-fenced")
	flags.DurationVar(&f.Fold, "fold", time.Second, "how close changes of partitions must be to be one event; 0 keeps each apart")
	flags.StringVar(&f.html, "html", "", "write a page to look at in a browser to this new `FILE`, - for standard output")
	flags.BoolVar(&f.ShowSecrets, "show-secrets", false, "print secrets instead of masking them")
}

func (f *timelineFlags) check() error {
	if f.Fold < 0 {
		return cli.UsageError(fmt.Errorf("--fold %s is negative", f.Fold), "")
	}
	for _, k := range f.kinds {
		if !slices.Contains(timeline.Kinds(), timeline.Kind(k)) {
			return cli.UsageError(fmt.Errorf("unknown kind of event %q", k), fmt.Sprintf("kinds are %v", timeline.Kinds()))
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
