package inspection

import (
	"errors"
	"iter"
	"path"
	"runtime"
	"slices"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/inspect/dump"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// followInterval is how often --watch checks for new records.
const followInterval = 200 * time.Millisecond

// streamFormats are the --output formats of commands that print through a [cli.Stream].
var streamFormats = []string{cli.OutputText, cli.OutputJSON, cli.OutputLines}

// newInspectDump returns the "inspect dump" command.
func newInspectDump(app *cli.App) *cobra.Command {
	var flags dumpFlags
	cmd := &cobra.Command{
		Use:   "dump PATH...",
		Short: "Print the records of metadata logs and snapshots",
		Long: `Print the records of KRaft metadata logs and snapshots. PATH is a log directory, a segment or
snapshot file, an archive, or a running cluster (kafka://HOST:PORT or k8s://NAMESPACE/NAME).

For a directory, the command prints the oldest snapshot and then the segments. To print another
snapshot, pass its file.

Choose the format with --output:
  text   one short line per record; adjacent no-op records share a line (default)
  json   one JSON object, with the "records" and the period that was "searched"
  jsonl  JSON Lines, with one object per line
  kafka  the format of kafka-dump-log.sh (--headers-only uses it in place of text)

If you pass several filters, such as --topic and --type, a record must match all of them.
--topic and --broker include the cluster-wide default configurations, and --user includes the quotas
of the default user.

An idle controller writes two no-op records every second. The command omits them unless you pass
--type no-op, or --output kafka without a filter. --from, --to, --only-at and --limit do not count as
filters, but --tail does.

The command can also decode the internal topics __consumer_offsets, __transaction_state,
__share_group_state and __remote_log_metadata. Pass the partition's directory as PATH. To see the
records of one group, pass a broker's log directory and --group.

Secrets are masked unless you pass --show-secrets.

If the command finds corrupt data, it reports that on standard error, continues with the readable
records, and exits with code 1.`,
		Example: `  kraftctl inspect dump /var/lib/kafka
  kraftctl inspect dump /var/lib/kafka --from 15m --type partition-change --output jsonl
  kraftctl inspect dump backup.tar.gz --topic orders --tail 20
  kraftctl inspect dump kafka://controller1:9093 --watch --type partition-change
  kraftctl inspect dump /var/lib/kafka/__consumer_offsets-7 --output jsonl
  kraftctl inspect dump /var/lib/kafka --group billing --topic orders
  kraftctl inspect dump /var/lib/kafka --output jsonl --jq 'select(.data.leader == 3) | .offset'`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			paths, err := cli.ApplyEndPoints(app, &flags.period, args)
			if err != nil {
				return err
			}
			if err := flags.complete(app, cmd.Flags()); err != nil {
				return err
			}
			if flags.uncommitted {
				if err := uncommittedRequirement.Check(paths...); err != nil {
					return err
				}
			}
			return runDump(app, paths, &flags)
		},
	}
	flags.register(app, cmd)
	app.Declare(cmd, source.NeedsLogs)
	return cmd
}

// runDump prints the selected records. The exit code is 1 if it skipped corrupt data.
func runDump(app *cli.App, paths []string, flags *dumpFlags) error {
	opts := flags.Options
	opts.Workers = runtime.GOMAXPROCS(0)

	if opts.Filter.Group != "" {
		partitions, err := source.GroupPartitions(paths)
		if err != nil {
			return err
		}
		paths = partitions
	}
	targets, err := app.Opener.OpenTargets(paths, source.MetadataAndTopics)
	if err != nil {
		return err
	}
	if flags.within, err = app.Opener.Locator().Range(flags.period, targets.List...); err != nil {
		return err
	}
	if err := resolveTopics(app, targets, paths, &opts); err != nil {
		return err
	}

	if opts.Filter.Query != nil {
		// jq allocates a new interpreter state for each record.
		stop := app.CollectLessOften()
		defer stop()
	}

	if opts.Tail > 0 {
		if err := narrowToTail(targets, opts, flags); err != nil {
			return err
		}
	}

	search := source.Search{Within: flags.within, ByEntity: opts.Filter.NeedsLearning()}
	scope := scopeOf(search, targets.List...)
	out := cli.NewStream(app, "records", scope)
	damage := &damageReporter{app: app}
	opts.Omitted = new(metalog.Extensions)
	if err := checkEnds(targets, &opts.Filter, damage); err != nil {
		return err
	}
	if flags.follow {
		app.Progress.Stop() // the command is mostly idle, waiting for new records
		err = followLog(targets, paths, opts, dump.Sink{Out: out, Flush: out.Flush, Damaged: damage.report})
	} else {
		part := &kafka.Part{Range: flags.within, Backward: flags.Reverse, Uncommitted: flags.uncommitted}
		err = dump.Run(selectedFiles(targets, &opts.Filter, part), opts, out, damage.report)
	}
	err = errors.Join(err, out.Close())
	if isOutputClosed(err) {
		return nil
	}
	if err != nil {
		return err
	}

	// The records of a coordinator can name a topic without its ID.
	topic := opts.Filter.Topic
	isTopicUnknown := topic != nil && !topic.HasID() && !slices.ContainsFunc(paths, inCoordinatorPartition)

	noteSkipped(app, *opts.Omitted)
	switch {
	case out.Empty():
		err = noteNoRecords(app, scope, paths, &opts)
	case isTopicUnknown: // the output has only defaults and wildcard ACLs
		err = noteEmpty(app, "topics", scope)
	default:
		err = noteUnattributed(app, search, targets.List...)
	}
	if isTopicUnknown {
		noteUnknownTopic(app, topic.String())
	}
	return cli.Verdict(err, !damage.foundCorruption)
}

// selectedFiles yields the files of targets that can have records for filter. It closes each file after
// its use, because a log can have more segments than a process may open.
func selectedFiles(targets *source.Targets, filter *dump.Filter, part *kafka.Part) iter.Seq2[*metalog.File, error] {
	names := func(log *metalog.Log) []metalog.Name { return dump.Files(log, filter) }
	return func(yield func(*metalog.File, error) bool) {
		for f, err := range targets.Files(names, part) {
			wantsMore := yield(f, err)
			if err == nil {
				_ = f.Close() // the file was only read
			}
			if !wantsMore {
				return
			}
		}
	}
}

// checkEnds reports the selected offsets that the logs of the targets have lost at their start or end.
func checkEnds(targets *source.Targets, filter *dump.Filter, damage *damageReporter) error {
	for _, target := range targets.List {
		for _, log := range target.Logs {
			if err := dump.CheckEnds(log, filter, damage.report); err != nil {
				return err
			}
		}
	}
	return nil
}

// narrowToTail moves the start of flags.within, to which opts refers, to the first record of --tail.
func narrowToTail(targets *source.Targets, opts dump.Options, flags *dumpFlags) error {
	if len(targets.List) != 1 || len(targets.List[0].Logs) > 1 && targets.List[0].File == "" {
		return cli.UsageError(errors.New("--tail requires exactly one log or one file"),
			"pass the log directory of one node, or use --reverse with --limit")
	}
	kind := metalog.ParseName(path.Base(targets.List[0].File)).Kind
	if kind == metalog.OffsetIndex || kind == metalog.TimeIndex {
		return cli.UsageError(errors.New("--tail cannot be used with an index"), "pipe the output to tail")
	}

	part := &kafka.Part{Range: flags.within, Backward: true, Uncommitted: flags.uncommitted}
	start, err := dump.FindTail(selectedFiles(targets, &opts.Filter, part), opts)
	flags.within.From = max(flags.within.From, start)
	return err
}

// isOutputClosed reports whether err means that a reader, such as head, has closed the pipe on
// standard output.
func isOutputClosed(err error) bool {
	// A broken connection to a cluster is also EPIPE, but has been wrapped in an ExitError.
	_, isExitError := errors.AsType[*cli.ExitError](err)
	return errors.Is(err, syscall.EPIPE) && !isExitError
}

// damageReporter prints the damage that a dump finds on standard error.
type damageReporter struct {
	app             *cli.App
	foundCorruption bool // there was damage other than an incomplete last batch
}

// report prints damage. An incomplete last batch gets only a note.
func (r *damageReporter) report(damage *metalog.Damage) {
	if damage.Tail {
		r.app.Logf("kraftctl: note: %s (the file is still being written, or was truncated by a crash)\n",
			damage.Describe())
		return
	}
	r.app.Logf("kraftctl: %s [%s]\n", damage.Describe(), damage.Kind)
	r.foundCorruption = true
}

// followLog prints the existing records of a single log, and then new records as they are
// appended, until the process is interrupted.
func followLog(targets *source.Targets, paths []string, opts dump.Options, sink dump.Sink) error {
	if len(targets.List) != 1 || len(targets.List[0].Logs) != 1 {
		return cli.UsageError(errors.New("--watch requires exactly one directory that contains one metadata log"), "")
	}
	target := targets.List[0]
	if err := target.Follow(paths[0]); err != nil {
		return err
	}

	// Only an offset excludes a segment, which would otherwise be downloaded.
	log := target.Logs[0]
	if selected := opts.Filter.Range; selected != nil && selected.FromTime > 0 && target.IsLeaderLog() {
		if _, offset, ok := dump.SnapshotBefore(log, selected); ok {
			selected.From = max(selected.From, offset)
		}
	}

	ctx, stop := cli.Interruptible()
	defer stop()
	return dump.Follow(ctx, log, opts, followInterval, sink)
}
