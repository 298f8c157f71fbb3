package inspection

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/inspect/dump"
	"github.com/kraftctl/kraftctl/inspect/selector"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// outputKafka is the --output format of kafka-dump-log.sh.
const outputKafka = "kafka"

// dumpFlags holds the flags of inspect dump. Simple flags are stored directly in the
// embedded options; [dumpFlags.complete] converts the rest.
type dumpFlags struct {
	dump.Options

	period      source.Period // --from, --to and --only-at
	within      metalog.Range // the records of period and --tail, once the logs are open
	types       []string      // --type
	topic       string        // --topic, or the topic of --partition TOPIC-PARTITION
	partition   string        // --partition: a number or TOPIC-PARTITION
	grep        string        // --grep: a regular expression
	jq          string        // --jq: a jq expression
	follow      bool          // --watch
	uncommitted bool          // --uncommitted
}

// register adds the flags to cmd.
func (f *dumpFlags) register(app *cli.App, cmd *cobra.Command) {
	flags := cmd.Flags()
	app.RegisterFormats(cmd, append(slices.Clone(streamFormats), outputKafka)...)

	cli.RegisterPeriod(app, cmd, &f.period)
	flags.BoolVar(&f.NoData, "no-data", false, "omit the record payloads")
	flags.BoolVar(&f.HeadersOnly, "headers-only", false, "print only batch headers")
	flags.BoolVar(&f.ShowSecrets, "show-secrets", false, "print secrets instead of masking them")
	flags.Int32("epoch", 0, "show only records written in this leader `epoch`")
	flags.StringSliceVar(&f.types, "type", nil, "show only records of these `types`, such as topic,partition-change")
	flags.StringVar(&f.topic, "topic", "", "show only records for this `topic` (name, ID or glob)")
	flags.StringVar(&f.partition, "partition", "",
		"show only records for this `partition` (a number, or TOPIC-PARTITION)")
	flags.Int32("broker", 0, "show only records about the broker with this `ID` or the partitions that it hosts")
	flags.StringVar(&f.Filter.Group, "group", "", "show only records for this consumer or share `group`")
	flags.StringVar(&f.Filter.User, "user", "", "show only records for this `user` (name, User:NAME or glob)")
	flags.StringVar(&f.grep, "grep", "", "show only records whose output line matches this `regexp` (RE2 syntax)")
	flags.StringVar(&f.jq, "jq", "",
		"apply this jq `expression` to each record; unless the output is JSON, it acts only as a filter")

	flags.Int64Var(&f.Limit, "limit", 0, "maximum `number` of records to print")
	flags.Int64Var(&f.Tail, "tail", 0, "print only this `number` of records from the end of the log")
	flags.BoolVar(&f.Reverse, "reverse", false, "print the newest record first")
	flags.BoolVarP(&f.follow, "watch", "w", false, "keep printing new records as they are appended")
	flags.BoolVar(&f.uncommitted, "uncommitted", false,
		"also print a running cluster's uncommitted records, and mark them (output from files always includes "+
			"uncommitted records)")
}

// complete validates the parsed flags, and fills in the options that derive from them.
func (f *dumpFlags) complete(app *cli.App, flags *pflag.FlagSet) error {
	if err := f.check(app); err != nil {
		return err
	}
	f.chooseFormat(app.Output)

	if flags.Changed("tail") && f.Tail < 1 {
		return cli.UsageError(fmt.Errorf("invalid value %d for --tail: must be at least 1", f.Tail), "")
	}
	if !f.period.IsWhole() || f.Tail > 0 {
		f.Filter.Range = &f.within
	}
	f.Filter.Epoch = optionalInt32(flags, "epoch")
	if id := optionalInt32(flags, "broker"); id != nil {
		f.Filter.Broker = selector.NewBroker(*id)
	}

	// --partition may also set the topic, so it is parsed first.
	if flags.Changed("partition") && f.partition == "" {
		return invalidPartitionError(f.partition)
	}
	var err error
	if f.topic, f.Filter.Partition, err = parsePartition(f.topic, f.partition); err != nil {
		return err
	}
	if f.topic != "" {
		f.Filter.Topic = selector.NewTopic(f.topic)
	}
	return f.compileFilters()
}

// chooseFormat applies the value of --output. The text of a batch header is the same as in Kafka's format.
func (f *dumpFlags) chooseFormat(output string) {
	f.Compact = output == cli.OutputText && !f.HeadersOnly
	f.JSON = output == cli.OutputJSON || output == cli.OutputLines
	if f.Compact {
		// The text format shows topic names, which the dump collects.
		f.TopicNames = new(dump.TopicNames)
	}
}

// compileFilters parses --type, --grep and --jq.
func (f *dumpFlags) compileFilters() (err error) {
	if len(f.types) > 0 {
		f.Filter.Types, err = dump.ParseTypes(f.types)
		if err != nil {
			return cli.UsageError(err, "valid types are "+strings.Join(dump.TypeNames(), ", "))
		}
	}

	if f.grep != "" {
		f.Filter.Grep, err = regexp.Compile(f.grep)
		if err != nil {
			return cli.UsageError(fmt.Errorf("invalid value for --grep: %w", err), "")
		}
	}

	if f.jq != "" {
		f.Filter.Query, err = dump.NewQuery(f.jq)
		if err != nil {
			return cli.UsageError(fmt.Errorf("invalid value for --jq: %w", err), "")
		}
	}
	return nil
}

// optionalInt32 returns the value of an int32 flag, or nil if the flag was not passed.
func optionalInt32(flags *pflag.FlagSet, name string) *int32 {
	if !flags.Changed(name) {
		return nil
	}
	value, _ := flags.GetInt32(name) // fails only for a flag of another type
	return &value
}

// check rejects invalid values and combinations of flags.
func (f *dumpFlags) check(app *cli.App) error {
	switch {
	case f.follow && f.Reverse:
		return cli.UsageError(errors.New("--watch and --reverse cannot be used together"), "")
	case f.follow && f.uncommitted:
		return cli.UsageError(errors.New("--watch and --uncommitted cannot be used together"), "")
	case f.follow && app.Output == cli.OutputJSON:
		return cli.UsageError(errors.New("--watch cannot be used with --output json"), "use --output jsonl")
	case f.Limit < 0:
		return cli.UsageError(fmt.Errorf("invalid value %d for --limit: must not be negative", f.Limit), "")
	}
	return nil
}

// uncommittedRequirement applies to a dump with --uncommitted.
var uncommittedRequirement = source.Requirement{
	Accepts: source.RunningClusters,
	Message: "--uncommitted requires a running cluster, but {argument} is not a cluster address",
	Hint: "to see which records on disk are committed, run 'kraftctl inspect compare' on the " +
		"controllers' directories",
}
