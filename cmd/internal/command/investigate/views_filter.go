package investigate

import (
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/inspect/history"
	"github.com/kraftctl/kraftctl/inspect/selector"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// This file selects the rows of a view by its flags and NAME arguments.

// topicUsage is the help of the --topic flag.
const topicUsage = "select this `topic` by name, ID or glob, such as 'orders-*'"

// viewFlags holds the flags and arguments of a view.
type viewFlags struct {
	StateFlags
	noHeaders     bool
	partitionFlag string // --partition, as it was passed

	topic     string                         // --topic
	partition *int32                         // the number in --partition, or nil
	user      string                         // --user
	broker    int32                          // --broker, or noNodeID
	required  [len(partitionConditions)]bool // whether the flag of each condition was passed

	names           []string                  // the NAME arguments
	namedPartitions []metadata.TopicPartition // the NAME arguments of the form TOPIC-PARTITION

	// namedACLs has the IDs of the ACLs that apply to a NAME argument, in the list of ACLs.
	namedACLs map[string]bool

	userCells []int // the indexes of the cells that have users
}

// A partitionCondition is an abnormal state of a partition.
type partitionCondition struct {
	name    string // in the STATE column, and as the name of the filter flag
	applies func(*image.Partition) bool

	// filterHelp completes the flag's help "show only partitions ...". If it is empty, the
	// condition has no flag.
	filterHelp string
}

// reassigning is the name of the condition of a partition that is being reassigned.
const reassigning = "reassigning"

// partitionConditions lists the conditions in the order of the STATE column.
var partitionConditions = [...]partitionCondition{
	{
		name:       "offline",
		filterHelp: "without a leader",
		applies:    (*image.Partition).Offline,
	},
	{
		name:       "under-replicated",
		filterHelp: "with an out-of-sync replica",
		applies:    (*image.Partition).UnderReplicated,
	},
	{
		name:       reassigning,
		filterHelp: "that are being reassigned",
		applies:    (*image.Partition).Reassigning,
	},
	{
		name:    "recovering",
		applies: isRecovering,
	},
}

// isRecovering reports whether p's leader is recovering from an unclean election.
func isRecovering(p *image.Partition) bool { return p.Recovery == image.Recovering }

// registerFilters adds the filter flags that v supports.
func (f *viewFlags) registerFilters(cmd *cobra.Command, v *view) {
	if v.hasTopicFilter {
		cmd.Flags().StringVar(&f.topic, "topic", "", topicUsage)
	}
	if v.listsACLs {
		cmd.Flags().StringVar(&f.topic, "topic", "", "show only the ACLs that apply to this `topic` (name, ID or glob)")
	}
	if v.listsACLs || slices.ContainsFunc(v.columns, func(c column) bool { return c.hasUsers }) {
		cmd.Flags().StringVar(&f.user, "user", "", "show only the "+v.noun+" for this `user` (name, User:NAME or glob)")
	}
	if v.listsPartitions {
		cmd.Flags().StringVar(&f.partitionFlag, "partition", "", "select this `partition` (a number, or TOPIC-PARTITION)")
	}
	if v.brokerUsage != "" {
		cli.RegisterNodeID(cmd.Flags(), &f.broker, "broker", v.brokerUsage)
	}
	if !v.hasPartitionFilters {
		return
	}

	// In the list of topics, the partition filters select whole topics.
	showOnly := "show only topics that have partitions "
	if v.listsPartitions {
		showOnly = "show only partitions "
	}

	cli.RegisterNodeID(cmd.Flags(), &f.broker, "broker", showOnly+"with a replica on the broker with this `ID`")
	for i, condition := range partitionConditions {
		if condition.filterHelp != "" {
			cmd.Flags().BoolVar(&f.required[i], condition.name, false, showOnly+condition.filterHelp)
		}
	}
}

// hasPartitionFilter reports whether --broker or a flag for a condition was passed.
func (f *viewFlags) hasPartitionFilter() bool {
	return f.broker >= 0 || f.partition != nil || slices.Contains(f.required[:], true)
}

// requires reports whether the flag for the condition with the given name was passed.
func (f *viewFlags) requires(name string) bool {
	i := slices.IndexFunc(partitionConditions[:], func(c partitionCondition) bool { return c.name == name })
	return f.required[i]
}

// matchesPartition reports whether p passes --broker and the flags for conditions.
func (f *viewFlags) matchesPartition(p *image.Partition) bool {
	for i, condition := range partitionConditions {
		if f.required[i] && !condition.applies(p) {
			return false
		}
	}
	if f.partition != nil && p.ID != *f.partition {
		return false
	}
	return f.broker < 0 || slices.Contains(p.Replicas, f.broker)
}

// resolveNames replaces topic IDs in --topic and the NAME arguments with topic names, and
// sets f.namedPartitions, f.namedACLs and f.userCells.
func (f *viewFlags) resolveNames(img *image.Image, v *view) {
	f.topic = resolveTopicID(img, f.topic)
	for i, name := range f.names {
		name = resolveTopicID(img, name)
		f.names[i] = name

		// A name such as orders-0 means a partition only if no topic has that name.
		topic, partition, ok := history.SplitTopicPartition(name)
		if ok && v.listsPartitions && img.Topics.ByName(name) == nil {
			f.namedPartitions = append(f.namedPartitions, metadata.TopicPartition{Topic: topic, Partition: partition})
		}
	}
	for i, column := range v.columns {
		if column.hasUsers {
			f.userCells = append(f.userCells, i)
		}
	}
	if v.listsACLs {
		f.namedACLs = aclsFor(img, f.names)
	}
}

// unmatchedNames returns the NAME arguments that select no row of v. It ignores the other filters,
// because the name of a healthy topic is not a mistake in a search for offline partitions.
func (f *viewFlags) unmatchedNames(img *image.Image, v *view) []string {
	var pending []*viewFlags
	for _, name := range f.names {
		single := &viewFlags{names: []string{name}}
		single.resolveNames(img, v)
		pending = append(pending, single)
	}

	v.rows(img, &viewFlags{StateFlags: f.StateFlags, broker: noNodeID}, func(row ...any) {
		pending = slices.DeleteFunc(pending, func(single *viewFlags) bool { return single.matchesRow(row) })
	})
	return sliceutil.Map(pending, func(single *viewFlags) string { return single.names[0] })
}

// aclsFor returns the IDs of the ACLs that apply to any of names.
func aclsFor(img *image.Image, names []string) map[string]bool {
	ids := map[string]bool{}
	for _, name := range names {
		applies := selector.ACLsFor(img, name)
		for id, acl := range img.ACLs {
			if applies(acl) {
				ids[id.String()] = true
			}
		}
	}
	return ids
}

// matchesRow reports whether row passes --user and, if there are NAME arguments, has one of them.
func (f *viewFlags) matchesRow(row []any) bool {
	if f.user != "" && len(f.userCells) > 0 && !f.rowHasUser(row, f.user) {
		return false
	}

	// There are named partitions only if the rows start with a topic and a partition number.
	const topicCell, partitionCell = 0, 1
	for _, named := range f.namedPartitions {
		if row[topicCell] == named.Topic && row[partitionCell] == named.Partition {
			return true
		}
	}

	// The row of an ACL ends with its ID.
	if id, isString := row[len(row)-1].(string); isString && f.namedACLs[id] {
		return true
	}

	if len(f.names) == 0 {
		return true
	}
	return slices.ContainsFunc(f.names, func(name string) bool {
		return rowHasName(row, name) || f.rowHasUser(row, name)
	})
}

// rowHasUser reports whether row has a user that matches pattern, as a name or as a principal.
func (f *viewFlags) rowHasUser(row []any, pattern string) bool {
	matches := func(user string) bool { return selector.MatchUser(pattern, user) }
	return slices.ContainsFunc(f.userCells, func(i int) bool {
		switch cell := row[i].(type) {
		case string:
			return matches(cell)
		case []string:
			return slices.ContainsFunc(cell, matches)
		}
		return false
	})
}

// rowHasName reports whether the glob pattern matches the first cell or any string cell of
// row. A malformed pattern is compared literally with the string cells.
func rowHasName(row []any, pattern string) bool {
	// The first cell can be a number, such as a node ID.
	if _, isString := row[0].(string); !isString && selector.MatchName(pattern, fmt.Sprint(row[0])) {
		return true
	}

	return slices.ContainsFunc(row, func(cell any) bool {
		value, isString := cell.(string)
		return isString && selector.MatchName(pattern, value)
	})
}

// topicsNamed returns the topics that a name, an ID or a glob selects, sorted by name. An empty
// pattern selects all topics.
func topicsNamed(img *image.Image, pattern string) []*image.Topic {
	return selector.NewTopic(pattern).In(img)
}

// resolveTopicID returns the name of the topic whose ID is s, or s if there is no such topic.
func resolveTopicID(img *image.Image, s string) string {
	if topic := topicWithID(img, s); topic != nil {
		return topic.Name
	}
	return s
}

// topicWithID returns the topic whose ID is s, or nil.
func topicWithID(img *image.Image, s string) *image.Topic {
	id, err := clusterid.Parse(s)
	if err != nil {
		return nil
	}
	return img.Topics.ByID(id)
}
