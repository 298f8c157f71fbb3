package investigate

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/output"
	"github.com/kraftctl/kraftctl/internal/encode"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/source"
)

// A view is a list of cluster resources, such as "kraftctl inspect topics". Its rows can be
// printed as a table or as JSON objects.
type view struct {
	name    string // the name of the command, a plural noun
	noun    string // the plural noun that messages use for the rows
	short   string // the one-line help
	example string // flags for the first example in the help, with a leading space

	// nameHelp completes the help sentence "NAME is ..." with the values that select a row.
	nameHelp string

	columns []column

	// rows calls add for each row. The cells are valid only during the call.
	rows func(img *image.Image, f *viewFlags, add func(row ...any))

	needsPartitions bool // the rows depend on the partitions of topics
	listsPartitions bool // each row starts with a topic name and a partition number
	listsACLs       bool // each row ends with the ID of an ACL
	brokerCanSupply bool // the rows can come from a broker instead of the metadata log

	hasTopicFilter      bool   // the command has --topic
	hasPartitionFilters bool   // the command has --broker, --offline and similar flags
	brokerUsage         string // the help of --broker, if the command has it without the other partition filters
	hasEffectiveFlag    bool   // the command has --effective
}

// A column is one of the values in each row of a view.
type column struct {
	heading string // in a table
	key     string // in a JSON object

	hasUsers bool // the cells have user names or principals

	// These fields apply if the table is too wide for the terminal; see [table.Column].
	hideOrder int
	isElastic bool

	// wideOnly hides the column unless --output is wide, so that the default table fits
	// in 120 columns.
	wideOnly bool

	// describesReassignment hides the column unless --reassigning is passed. Its cells are empty
	// for a partition that is not being reassigned.
	describesReassignment bool
}

// A rowSource calls visit for each selected row of a view. It can be called repeatedly.
type rowSource func(visit func(row []any))

// longHelp returns the description in the help of the view's command.
func (v *view) longHelp() string {
	partitionHelp := ""
	if v.listsPartitions {
		partitionHelp = "\nTo select one partition, pass TOPIC-PARTITION, such as orders-0.\n\n" +
			"With --reassigning, the table also shows the replicas before and after each reassignment, and\n" +
			"the new replicas that are not yet in sync."
	}

	if v.brokerCanSupply {
		partitionHelp += "\n\n" + BrokerViewHelp
	}

	return v.short + `, as recorded in the cluster's KRaft metadata.

DIR is a node's log directory, a metadata snapshot, a backup archive, or a running cluster
(kafka://HOST:PORT or k8s://NAMESPACE/NAME). By default, the command shows the latest state. To see
an earlier state, pass an offset or a time with --at.

To filter the list, pass one or more NAME arguments, which can contain the wildcards * and ?.
NAME is ` + v.nameHelp + `.
The exit code is 1 if a NAME matches nothing.` + partitionHelp + `

With --output json, the list is in the "rows" array. Each row has these keys:
  ` + strings.Join(v.keys(), ", ")
}

// newInspectView returns the command that prints v.
func newInspectView(app *cli.App, v *view) *cobra.Command {
	flags := viewFlags{broker: noNodeID}
	cmd := &cobra.Command{
		Use:     v.name + " DIR [NAME...]",
		Aliases: []string{strings.TrimSuffix(v.name, "s")},
		Short:   v.short,
		Long:    v.longHelp(),
		Example: "  kraftctl inspect " + v.name + " /var/lib/kafka" + v.example + "\n" +
			"  kraftctl inspect " + v.name + " /var/lib/kafka --at 2026-01-31T12:00:00Z\n" +
			"  kraftctl inspect " + v.name + " kafka://controller1:9093 --output json",
		Args:              cobra.MinimumNArgs(1),
		ValidArgsFunction: completeFromState(app, v.completeName),
		RunE: func(_ *cobra.Command, args []string) error {
			var err error
			flags.topic, flags.partition, err = parsePartition(flags.topic, flags.partitionFlag)
			if err != nil {
				return err
			}

			flags.names = args[1:]
			flags.SkipPartitions = !v.needsPartitions
			flags.acceptsBrokerView = v.brokerCanSupply
			flags.showsVoters = v.name == votersView
			return WithState(app, args[0], &flags.StateFlags, func(loader *StateLoader, img *image.Image) error {
				if loader.broker == nil {
					return printView(app, loader, img, v, &flags)
				}
				failure := loader.broker.ReassignmentsFailure
				if failure != nil && v.hasPartitionFilters && flags.requires(reassigning) {
					return cli.UsageError(fmt.Errorf("cannot list the reassignments: %s", failure.Message),
						"check that the quorum has a leader, and that you have the Describe permission on the cluster")
				}
				return printView(app, loader, img, v.withEmptyColumns(unknownColumns(loader.broker)), &flags)
			})
		},
	}

	flags.register(cmd)
	flags.registerFilters(cmd, v)
	cmd.Flags().BoolVar(&flags.noHeaders, "no-headers", false, "omit the column headings")
	app.RegisterOutput(cmd, cli.OutputLines, outputWide)
	cmd.Flags().Lookup("output").Usage += " (a table with all columns)" // follows "wide"

	if v.hasEffectiveFlag {
		addEffectiveFlag(app, cmd, &flags)
	}
	needs := source.NeedsLogAndNames
	if v.hasPartitionFilters {
		needs.Names = source.TopicNames
	}
	app.Declare(cmd, needs)
	return cmd
}

// withEmptyColumns returns a copy of v whose rows have no values in the columns with the given keys.
func (v *view) withEmptyColumns(keys []string) *view {
	partial := *v
	partial.rows = func(img *image.Image, f *viewFlags, add func(row ...any)) {
		v.rows(img, f, func(row ...any) {
			for i, column := range v.columns {
				if slices.Contains(keys, column.key) {
					row[i] = nil
				}
			}
			add(row...)
		})
	}
	return &partial
}

// printView prints the rows of v that flags select. The exit code is 1 if a NAME argument
// matches nothing.
func printView(app *cli.App, loader *StateLoader, img *image.Image, v *view, flags *viewFlags) error {
	flags.resolveNames(img, v)

	hasRows := false
	rows := func(visit func(row []any)) {
		v.rows(img, flags, func(row ...any) {
			if flags.matchesRow(row) {
				hasRows = true
				visit(row)
			}
		})
	}
	if err := printRows(app, loader, img, v, flags, rows); err != nil {
		return err
	}

	var err error
	if !hasRows {
		err = reportNoRows(app, img, v, flags)
	} else if len(flags.names) > 1 {
		err = unmatchedError(img, v, flags.unmatchedNames(img, v))
	}
	if !v.hasTopicFilter {
		return err
	}

	// A missing topic is the error if it is all that was requested, and otherwise a note.
	if err != nil && len(flags.names) == 1 && flags.topic == "" {
		return loader.missingTopicError(img, flags.names[0], err)
	}
	loader.noteMissingTopic(img, flags.topic)
	loader.noteEarlierTopics(img, append([]string{flags.topic}, flags.names...))

	// In the list of configurations, a name that has matched is usually a key, not a topic.
	if !hasRows || (len(flags.names) > 1 && v.needsPartitions) {
		for _, name := range flags.names {
			loader.noteMissingTopic(img, name)
		}
	}
	return err
}

// printRows prints rows in the format that --output selects.
func printRows(app *cli.App, loader *StateLoader, img *image.Image, v *view, flags *viewFlags, rows rowSource) error {
	if app.Output == cli.OutputLines {
		return encode.Lines(app.Out, v.objects(rows))
	}

	report := map[string]any{"version": 1, "view": v.name, "provenance": provenanceJSON(img), "rows": v.objects(rows)}
	if app.Output == cli.OutputJSON || app.Output == cli.OutputYAML {
		loader.addTopicSearch(report, img, v.topicSelectors(flags))
		earlier := loader.earlierTopics(img, append([]string{flags.topic}, flags.names...))
		if v.hasTopicFilter && len(earlier) > 0 {
			report["earlierTopics"] = earlier
		}
	}
	return app.Print(encode.Sorted(report), func(out io.Writer) error {
		if flags.needsCompleteValues(app.Output) {
			return v.writeTable(output.Highlighted(app.Out, app.LookupEnv), 0, app.Output, flags, rows)
		}
		return v.writeTable(out, app.TableWidth(), app.Output, flags, rows)
	})
}

// topicSelectors returns the arguments that can only mean a topic.
func (v *view) topicSelectors(flags *viewFlags) []string {
	switch {
	case !v.hasTopicFilter:
		return nil
	case v.needsPartitions:
		return append([]string{flags.topic}, flags.names...)
	default: // in the list of configurations, a name is usually a key
		return []string{flags.topic}
	}
}

// unmatchedError returns the error for NAME arguments that select no row, or nil if names is empty.
func unmatchedError(img *image.Image, v *view, names []string) error {
	if len(names) == 0 {
		return nil
	}
	quoted := text.Or(sliceutil.Map(names, strconv.Quote))
	return &cli.ExitError{
		Code: cli.ExitFindings,
		Err:  fmt.Errorf("no %s match %s in the metadata as of offset %d", v.noun, quoted, img.Provenance.Offset),
		Hint: "omit the name to list all " + v.noun,
	}
}

// reportNoRows explains an empty list.
func reportNoRows(app *cli.App, img *image.Image, v *view, flags *viewFlags) error {
	noun := v.noun
	offset := img.Provenance.Offset
	if len(flags.names) > 0 {
		return unmatchedError(img, v, flags.names)
	}

	// A script that passes --no-headers may count the lines, so it must not get any.
	isTable := app.Output == cli.OutputText || app.Output == outputWide
	if flags.noHeaders || !isTable {
		return nil
	}

	if flags.topic != "" || flags.user != "" || flags.hasPartitionFilter() {
		noun = "matching " + noun
	}
	_, err := fmt.Fprintf(app.Out, "no %s in the metadata as of offset %d\n", noun, offset)
	return err
}

// objects returns the rows as JSON objects with sorted keys. Empty cells are omitted.
func (v *view) objects(rows rowSource) encode.Items {
	keys := v.keys()
	var sortedColumns []int // the indexes of the columns, in the order of their keys
	for _, key := range slices.Sorted(slices.Values(keys)) {
		sortedColumns = append(sortedColumns, slices.Index(keys, key))
	}

	return func(addItem func(any)) {
		rows(func(row []any) {
			addItem(encode.Members(func(addMember func(string, any)) {
				for _, i := range sortedColumns {
					if row[i] != nil {
						addMember(keys[i], row[i])
					}
				}
			}))
		})
	}
}

// keys returns the JSON key of each column.
func (v *view) keys() []string {
	return sliceutil.Map(v.columns, func(c column) string { return c.key })
}
