package timeline

import (
	"slices"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

func TestRecreatedTopicSharesNoEventWithTheDeletedTopic(t *testing.T) {
	const epoch = 1
	node := lab.NewNode(1)
	for _, id := range []metadata.UUID{{0: 1}, {0: 2}} {
		const unchangedLeader, unchangedRecoveryState = -2, -1
		node.Append(epoch,
			&metadata.TopicRecord{Name: "orders", TopicId: id},
			&metadata.PartitionRecord{TopicId: id, Replicas: []int32{1, 2}, Isr: []int32{1, 2}, Leader: 1},
			&metadata.PartitionChangeRecord{
				TopicId: id, Isr: []int32{1}, Leader: unchangedLeader, LeaderRecoveryState: unchangedRecoveryState,
			},
			&metadata.RemoveTopicRecord{TopicId: id})
	}

	options := DefaultOptions()
	options.Fold = time.Hour
	timeline, err := Read([]*metalog.Log{node.Log(t)}, options)
	if err != nil {
		t.Fatal(err)
	}
	var got []Kind
	for event, err := range timeline.Events() {
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, event.Kind)
	}

	want := []Kind{TopicCreated, ISRShrunk, TopicDeleted, TopicCreated, ISRShrunk, TopicDeleted}
	if !slices.Equal(got, want) {
		t.Errorf("the events have the kinds %v, want %v", got, want)
	}
}
