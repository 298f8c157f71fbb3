package inspection

import (
	"slices"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/inspect/views"
)

// topicUsage is the help of the --topic flag.
const topicUsage = "select this `topic` by name, ID or glob, such as 'orders-*'"

// viewFlags holds the flags and arguments of a view.
type viewFlags struct {
	StateFlags
	views.Filter
	noHeaders     bool
	partitionFlag string // --partition, as it was passed
}

// registerFilters adds the filter flags that v supports.
func (f *viewFlags) registerFilters(cmd *cobra.Command, v *viewCommand) {
	if v.HasTopicFilter {
		cmd.Flags().StringVar(&f.Topic, "topic", "", topicUsage)
	}
	if v.ListsACLs {
		cmd.Flags().StringVar(&f.Topic, "topic", "", "show only the ACLs that apply to this `topic` (name, ID or glob)")
	}
	if v.HasUserFilter() {
		cmd.Flags().StringVar(&f.User, "user", "", "show only the "+v.Noun+" for this `user` (name, User:NAME or glob)")
	}
	if v.ListsPartitions {
		cmd.Flags().StringVar(&f.partitionFlag, "partition", "",
			"select this `partition` (a number, or TOPIC-PARTITION)")
	}
	if v.brokerUsage != "" {
		cli.RegisterNodeID(cmd.Flags(), &f.Broker, "broker", v.brokerUsage)
	}
	if !v.HasPartitionFilters {
		return
	}

	// In the list of topics, the partition filters select whole topics.
	showOnly := "show only topics that have partitions "
	if v.ListsPartitions {
		showOnly = "show only partitions "
	}

	cli.RegisterNodeID(cmd.Flags(), &f.Broker, "broker", showOnly+"with a replica on the broker with this `ID`")
	for i, condition := range views.PartitionConditions {
		if condition.FilterHelp != "" {
			cmd.Flags().BoolVar(&f.Required[i], condition.Name, false, showOnly+condition.FilterHelp)
		}
	}
}

// outputWide is the table format that includes every column.
const outputWide = "wide"

// needsCompleteValues reports whether the table is neither fitted to the terminal nor wrapped.
// Scripts, which pass --no-headers, need complete values. So does a user who has asked for secrets.
func (f *viewFlags) needsCompleteValues(format string) bool {
	return format == outputWide || f.noHeaders || f.showSecrets
}

// tableOptions returns the parts that the table has in an --output format.
func (f *viewFlags) tableOptions(format string) views.TableOptions {
	return views.TableOptions{
		IsWide:             format == outputWide,
		ShowsReassignments: f.Requires(views.Reassigning),
		ShowsDirectories:   slices.ContainsFunc(f.Names, f.IsDirectory),
		NoHeaders:          f.noHeaders,
	}
}
