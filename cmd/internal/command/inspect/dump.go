package inspect

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/inspect/dump"
	"github.com/kraftctl/kraftctl/inspect/history"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/coordinator"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

const followEvery = 200 * time.Millisecond

// streamForms are those of commands that print one thing after the other.
var streamForms = []string{cli.OutputText, cli.OutputJSON, cli.OutputLines}

func newInspectDump(app *cli.App) *cobra.Command {
	var flags dumpFlags
	cmd := &cobra.Command{
		Use:     "dump PATH...",
		Aliases: []string{"log", "logs", "records"},
		Short:   "Print the records of metadata logs and snapshots",
		Long: `Print the records of KRaft metadata logs and snapshots. PATH is a log directory, a segment or
snapshot file, an archive, or a running cluster (kafka://HOST:PORT or k8s://NAMESPACE/NAME).

Choose the format with --output:
  compact  one short line per record, with consecutive no-op records collapsed (default on a terminal)
  text     the format of kafka-dump-log.sh (default when the output is piped or redirected)
  json     JSON
  jsonl    JSON Lines, with one object per line

If you pass several filters, such as --topic and --type, a record must match all of them.

The command can also decode the internal topics __consumer_offsets, __transaction_state,
__share_group_state and __remote_log_metadata. Pass the partition's directory as PATH. To see the
records of one group, pass a broker's log directory and --group.

Secrets are masked unless you pass --show-secrets.

If the command finds corrupt data, it skips that data, reports it on standard error, and exits with
code 1.`,
		Example: `  kraftctl inspect dump /var/lib/kafka
  kraftctl inspect dump /var/lib/kafka --from 15m --type partition-change --output jsonl
  kraftctl inspect dump backup.tar.gz --topic orders --reverse --limit 20
  kraftctl inspect dump kafka://controller1:9093 --follow --type partition-change
  kraftctl inspect dump /var/lib/kafka/__consumer_offsets-7 --output jsonl
  kraftctl inspect dump /var/lib/kafka --group billing --topic orders
  kraftctl inspect dump /var/lib/kafka --output jsonl --jq 'select(.data.leader == 3) | .offset'`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			paths, err := cli.UpTo(app, &flags.within, args)
			if err != nil {
				return err
			}
			if err := flags.complete(app, cmd.Flags()); err != nil {
				return err
			}
			if i := slices.IndexFunc(paths, func(path string) bool { return !cli.IsCluster(path) }); flags.uncommitted && i >= 0 {
				return cli.UsageError(fmt.Errorf("--uncommitted requires a running cluster, but %s is not a cluster address", paths[i]),
					"to see which records on disk are committed, run 'kraftctl inspect compare' on the controllers' directories")
			}
			return runDump(app, paths, flags.Options, &flags)
		},
	}
	flags.register(app, cmd)
	return cmd
}

// groupPaths returns the partitions that have records about groups, in place of the log directories they lie in.
func groupPaths(paths []string) ([]string, error) {
	var all []string
	for _, dir := range paths {
		before, metadata := len(all), cli.IsCluster(dir) || filepath.Base(dir) == metalog.PartitionDir
		entries, _ := fsx.OS{}.ReadDir(dir) // what is no directory is opened later
		for _, e := range entries {
			topic, _, _ := strings.Cut(e.Name(), "-")
			if topic == "__consumer_offsets" || topic == "__share_group_state" {
				all = append(all, filepath.Join(dir, e.Name()))
			}
			metadata = metadata || e.Name() == metalog.PartitionDir
		}
		switch {
		case len(all) > before:
		case metadata:
			return nil, cli.UsageError(fmt.Errorf("cannot use --group: %s contains no __consumer_offsets partition", dir),
				"pass a broker's log directory, or a partition directory such as __consumer_offsets-7")
		default:
			all = append(all, dir)
		}
	}
	return all, nil
}

func runDump(app *cli.App, paths []string, opts dump.Options, flags *dumpFlags) (err error) {
	if opts.Filter.Group != "" {
		if paths, err = groupPaths(paths); err != nil {
			return err
		}
	}
	t, err := cli.OpenPartitions(app, paths)
	if err != nil {
		return err
	}
	opts.Workers = runtime.GOMAXPROCS(0)
	if opts.Filter.Topic != nil {
		if err := cmp.Or(learnTopic(t, &opts), learnBeside(app, paths, &opts)); err != nil {
			return err
		}
	} else {
		learnTopicNames(t, paths, &opts)
	}
	if opts.Filter.Query != nil {
		defer app.CollectLessOften()() // jq allocates a new interpreter state for each record
	}
	out := cli.NewStream(app)
	found := 0
	sink := dump.Sink{Out: out, Flush: out.Flush, Damaged: func(d *metalog.Damage) {
		if d.Tail {
			fmt.Fprintf(app.Err, "kraftctl: note: %s (the file is still being written, or was truncated by a crash)\n",
				d.Describe())
			return
		}
		fmt.Fprintf(app.Err, "kraftctl: %s [%s]\n", d.Describe(), d.Kind)
		found++
	}}
	if flags.follow {
		app.Progress.Stop() // waiting for new records is not work
		err = followLog(t, paths, opts, sink)
	} else {
		files := t.Files(func(log *metalog.Log) []metalog.Name { return dump.Files(log, &opts.Filter) },
			&remote.Part{Range: flags.within, Backward: flags.Reverse, Uncommitted: flags.uncommitted})
		err = dump.Run(files, opts, sink.Out, sink.Damaged)
	}
	err = errors.Join(err, out.Close())
	switch {
	case errors.Is(err, syscall.EPIPE) && !errors.As(err, new(*cli.ExitError)):
		return nil
	case err != nil:
		return err
	case out.Empty():
		noteNone(app, t, paths, &opts.Filter)
	}
	return cli.Verdict(nil, found == 0)
}

// noteNone reports that no record was selected, and where else it may be.
func noteNone(app *cli.App, t *cli.Targets, paths []string, f *dump.Filter) {
	logs, _ := t.Logs() // a single file has no more to say
	switch {
	case f.Group == "":
		noteEmpty(app, "records", logs...)
	case len(paths) > 1:
		fmt.Fprintf(app.Err, "kraftctl: note: no matching records in %s or %s\n",
			paths[0], text.Count(len(paths)-1, "other partition"))
	default:
		fmt.Fprintf(app.Err, "kraftctl: note: no matching records in %s; the group may be in another "+
			"__consumer_offsets partition, so pass the broker's log directory to search them all\n",
			paths[0])
	}
	if f.Topic != nil && !f.Topic.Known() && slices.ContainsFunc(paths, func(p string) bool { return partitionOf(p) != "" }) {
		fmt.Fprintln(app.Err, "kraftctl: note: cannot resolve the topic name to a topic ID; "+
			"some records contain only the ID, so pass the ID to --topic")
	}
}

// noteEmpty reports that nothing was selected, and how far the logs go.
func noteEmpty(app *cli.App, what string, logs ...*metalog.Log) {
	for _, log := range logs {
		switch logEnd, err := log.End(); {
		case err != nil:
		case logEnd.Offset == 0:
			fmt.Fprintf(app.Err, "kraftctl: note: no %s in %s because the node has never been started\n", what, log.LogDir().Path)
		default:
			fmt.Fprintf(app.Err, "kraftctl: note: no matching %s in %s (the log ends at offset %d, %s)\n",
				what, log.LogDir().Path, logEnd.Offset-1, image.Time(logEnd.Time))
		}
	}
}

// followLog prints what the target has and then what is appended, until the process is interrupted.
func followLog(t *cli.Targets, paths []string, opts dump.Options, sink dump.Sink) error {
	if len(t.List) != 1 || len(t.List[0].Logs) != 1 {
		return cli.UsageError(errors.New("--follow requires exactly one directory that contains one metadata log"), "")
	}
	if info, err := os.Stat(paths[0]); !cli.IsCluster(paths[0]) && (err != nil || !info.IsDir()) {
		return cli.UsageError(fmt.Errorf("--follow requires a directory, but %s is an archive", paths[0]), "remove --follow")
	}
	ctx, stop := cli.Interruptible()
	defer stop()
	log := t.List[0].Logs[0]
	if view, running := t.List[0].Src.FS.(*remote.View); running {
		view.Follow()
	}
	return dump.Follow(ctx, log, opts, followEvery, sink)
}

// partitionOf returns the directory of a coordinator's partition that a path is, or lies in; empty for others.
func partitionOf(path string) string {
	path, _ = filepath.Abs(path) // empty where that fails
	for _, dir := range []string{path, filepath.Dir(path)} {
		if coordinator.TopicOf(dir) != nil {
			return dir
		}
	}
	return ""
}

// learnBeside looks up the IDs of the topic in the metadata logs beside partitions: records of coordinators may have nothing else.
func learnBeside(app *cli.App, paths []string, opts *dump.Options) error {
	only := dump.Options{Filter: dump.Filter{Topic: opts.Filter.Topic}, Workers: opts.Workers}
	seen := map[string]bool{}
	for _, p := range paths {
		partition := partitionOf(p)
		dir := filepath.Join(filepath.Dir(partition), metalog.PartitionDir)
		if partition == "" || seen[dir] {
			continue
		}
		seen[dir] = true
		t, err := cli.OpenTargets(app, []string{dir})
		if err != nil { // there is none: a broker may keep it elsewhere
			continue
		}
		if err := learnTopic(t, &only); err != nil {
			return err
		}
	}
	return nil
}

// learnTopic looks up the IDs of the topic that is asked for, in all files of the logs.
func learnTopic(t *cli.Targets, opts *dump.Options) error {
	naming := func(log *metalog.Log) []metalog.Name { return dump.Naming(log, &opts.Filter) }
	files, err := t.OpenAll(naming)
	if err != nil {
		return err
	}
	for _, one := range t.List {
		if one.File == "" {
			continue
		}
		// The topic may have been created in an earlier segment beside the file.
		log, err := metalog.OpenLog(one.Src.FS, path.Dir(one.File), one.Src.Path(path.Dir(one.File)))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return err
		}
		for _, n := range naming(log) {
			f, err := t.Open(log.Open(n))
			if err != nil {
				return err
			}
			files = append(files, f)
		}
	}
	return dump.Learn(files, opts)
}

type dumpFlags struct {
	dump.Options
	topic, grep, jq     string
	partition           string
	within              metalog.Range
	types               []string
	follow, uncommitted bool
}

func (f *dumpFlags) register(app *cli.App, cmd *cobra.Command) {
	flags := cmd.Flags()
	app.RegisterForms(cmd, append(slices.Clone(streamForms), outputCompact)...)
	// The default format depends on where the output goes, so the description states it.
	format := flags.Lookup("output")
	format.Usage += " (default: compact on a terminal, otherwise text)"
	format.DefValue = ""
	cli.RegisterRange(app, cmd, &f.within)
	flags.BoolVar(&f.NoData, "no-data", false, "omit the record payloads")
	flags.BoolVar(&f.HeadersOnly, "headers-only", false, "print only batch headers")
	flags.BoolVar(&f.ShowSecrets, "show-secrets", false, "print secrets instead of masking them")
	flags.Int32("epoch", 0, "show only records written in this leader `epoch`")
	flags.StringSliceVar(&f.types, "type", nil, "show only records of these `types`, such as topic,partition-change")
	flags.StringVar(&f.topic, "topic", "", "show only records for this `topic` (name, ID or glob)")
	flags.StringVar(&f.partition, "partition", "", "show only records for this `partition` (a number, or TOPIC-PARTITION)")
	flags.Int32("broker", 0, "show only records about the broker with this `ID` or about its replicas")
	flags.StringVar(&f.Filter.Group, "group", "", "show only records for this consumer or share `group`")
	flags.StringVar(&f.Filter.User, "user", "", "show only records for this `user`")
	flags.StringVar(&f.grep, "grep", "", "show only records whose output line matches this `regexp` (RE2 syntax)")
	flags.StringVar(&f.jq, "jq", "",
		"apply this jq `expression` to each record; with text output, it only selects which records to print")
	flags.Int64VarP(&f.Limit, "limit", "n", 0, "maximum `number` of records to print")
	flags.BoolVar(&f.Reverse, "reverse", false, "print the newest record first")
	flags.BoolVarP(&f.follow, "follow", "f", false, "keep printing new records as they are appended")
	flags.BoolVar(&f.uncommitted, "uncommitted", false,
		"also print records that are not committed yet, and mark them (running clusters only)")
}

func (f *dumpFlags) check(app *cli.App) error {
	switch {
	case f.follow && f.Reverse:
		return cli.UsageError(errors.New("--follow and --reverse cannot be used together"), "")
	case f.follow && f.uncommitted:
		return cli.UsageError(errors.New("--follow and --uncommitted cannot be used together"), "")
	case f.follow && app.Output == cli.OutputJSON:
		return cli.UsageError(errors.New("--follow cannot be used with --output json"), "use --output jsonl")
	case f.Limit < 0:
		return cli.UsageError(fmt.Errorf("invalid value %d for --limit: must not be negative", f.Limit), "")
	}
	return nil
}

// parsePartition applies --partition, which is a number or TOPIC-PARTITION.
func (f *dumpFlags) parsePartition() error {
	if number, err := strconv.ParseInt(f.partition, 10, 32); err == nil {
		f.Filter.Partition = new(int32(number))
		return nil
	}

	topic, partition, ok := history.SplitTopicPartition(f.partition)
	if !ok {
		err := fmt.Errorf("invalid value %q for --partition: must be a number or TOPIC-PARTITION", f.partition)
		return cli.UsageError(err, "for example, pass --partition 0 or --partition orders-0")
	}
	if f.topic != "" && f.topic != topic {
		err := fmt.Errorf("--partition %s conflicts with --topic %s", f.partition, f.topic)
		return cli.UsageError(err, "remove --topic, or pass only the partition number to --partition")
	}
	f.topic = topic
	f.Filter.Partition = &partition
	return nil
}

// complete takes the options from flags that are not options as they are.
func (f *dumpFlags) complete(app *cli.App, flags *pflag.FlagSet) error {
	err := f.check(app)
	if err != nil {
		return err
	}
	if err := f.chooseFormat(app, flags); err != nil {
		return err
	}
	to := &f.Filter
	if f.within != metalog.Whole() {
		to.Range = &f.within
	}
	for name, number := range map[string]**int32{"epoch": &to.Epoch, "broker": &to.Broker} {
		if given, _ := flags.GetInt32(name); flags.Changed(name) {
			*number = &given
		}
	}
	if flags.Changed("partition") {
		if err := f.parsePartition(); err != nil {
			return err
		}
	}
	if f.topic != "" {
		to.Topic = dump.NewTopic(f.topic)
	}
	if len(f.types) > 0 {
		if to.Types, err = dump.ParseTypes(f.types); err != nil {
			return cli.UsageError(err, "valid types are "+strings.Join(dump.TypeNames(), ", "))
		}
	}
	if f.grep != "" {
		if to.Grep, err = regexp.Compile(f.grep); err != nil {
			return cli.UsageError(fmt.Errorf("invalid value for --grep: %w", err), "")
		}
	}
	if f.jq != "" {
		if to.Query, err = dump.NewQuery(f.jq); err != nil {
			return cli.UsageError(fmt.Errorf("invalid value for --jq: %w", err), "")
		}
	}
	return nil
}
