package kafka

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// groupsPerRequest is small because a group can have offsets for thousands of partitions.
const groupsPerRequest = 10

// GroupOffset is the position of a consumer group or a share group in one partition.
type GroupOffset struct {
	Group     string `json:"groupId"`
	IsShare   bool   `json:"shareGroup,omitempty"`
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Offset    int64  `json:"groupOffset"` // the next offset that the group will read

	// EndOffset is the end of the partition. It is set by the code that compares the two offsets.
	EndOffset int64 `json:"endOffset"`
}

// TopicPartition returns the partition that the group reads.
func (g GroupOffset) TopicPartition() metadata.TopicPartition {
	return metadata.TopicPartition{Topic: g.Topic, Partition: g.Partition}
}

// Compare orders positions by group, topic and partition.
func (g GroupOffset) Compare(other GroupOffset) int {
	return cmp.Or(
		cmp.Compare(g.Group, other.Group),
		cmp.Compare(g.Topic, other.Topic),
		cmp.Compare(g.Partition, other.Partition),
	)
}

// ConsumerGroups returns the sorted IDs of the groups that a broker coordinates, except for share
// groups. Without the Describe permission on the cluster, Kafka lists only the permitted groups.
func (c *Cluster) ConsumerGroups(ctx context.Context, server string) ([]string, error) {
	response, err := kmsg.NewPtrListGroupsRequest().RequestWith(ctx, c.At(server))
	if err != nil {
		return nil, err
	}
	if err := kerr.ErrorForCode(response.ErrorCode); err != nil {
		return nil, fmt.Errorf("%s cannot list its groups: %w", server, err)
	}

	var groups []string
	for _, group := range response.Groups {
		if group.ProtocolType != "share" {
			groups = append(groups, group.Group)
		}
	}
	slices.Sort(groups)
	return groups, nil
}

// CommittedOffsets returns the offsets of groups that a broker coordinates, and the first error.
// topicName resolves the topic IDs that replace the names in version 10 of OffsetFetch.
func (c *Cluster) CommittedOffsets(
	ctx context.Context, server string, groups []string, topicName func(id [16]byte) string,
) ([]GroupOffset, error) {
	var offsets []GroupOffset
	var firstErr error
	for chunk := range slices.Chunk(groups, groupsPerRequest) {
		request := kmsg.NewPtrOffsetFetchRequest()
		for _, id := range chunk {
			group := kmsg.NewOffsetFetchRequestGroup() // without topics, it selects all of them
			group.Group = id
			request.Groups = append(request.Groups, group)
		}
		response, err := request.RequestWith(ctx, c.At(server))
		if err != nil {
			return offsets, err
		}

		for _, group := range response.Groups {
			if err := kerr.ErrorForCode(group.ErrorCode); err != nil && group.ErrorCode != kerr.GroupIDNotFound.Code {
				firstErr = cmp.Or(firstErr, fmt.Errorf("%s: group %s: %w", server, truncate(group.Group), err))
			}
			for _, topic := range group.Topics {
				name := cmp.Or(topic.Topic, topicName(topic.TopicID))
				for _, answer := range topic.Partitions {
					offsets = append(offsets, GroupOffset{
						Group: group.Group, Topic: name, Partition: answer.Partition, Offset: answer.Offset,
					})
				}
			}
		}
	}
	return offsets, firstErr
}
