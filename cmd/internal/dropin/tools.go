package dropin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/command/inspect"
	"github.com/kraftctl/kraftctl/cmd/internal/command/setup"
	"github.com/kraftctl/kraftctl/compat"
	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/inspect/shell"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/kraft/remote"
	"github.com/kraftctl/kraftctl/metaprops"
)

// storage is kafka-storage.
//
// Source: kafka.tools.StorageTool.
func (s *standIn) storage() *cobra.Command {
	root := &cobra.Command{Use: "kafka-storage", Short: "Format and inspect the log directories of a node."}
	root.AddCommand(s.info(), s.format(), &cobra.Command{
		Use: "random-uuid", Short: "Print a random UUID.",
		RunE: func(*cobra.Command, []string) error {
			id, err := compat.RandomUUID(s.release, s.Rand)
			if err != nil {
				return err
			}
			_, err = fmt.Fprintln(s.Out, id)
			return err
		},
	})
	if s.release >= release.V4_0 {
		root.AddCommand(s.lookUp(setup.VersionMapping()), s.lookUp(setup.FeatureDependencies()))
	}
	return root
}

// lookUp completes a command that prints what the release has. A bad argument leaves the answers before it.
func (s *standIn) lookUp(l setup.Lookup) *cobra.Command {
	l.RunE = func(*cobra.Command, []string) error {
		_, lines, err := l.Look(s.release)
		return errors.Join(cli.Lines(lines)(s.Out), err)
	}
	return l.Command
}

// withConfig adds the flag that names the node's configuration, which is read before run.
func (s *standIn) withConfig(cmd *cobra.Command, run func(node *config.Node) error) *cobra.Command {
	file := cmd.Flags().StringP("config", "c", "", "path to the node's server.properties `file`")
	_ = cmd.MarkFlagRequired("config") // the flag is there
	cmd.RunE = func(*cobra.Command, []string) error {
		read, err := s.ReadConfig(*file)
		if err != nil {
			return err
		}
		verdict := read.Check(s.release)
		for _, u := range verdict.Unresolved {
			if u.Class != "" && format.Reads(u.Key) { // a config provider that is none of Kafka's own
				return foreignError{fmt.Errorf("%s: %s needs %s, which only Kafka can run", u.Key, u.Reference, u.Class)}
			}
		}
		if verdict.Refusal != nil {
			return errors.New(verdict.Refusal.Message)
		}
		return run(verdict.Node)
	}
	return cmd
}

func (s *standIn) info() *cobra.Command {
	cmd := &cobra.Command{Use: "info", Short: "Show the cluster ID and node ID in each log directory, and report problems."}
	return s.withConfig(cmd, func(node *config.Node) error {
		info, err := metaprops.Inspect(node.Disk, s.release, node.Roles != config.Roles{}, node.Directories())
		if err != nil {
			return err
		}
		fmt.Fprint(s.Out, info.Text())
		return cli.Verdict(nil, len(info.Problems) == 0)
	})
}

func (s *standIn) format() *cobra.Command {
	cmd := &cobra.Command{Use: "format", Short: "Format the log directories of a node."}
	req := format.Request{Release: s.release, Exact: true}
	setup.RegisterRequest(cmd, &req)
	cmd.Flags().BoolVarP(&req.IgnoreFormatted, "ignore-formatted", "g", false,
		"skip directories that are already formatted instead of failing")
	return s.withConfig(cmd, func(node *config.Node) error {
		req.Node, req.Now, req.Rand = node, s.Now(), s.Rand
		plan, err := format.NewPlan(req)
		if err != nil {
			return err
		}
		ctx, stop := cli.Interruptible()
		defer stop()
		if err := plan.Apply(ctx, node.Disk); err != nil {
			return err
		}
		return cli.Lines(compat.FormatLines(plan))(s.Out)
	})
}

// topicDecoders are the flags that choose a topic whose records to read; the first that is given counts.
var topicDecoders = []struct {
	flag  string
	since release.Release
	topic string
}{
	{"offsets-decoder", 0, "__consumer_offsets"},
	{"transaction-log-decoder", 0, "__transaction_state"},
	{"cluster-metadata-decoder", 0, "__cluster_metadata"},
	{"remote-log-metadata-decoder", release.V3_9, "__remote_log_metadata"},
	{"share-group-state-decoder", release.V4_0, "__share_group_state"},
}

const (
	textDecoder = "org.apache.kafka.tools.api.StringDecoder"
	// oldDecoders is the package of decoders before 3.8, deprecated in 3.8 and 3.9.
	oldDecoders = "kafka.serializer"
)

// dumpLog is kafka-dump-log.
//
// Source: kafka.tools.DumpLogSegments, since 4.3 org.apache.kafka.tools.DumpLogSegments.
func (s *standIn) dumpLog() *cobra.Command {
	cmd := &cobra.Command{Use: "kafka-dump-log", Short: "Print the contents of log segments and index files."}
	opts := compat.DumpLog{Release: s.release, MaxBytes: math.MaxInt32, FS: osFile, Out: s.Out, Err: s.Err, Workers: min(runtime.GOMAXPROCS(0), maxDumpWorkers)}
	f := cmd.Flags()
	files := f.String("files", "", "comma-separated list of log segment, snapshot and index `files` to print")
	f.BoolVar(&opts.PrintData, "print-data-log", false, "print the keys and values of records")
	f.BoolVar(&opts.Deep, "deep-iteration", false, "print each record in addition to the batch headers")
	f.BoolVar(&opts.SkipRecordMetadata, "skip-record-metadata", false, "omit record metadata, such as offsets and timestamps")
	for _, d := range topicDecoders {
		if d.since <= s.release {
			f.Bool(d.flag, false, "decode the records as "+d.topic+" records")
		}
	}
	classes := []*string{
		f.String("value-decoder-class", textDecoder, "decoder `class` for record values"),
		f.String("key-decoder-class", textDecoder, "decoder `class` for record keys"),
	}
	for _, name := range []string{"value-decoder-class", "key-decoder-class"} {
		f.Lookup(name).NoOptDefVal = textDecoder
	}
	f.BoolVar(&opts.IndexSanityCheck, "index-sanity-check", false, "run only a basic sanity check on index files")
	f.BoolVar(&opts.VerifyIndexOnly, "verify-index-only", false, "verify index files without printing their entries")
	f.Int32Var(&opts.MaxBytes, "max-bytes", opts.MaxBytes, "maximum number of bytes to read from each log segment")
	f.Int32("max-message-size", 5242880, "ignored; accepted for compatibility with Kafka's tool")
	version := f.Bool("version", false, "print the Kafka version")
	cmd.RunE = func(*cobra.Command, []string) error {
		switch {
		case *version:
			_, err := fmt.Fprintln(s.Out, s.release.Observed())
			return err
		case !f.Changed("files"):
			return errors.New("kafka-dump-log: --files is missing")
		case opts.MaxBytes < 0:
			return fmt.Errorf("invalid value %d for --max-bytes: must not be negative", opts.MaxBytes)
		}
		// Whoever names a decoder wants the data printed.
		opts.PrintData = opts.PrintData || f.Changed("value-decoder-class") || f.Changed("key-decoder-class")
		for _, d := range topicDecoders {
			if f.Changed(d.flag) {
				opts.PrintData, opts.Topic = true, cmp.Or(opts.Topic, d.topic)
			}
		}
		if opts.Topic == "" {
			for _, class := range classes {
				if !strings.HasSuffix(*class, ".StringDecoder") {
					return foreignError{fmt.Errorf("%s is a class that only Kafka can load", *class)}
				}
				if strings.HasPrefix(*class, oldDecoders) && (s.release == release.V3_8 || s.release == release.V3_9) {
					opts.Notes = append(opts.Notes, *class+" is deprecated. Please use "+textDecoder+" instead")
				}
			}
		}
		return dump(&opts, *files)
	}
	return cmd
}

// maxDumpWorkers bounds the memory of a dump: every worker holds some of the log and its text.
const maxDumpWorkers = 8

func dump(opts *compat.DumpLog, files string) (err error) {
	if opts.Dir, err = os.Getwd(); err != nil {
		return err
	}
	damaged, err := opts.Run(java.Split(files, ","))
	return cli.Verdict(err, !damaged)
}

func osFile(path string) (fs.FS, string) {
	return fsx.Dir(fsx.OS{}, filepath.Dir(path)), filepath.Base(path)
}

// shell is kafka-metadata-shell. It takes no lock, so that it also works beside a running node, and it waits until the file is loaded.
//
// Source: org.apache.kafka.shell.MetadataShell.
func (s *standIn) shell() *cobra.Command {
	cmd := &cobra.Command{
		Use: "kafka-metadata-shell [COMMAND [PATH ...]]",
		Short: "Browse the cluster metadata like a file system. COMMAND is cat, find, ls or tree. " +
			"If COMMAND is omitted, commands are read from standard input.",
	}
	file := cmd.Flags().StringP("snapshot", "s", "", "snapshot or log segment `file` to read")
	_ = cmd.MarkFlagRequired("snapshot") // the flag is there
	cmd.RunE = func(_ *cobra.Command, words []string) error {
		session, err := s.openShell(*file)
		if err != nil {
			return err
		}
		if len(words) > 0 {
			return s.runShell(session, words[0], words[1:])
		}
		fmt.Fprintln(s.Out, "Loading...\nStarting...\n[ Kafka Metadata Shell ]")
		return inspect.Talk(s.App, session)
	}
	return cmd
}

func (s *standIn) openShell(path string) (*shell.Session, error) {
	file, err := metalog.OpenFile(fsx.Dir(fsx.OS{}, filepath.Dir(path)), filepath.Base(path), path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	root, err := compat.ShellTree(file, func(d *metalog.Damage) { fmt.Fprintf(s.Err, "damage: %v\n", d) })
	return &shell.Session{Root: root, Dir: "/", Secrets: true, Exact: true}, err
}

// runShell runs one command. As in Kafka, one that cannot be run is no failure, and its words are on standard output.
func (s *standIn) runShell(session *shell.Session, command string, targets []string) error {
	commands := []string{"cat", "find", "ls", "tree"}
	switch {
	case command == "":
		return nil
	case !slices.Contains(commands, command):
		return cli.Lines([]string{fmt.Sprintf("invalid choice: '%s' (choose from '%s')", command, strings.Join(commands, "', '"))})(s.Out)
	case len(targets) == 0 && (command == "cat" || command == "tree"):
		return cli.Lines([]string{"too few arguments"})(s.Out)
	}
	return session.Run(s.Out, append([]string{command}, targets...)...)
}

// quorumTool is kafka-metadata-quorum with the flags that come before its command.
type quorumTool struct {
	*standIn
	brokers, controllers []string
	config               string
}

// metadataQuorum is kafka-metadata-quorum.
//
// Source: org.apache.kafka.tools.MetadataQuorumCommand.
func (s *standIn) metadataQuorum() *cobra.Command {
	q := &quorumTool{standIn: s}
	root := &cobra.Command{Use: "kafka-metadata-quorum", Short: "Describe the controller quorum of a running cluster, and add or remove voters."}
	f := root.Flags()
	f.StringSliceVar(&q.brokers, "bootstrap-server", nil, "connect to the brokers at `HOST:PORT,...`")
	f.StringSliceVar(&q.controllers, "bootstrap-controller", nil, "connect to the controllers at `HOST:PORT,...`")
	f.StringVar(&q.config, "command-config", "",
		"client properties `file`; for add-controller, the new controller's configuration file")
	root.MarkFlagsOneRequired("bootstrap-server", "bootstrap-controller")
	root.MarkFlagsMutuallyExclusive("bootstrap-server", "bootstrap-controller")
	root.AddCommand(q.describe(), q.addController(), q.removeController())
	return root
}

// ask connects to the servers of the command line and finds the leader.
func (q *quorumTool) ask() (*remote.Cluster, *quorum.Status, error) {
	o := remote.Options{Servers: slices.Concat(q.brokers, q.controllers)}
	if q.config != "" {
		settings, err := q.ClientSettings(q.config)
		if err != nil {
			return nil, nil, err
		}
		o.Use(settings)
	}
	c, err := q.Connect(o)
	if err != nil {
		return nil, nil, err
	}
	status, err := quorum.Describe(context.Background(), c, c.Servers()...)
	if err == nil {
		var broker bool
		if broker, err = c.IsBroker(context.Background(), c.Servers()[0]); err == nil && broker != (q.brokers != nil) {
			err = errors.New("wrong node type: use --bootstrap-server for brokers and --bootstrap-controller for controllers")
		}
	}
	if err != nil {
		return nil, nil, errors.Join(err, c.Close())
	}
	return c, status, nil
}

func (q *quorumTool) describe() *cobra.Command {
	cmd := &cobra.Command{Use: "describe", Short: "Describe the controller quorum, as reported by its leader."}
	f := cmd.Flags()
	f.Bool("status", false, "show the quorum leader, high watermark and voters")
	replication := f.Bool("replication", false, "show the replication status of each voter and observer")
	human := f.Bool("human-readable", false, "show elapsed times instead of timestamps (requires --replication)")
	cmd.MarkFlagsOneRequired("status", "replication")
	cmd.MarkFlagsMutuallyExclusive("status", "replication")
	cmd.MarkFlagsMutuallyExclusive("status", "human-readable")
	cmd.RunE = func(*cobra.Command, []string) error {
		c, seen, err := q.ask()
		if err != nil {
			return err
		}
		defer c.Close()
		report := compat.QuorumStatus(seen, q.release)
		if *replication {
			report = compat.QuorumReplication(seen, *human, q.Now())
		}
		_, err = fmt.Fprint(q.Out, report)
		return err
	}
	return cmd
}

func (q *quorumTool) addController() *cobra.Command {
	cmd := &cobra.Command{Use: "add-controller", Short: "Add a controller as a voter. Pass its configuration file with --command-config."}
	dryRun := cmd.Flags().Bool("dry-run", false, "print the change without connecting to the cluster")
	cmd.RunE = func(*cobra.Command, []string) error {
		if q.config == "" {
			return errors.New("missing --command-config: pass the configuration file of the controller to add")
		}
		node, err := (&cli.ConfigOptions{File: q.config}).Node(q.App, q.release)
		if err != nil {
			return err
		}
		if !node.IsController() {
			return fmt.Errorf("cannot add the node as a voter: process.roles in %s does not include controller", q.config)
		}
		m, err := quorum.MemberOf(node, "localhost")
		if err != nil {
			return err
		}

		if !*dryRun {
			c, status, err := q.ask()
			if err != nil {
				return err
			}
			defer c.Close()
			if err := quorum.AddVoter(context.Background(), c, status.Answered, m); err != nil {
				return err
			}
		}
		_, err = fmt.Fprintln(q.Out, compat.AddedController(*dryRun, m))
		return err
	}
	return cmd
}

func (q *quorumTool) removeController() *cobra.Command {
	cmd := &cobra.Command{Use: "remove-controller", Short: "Remove a voter."}
	id := cmd.Flags().Int32P("controller-id", "i", 0, "node `ID` of the controller to remove")
	directory := cmd.Flags().StringP("controller-directory-id", "d", "", "directory `ID` of the controller to remove")
	dryRun := cmd.Flags().Bool("dry-run", false, "print the change without connecting to the cluster")
	var unregister bool
	if compat.UnregistersControllers.Contains(q.release) {
		cmd.Flags().BoolVar(&unregister, "unregister", false, "also unregister the controller; stop the controller first")
	}
	_, _ = cmd.MarkFlagRequired("controller-id"), cmd.MarkFlagRequired("controller-directory-id") // the flags are there
	cmd.RunE = func(*cobra.Command, []string) error {
		disk, err := clusterid.Parse(*directory)
		if err != nil || *id < 0 {
			return cmp.Or(err, fmt.Errorf("invalid value %d for --controller-id: must not be negative", *id))
		}
		if !*dryRun {
			return q.remove(*id, disk, unregister)
		}

		lines := []string{compat.RemovedController(q.release, true, *id, disk)}
		if unregister {
			lines = append(lines, compat.UnregisteredController(true, *id))
		}
		return cli.Lines(lines)(q.Out)
	}
	return cmd
}

// unregisterTimeout leaves time for the election that follows the removal of the leader.
// It is the default of default.api.timeout.ms, which bounds the same wait in Kafka's tool.
const unregisterTimeout = time.Minute

// remove removes a voter and optionally unregisters it. Each step is printed when it
// completes, so the output of a failed run shows whether the voter was removed.
func (q *quorumTool) remove(id int32, disk clusterid.ID, unregister bool) error {
	c, status, err := q.ask()
	if err != nil {
		return err
	}
	defer c.Close()

	err = quorum.RemoveVoter(context.Background(), c, status.Answered, id, disk.String())
	if err != nil && unregister && (status.Voter(id) == nil || !status.Dynamic()) {
		return fmt.Errorf("cannot remove voter %d: %w\nTo unregister the controller without removing a voter, run: %s",
			id, err, q.unregisterCommand(id))
	}
	if err != nil {
		return err
	}
	if _, err := fmt.Fprintln(q.Out, compat.RemovedController(q.release, false, id, disk)); err != nil || !unregister {
		return err
	}

	ctx, cancel := context.WithTimeout(context.Background(), unregisterTimeout)
	defer cancel()
	if err := quorum.UnregisterController(ctx, c, id); err != nil {
		return fmt.Errorf("controller %d was removed from the voters but could not be unregistered: %w\nTo retry, run: %s",
			id, err, q.unregisterCommand(id))
	}
	_, err = fmt.Fprintln(q.Out, compat.UnregisteredController(false, id))
	return err
}

// unregisterCommand returns the command of Kafka that only unregisters a controller,
// with the connection flags of this run.
func (q *quorumTool) unregisterCommand(id int32) string {
	flag, servers := "--bootstrap-controller", q.controllers
	if q.brokers != nil {
		flag, servers = "--bootstrap-server", q.brokers
	}
	command := fmt.Sprintf("kafka-cluster.sh unregister-controller %s %s --id %d",
		flag, text.ShellQuote(strings.Join(servers, ",")), id)
	if q.config != "" {
		command += " --command-config " + text.ShellQuote(q.config)
	}
	return command
}
