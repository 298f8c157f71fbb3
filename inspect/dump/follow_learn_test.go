package dump_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/inspect/dump"
	"github.com/kraftctl/kraftctl/inspect/selector"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

// TestFollowLearnsNewTopicsAndACLs omits LearnTopics, as if the records were appended after that call.
func TestFollowLearnsNewTopicsAndACLs(t *testing.T) {
	const topicResource, literal = 2, 3
	topicID, aclID := metadata.UUID{1}, metadata.UUID{2}
	node := lab.NewNode(1).Append(1,
		&metadata.TopicRecord{Name: "orders", TopicId: topicID},
		&metadata.AccessControlEntryRecord{
			Id: aclID, ResourceType: topicResource, PatternType: literal, ResourceName: "orders",
		},
		&metadata.RemoveAccessControlEntryRecord{Id: aclID},
		&metadata.RemoveTopicRecord{TopicId: topicID},
	)

	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	var out strings.Builder
	opts := dump.Options{JSON: true, Limit: 4}
	opts.Filter.Topic = selector.NewTopic("orders")
	sink := dump.Sink{Out: &out, Flush: func() error { return nil }}
	if err := dump.Follow(ctx, node.Log(t), opts, time.Millisecond, sink); err != nil {
		t.Fatal(err)
	}
	if got := strings.Count(out.String(), "\n"); got != 4 {
		t.Errorf("got %d records, want 4:\n%s", got, &out)
	}
}
