package replicadiff

import (
	"fmt"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/kafkatool"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// DescribeGroupAhead returns a clause that compares a group's offset with the end of its partition.
func DescribeGroupAhead(g kafka.GroupOffset) string {
	return fmt.Sprintf("%s is at offset %d of %s, which ends at offset %d",
		groupTitle(g), g.Offset, g.TopicPartition(), g.EndOffset)
}

func groupTitle(g kafka.GroupOffset) string {
	if g.IsShare {
		return "share group " + g.Group
	}
	return "consumer group " + g.Group
}

// ResetGroups returns the steps that move groups back to their EndOffset.
func ResetGroups(ahead []kafka.GroupOffset, connection kafkatool.Connection) finding.Fix {
	// One command can move several partitions of a topic, but only to the same offset.
	batches := sliceutil.GroupBy(ahead, func(g kafka.GroupOffset) kafka.GroupOffset {
		return kafka.GroupOffset{Group: g.Group, IsShare: g.IsShare, Topic: g.Topic, EndOffset: g.EndOffset}
	})

	var steps []finding.Step
	for _, batch := range batches {
		instruction := fmt.Sprintf("With its consumers stopped, reset %s.", groupTitle(batch[0]))
		if batch[0].IsShare && batch[0].EndOffset == 0 {
			instruction += " It will receive all records in these partitions, including any that it has acknowledged."
		}
		reset := connection.ResetGroup(kafkatool.GroupReset{
			Group:      batch[0].Group,
			IsShare:    batch[0].IsShare,
			Topic:      batch[0].Topic,
			Partitions: sliceutil.Map(batch, func(g kafka.GroupOffset) int32 { return g.Partition }),
			EndOffset:  batch[0].EndOffset,
		})
		steps = append(steps, finding.Step{Text: instruction, Command: reset})
	}

	// Adding thousands of steps one by one would rebuild the text of the fix each time.
	return finding.Fix{}.Then(finding.Fix{Options: []finding.Option{{Steps: steps}}}).
		Risky(risky.ResetGroup, risky.Observed{risky.GroupIsAhead: true})
}
