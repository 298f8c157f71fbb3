package inspection

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kraftctl/kraftctl/access/clusterstate"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/output"
	"github.com/kraftctl/kraftctl/inspect/distribution"
	"github.com/kraftctl/kraftctl/inspect/lifetime"
	"github.com/kraftctl/kraftctl/inspect/outage"
	"github.com/kraftctl/kraftctl/inspect/selector"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/inspect/timeline/page"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// defaultTimelineLimit is the number of events in the text form, unless --limit is passed.
const defaultTimelineLimit = 200

// timelineFlags holds the flags of inspect timeline.
type timelineFlags struct {
	timeline.Options
	period source.Period // the unresolved form of Options.Range
	html   cli.HTMLFile
	kinds  []string // the unvalidated form of Options.Kinds
	limit  int
	config string // a server.properties, or empty

	// These are the unvalidated forms of parts of Options.Selection.
	topic     string
	partition string
}

// newInspectTimeline returns the "inspect timeline" command.
func newInspectTimeline(app *cli.App) *cobra.Command {
	var flags timelineFlags
	cmd := &cobra.Command{
		Use:     "timeline DIR...",
		Aliases: []string{"events"},
		Short:   "Show a timeline of cluster events, such as elections and outages",
		Long: `Show the metadata log as a timeline of events. Use this command to reconstruct an incident, or to
see what happened to a topic, partition, broker or user.

DIR is a node's log directory, a backup archive, or a running cluster (kafka://HOST:PORT or
k8s://NAMESPACE/NAME). If you pass the directories of several nodes, the timeline marks events that
are missing from some of their logs.

The timeline shows elections, fenced and restarted brokers, failed log directories, changes of
partitions and snapshots. It also shows changes to topics, configurations, ACLs, quotas, users,
features and voters.

A summary shows how long writes with acks=all may have failed, for each topic and each incident. UP TO
is an upper bound, which includes the time that Kafka can have taken to notice a fault. RECORDED is the
part in which the log shows a partition offline or below min.insync.replicas. On a terminal, the summary
follows the events.

Text output has the latest 200 events, and the longest topics and incidents; --limit 0 lists all. If
there are more than 10 single outages, only --verbose lists them. With --output json, the result has
all "events", the "outages", the "incidents", the "topicTotals", the "totals", and the period that was
"searched". JSON Lines output has only the events.

Each line shows the time, the offsets, the quorum's epoch and leader, the kind of event and a
description. The epoch and leader are abbreviated, so "e3 c1" means epoch 3, controller 1.

--topic, --partition, --broker and --user select the same records as in 'kraftctl inspect dump'. A
broker includes the partitions that it hosts, and a selection includes the defaults and wildcard
ACLs that can apply to it.

With --partition, the timeline also shows the partition's leader epoch, and minor changes such as
those of only the eligible leader replicas.

With --verbose, each event is followed by the fields that it changes, with their old and new values.
JSON output has them as "changes" with --verbose, --topic, --partition, --broker or --user. Secrets
are masked unless you pass --show-secrets.

Similar partition changes within one second are grouped into one line. Use --fold to change that
interval. Filters apply before this grouping. A range includes the creation of a topic if it
includes the first record of that creation.

--kind also selects the events that may be of that kind, if the previous state is unknown. Missing
or corrupt records in the range are shown regardless of --kind and the selection.

To get the timeline as a self-contained web page with search and filters, pass --html FILE.`,
		Example: `  kraftctl inspect timeline /var/lib/kafka --from 1h
  kraftctl inspect timeline /var/lib/kafka --topic orders --limit 0
  kraftctl inspect timeline /var/lib/kafka --partition orders-0 --verbose
  kraftctl inspect timeline /var/lib/kafka --kind partition-offline,under-min-isr
  kraftctl inspect timeline controller1 controller2 controller3 --html incident.html
  kraftctl inspect timeline backup.tar.gz --kind leader-unclean,partition-offline -o jsonl --verbose`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := flags.completeSelection(cmd.Flags()); err != nil {
				return err
			}
			// Listing the changes of all events would more than double the time.
			isSelectedJSON := app.Output != cli.OutputText && !flags.IsAll()
			flags.ListsChanges = !flags.html.IsRequested() && (isSelectedJSON || app.IsVerbose())
			flags.OmitsOutages = app.Output == cli.OutputLines && !flags.html.IsRequested()

			isText := app.Output == cli.OutputText && !flags.html.IsRequested()
			if cmd.Flags().Changed("limit") && flags.limit != 0 && !isText {
				return cli.UsageError(errors.New("--limit applies only to text output"),
					"select a period with --from and --to")
			}
			if isText && flags.limit > 0 {
				flags.MaxOutages = timeline.MaxListedOutages
			}
			return runTimeline(app, args, &flags)
		},
	}
	flags.register(app, cmd)

	needs := source.NeedsLogs
	needs.SkipsDataDirs = true
	app.Declare(cmd, needs)
	return cmd
}

// register adds the flags to cmd.
func (f *timelineFlags) register(app *cli.App, cmd *cobra.Command) {
	app.RegisterFormats(cmd, streamFormats...)
	cli.RegisterPeriod(app, cmd, &f.period)

	flags := cmd.Flags()
	flags.StringSliceVar(&f.kinds, "kind", nil,
		"show only events of these `kinds`, such as leader-unclean,broker-fenced")
	flags.StringVar(&f.topic, "topic", "", "show only events about this `topic` (name, ID or glob)")
	flags.StringVar(&f.partition, "partition", "",
		"show only events about this `partition` (a number, or TOPIC-PARTITION)")
	flags.Int32("broker", 0, "show only events about the broker with this `ID` or the partitions that it hosts")
	flags.StringVar(&f.User, "user", "", "show only events about this `user` (name, User:NAME or glob)")
	flags.StringVar(&f.config, "broker-config", "",
		"read min.insync.replicas and the timeouts from this `file`, a broker's server.properties")
	flags.IntVar(&f.limit, "limit", defaultTimelineLimit,
		"list only this `number` of the latest events in text output; 0 lists all")
	flags.DurationVar(&f.Fold, "fold", time.Second,
		"group similar partition changes within this interval; 0 disables grouping")
	flags.BoolVar(&f.ShowSecrets, "show-secrets", false, "print secrets instead of masking them")
	f.html.Register(cmd, "the timeline")
	cmd.MarkFlagsMutuallyExclusive("overwrite", "show-secrets")
}

// completeSelection validates the flags that select records, and sets f.Selection.
func (f *timelineFlags) completeSelection(flags *pflag.FlagSet) (err error) {
	if id := optionalInt32(flags, "broker"); id != nil {
		if *id < 0 {
			return cli.UsageError(fmt.Errorf("invalid value %d for --broker: must not be negative", *id), "")
		}
		f.Broker = selector.NewBroker(*id)
	}

	// --partition may also set the topic.
	if flags.Changed("partition") && f.partition == "" {
		return invalidPartitionError(f.partition)
	}
	if f.topic, f.Partition, err = parsePartition(f.topic, f.partition); err != nil {
		return err
	}
	if _, err := path.Match(f.topic, ""); err != nil {
		return cli.UsageError(fmt.Errorf("invalid value %q for --topic: must be a name or a glob", f.topic), "")
	}
	if f.topic != "" {
		f.Topic = selector.NewTopic(f.topic)
	}
	return nil
}

// check validates the other flags and sets f.Kinds.
func (f *timelineFlags) check() error {
	if f.Fold < 0 {
		return cli.UsageError(fmt.Errorf("invalid value %s for --fold: must not be negative", f.Fold), "")
	}
	if f.limit < 0 {
		return cli.UsageError(fmt.Errorf("invalid value %d for --limit: must not be negative", f.limit), "")
	}

	for _, name := range f.kinds {
		kind := timeline.Kind(name)
		if !slices.Contains(timeline.Kinds(), kind) {
			return cli.UsageError(fmt.Errorf("unknown event kind %q", name),
				"valid kinds are "+text.And(text.Strings(timeline.Kinds())))
		}
		f.Kinds = append(f.Kinds, kind)
	}

	return f.html.Check()
}

// describeFilters returns the flags that select events by their subject or kind, or "" if there are none.
func (f *timelineFlags) describeFilters() string {
	var args []string
	if f.topic != "" {
		args = append(args, "--topic", f.topic)
	}
	if f.Partition != nil {
		args = append(args, "--partition", fmt.Sprint(*f.Partition))
	}
	if f.Broker != nil {
		args = append(args, "--broker", fmt.Sprint(f.Broker.ID()))
	}
	if f.User != "" {
		args = append(args, "--user", f.User)
	}
	if len(f.kinds) > 0 {
		args = append(args, "--kind", strings.Join(f.kinds, ","))
	}
	return strings.Join(args, " ")
}

// runTimeline prints the events in the logs at paths, or writes them as an HTML page. The exit
// code is 1 if a log is corrupt.
func runTimeline(app *cli.App, paths []string, flags *timelineFlags) error {
	if err := flags.check(); err != nil {
		return err
	}

	targets, logs, err := app.Opener.OpenLogs(paths, source.OneLogPerNode)
	if err != nil {
		return err
	}
	if flags.Range, err = app.Opener.Locator().Range(flags.period, targets.List...); err != nil {
		return err
	}
	search := source.Search{Within: flags.Range}
	if err := selectTopicByID(logs, flags.topic, &flags.Options); err != nil {
		return err
	}
	err = clusterstate.ConfigureTimeline(app.Opener, &flags.Options, paths, targets.List, flags.config)
	if err != nil {
		return err
	}

	events, err := timeline.Read(logs, flags.Options)
	if err != nil {
		return err
	}

	// One copy can provide the state that another lacks.
	search.ByEntity = (flags.Topic != nil || flags.Broker != nil || flags.User != "") && events.HasEarlyRecords
	scope := scopeOf(search, targets.List...)

	if flags.html.IsRequested() {
		err = writePage(app, events, flags)
	} else {
		err = printEvents(app, events, scope, flags.limit)
	}
	hasNotes := app.Output == cli.OutputText || flags.html.IsRequested()
	if err == nil && events.HasEvents && !hasNotes {
		err = noteUnattributed(app, search, targets.List...)
	}
	// Defaults and wildcard ACLs have events even if the name is mistyped.
	if err == nil && flags.Topic != nil && !events.HasTopic {
		err = noteIfTopicIsUnknown(app, logs, flags.Topic.String())
	}
	if err == nil && events.HasEvents {
		noteDeletedSegments(app, logs...)
	}
	for _, damage := range events.UnlistedDamage {
		app.Logf("kraftctl: note: %s\n", damage)
	}
	noteSkipped(app, events.Extensions)
	if err == nil && (events.Damaged || events.Extensions.Has(metalog.DistributionFeature)) {
		err = distribution.CheckLogs(logs...)
	}
	return cli.Verdict(err, !events.Damaged)
}

// selectTopicByID replaces the topic in opts with its name if pattern is a topic ID, because configurations
// and ACLs refer to topics by name. It limits the range to the lifetime of that topic, because other topics
// can have the name before and afterward.
func selectTopicByID(logs []*metalog.Log, pattern string, opts *timeline.Options) error {
	id, err := clusterid.Parse(pattern)
	if isID := err == nil; !isID {
		return nil
	}

	for _, log := range logs {
		lifetimes, err := lifetime.Read(log)
		if err != nil {
			return err
		}
		topic, found := sliceutil.Find(lifetimes, func(topic *lifetime.Lifetime) bool { return topic.ID == id })
		if !found {
			continue
		}

		opts.Topic = selector.NewTopic(topic.Name)
		if topic.Created != nil {
			opts.From = max(opts.From, topic.Created.Offset)
		}
		if topic.Deleted != nil {
			opts.To = min(opts.To, topic.Deleted.Offset)
		}
		return nil
	}
	return nil
}

// noteIfTopicIsUnknown prints a note if no log has ever had a topic that pattern selects.
func noteIfTopicIsUnknown(app *cli.App, logs []*metalog.Log, pattern string) error {
	for _, log := range logs {
		lifetimes, err := lifetime.Read(log)
		if err != nil || len(lifetimes.Select(pattern)) > 0 {
			return err
		}
	}
	noteUnknownTopic(app, pattern)
	return nil
}

// writePage writes the timeline to the file in --html.
func writePage(app *cli.App, events *timeline.Timeline, flags *timelineFlags) error {
	// The reader of the page has not seen the command, and would mistake its totals for those of the cluster.
	if filters := flags.describeFilters(); filters != "" {
		events.Notes = append(events.Notes, "this page has only the events and outages that match "+filters)
	}

	document, err := page.New(events, nil)
	if err != nil {
		return err
	}
	return flags.html.Write(app, outputMode(flags.ShowSecrets), document.WriteHTML)
}

// printEvents prints the timeline in the format that --output selects. limit is the
// number of events in the text form, or 0 for all.
func printEvents(app *cli.App, events *timeline.Timeline, scope searchScope, limit int) (err error) {
	restoreGC := app.CollectLessOften() // the events are not kept
	defer restoreGC()

	out := cli.NewStream(app, "events", scope)
	omitted := 0
	if app.Output == cli.OutputText {
		omitted, err = timeline.WriteText(out, events, timeline.TextOptions{
			Limit:           limit,
			ListsOutages:    app.IsVerbose(),
			EndsWithSummary: output.IsTerminal(app.Out),
			Colored:         output.Colored(app.Out, app.LookupEnv),
			Wrap:            output.LineWrapper(app.Out),
		})
	} else {
		err = timeline.WriteJSONLines(out, events)
	}
	if err == nil && app.Output == cli.OutputJSON {
		err = addOutages(out, events)
	}
	if err := errors.Join(err, out.Close()); err != nil {
		return err
	}

	if app.Output != cli.OutputText { // the text form has these notes
		for _, note := range events.LateNotes() {
			app.Notes().Note(note)
		}
	}
	// The note goes to standard error, so that a user who filters the output with grep sees it.
	if omitted > 0 {
		app.Logf("kraftctl: note: omitted %s; pass --limit 0 to list all, "+
			"or select events with --kind, --topic, --broker, --from and --to\n", text.Count(omitted, "earlier event"))
	}
	if !events.HasEvents {
		return noteEmpty(app, "events", scope)
	}
	return nil
}

// addOutages adds the outages to the object of --output json, after the events have been read.
func addOutages(out cli.Stream, events *timeline.Timeline) error {
	report := events.Outages()
	outages := report.Outages(outage.MaxListed)
	if omitted := report.OutageCount - len(outages); omitted > 0 {
		out.AddMember("omittedOutageCount", strconv.Itoa(omitted))
	}
	if events.HasUnknownMinISR() {
		out.AddMember("minIsrUnknown", "true")
	}
	if totals := events.Totals(); totals != nil {
		encoded, err := json.Marshal(totals)
		if err != nil {
			return err
		}
		out.AddMember("totals", string(encoded))
	}

	// The stream keeps the first error, so the later calls only repeat it.
	return cmp.Or(
		out.StartList("incidents"), timeline.WriteIncidentLines(out, report.Incidents(outage.MaxListed)),
		out.StartList("topicTotals"), timeline.WriteTopicTotalLines(out, report.Topics),
		out.StartList("outages"), timeline.WriteOutageLines(out, outages),
	)
}
