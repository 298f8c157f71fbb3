package inspect

import (
	"fmt"
	"path"
	"slices"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/inspect/history"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// This file selects the rows of a view by its flags and NAME arguments.

// TopicUsage is the help of the --topic flag.
const TopicUsage = "select this `topic` by name, ID or glob, such as 'orders-*'"

// viewFlags holds the flags and arguments of a view.
type viewFlags struct {
	stateFlags
	noHeaders bool

	topic    string                         // --topic
	broker   int32                          // --broker, or noNodeID
	required [len(partitionConditions)]bool // indexed like partitionConditions

	names           []string         // the NAME arguments
	namedPartitions []topicPartition // the NAME arguments of the form TOPIC-PARTITION
}

// topicPartition identifies a partition by its topic name and number.
type topicPartition struct {
	topic     string
	partition int32
}

// partitionConditions are the abnormal conditions of a partition. Each condition that has a
// usage is also a filter flag.
var partitionConditions = [...]struct {
	name    string
	usage   string
	applies func(*image.Partition) bool
}{
	{
		name:    "offline",
		usage:   "show only partitions without a leader",
		applies: (*image.Partition).Offline,
	},
	{
		name:    "under-replicated",
		usage:   "show only partitions with an out-of-sync replica",
		applies: (*image.Partition).UnderReplicated,
	},
	{
		name:    "reassigning",
		usage:   "show only partitions that are being reassigned",
		applies: (*image.Partition).Reassigning,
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
		cmd.Flags().StringVar(&f.topic, "topic", "", TopicUsage)
	}
	if !v.hasPartitionFilters {
		return
	}

	cli.RegisterNodeID(cmd.Flags(), &f.broker, "broker",
		"show only partitions with a replica on the broker with this `ID`")
	for i, condition := range partitionConditions {
		if condition.usage != "" {
			cmd.Flags().BoolVar(&f.required[i], condition.name, false, condition.usage)
		}
	}
}

// hasPartitionFilter reports whether --broker or a flag for a condition was passed.
func (f *viewFlags) hasPartitionFilter() bool {
	return f.broker >= 0 || slices.Contains(f.required[:], true)
}

// matchesPartition reports whether p passes --broker and the flags for conditions.
func (f *viewFlags) matchesPartition(p *image.Partition) bool {
	for i, condition := range partitionConditions {
		if f.required[i] && !condition.applies(p) {
			return false
		}
	}
	return f.broker < 0 || slices.Contains(p.Replicas, f.broker)
}

// resolveNames replaces topic IDs in --topic and the NAME arguments with topic names, and
// sets f.namedPartitions.
func (f *viewFlags) resolveNames(img *image.Image, v *view) {
	f.topic = resolveTopicID(img, f.topic)
	for i, name := range f.names {
		name = resolveTopicID(img, name)
		f.names[i] = name

		// A name such as orders-0 means a partition only if no topic has that name.
		topic, partition, ok := history.SplitTopicPartition(name)
		if ok && v.listsPartitions() && img.Topics.ByName(name) == nil {
			f.namedPartitions = append(f.namedPartitions, topicPartition{topic: topic, partition: partition})
		}
	}
}

// matchesRow reports whether a NAME argument selects row, or there are no such arguments.
func (f *viewFlags) matchesRow(row []any) bool {
	// There are named partitions only if the rows start with a topic and a partition number.
	for _, named := range f.namedPartitions {
		if row[0] == named.topic && row[1] == named.partition {
			return true
		}
	}

	if len(f.names) == 0 {
		return true
	}
	return slices.ContainsFunc(f.names, func(name string) bool { return rowHasName(row, name) })
}

// rowHasName reports whether the glob pattern matches the first cell or any string cell of
// row. A malformed pattern is compared literally.
func rowHasName(row []any, pattern string) bool {
	for i, cell := range row {
		value, isString := cell.(string)
		if !isString && i > 0 {
			continue
		}
		if !isString {
			value = fmt.Sprint(cell) // the first cell can be a number, such as a node ID
		}

		matches, err := path.Match(pattern, value)
		if err != nil {
			matches = isString && pattern == value
		}
		if matches {
			return true
		}
	}
	return false
}

// TopicsNamed returns the topics that match selector, sorted by name. The selector is a
// topic name, a topic ID or a glob pattern. An empty selector matches all topics.
func TopicsNamed(img *image.Image, selector string) []*image.Topic {
	selector = resolveTopicID(img, selector)

	var topics []*image.Topic
	for _, name := range img.Topics.Names() {
		matches, _ := path.Match(selector, name) // a malformed pattern is compared literally
		if matches || selector == "" || selector == name {
			topics = append(topics, img.Topics.ByName(name))
		}
	}
	return topics
}

// resolveTopicID returns the name of the topic whose ID is s, or s if there is no such topic.
func resolveTopicID(img *image.Image, s string) string {
	if id, err := clusterid.Parse(s); err == nil {
		if topic := img.Topics.ByID(id); topic != nil {
			return topic.Name
		}
	}
	return s
}
