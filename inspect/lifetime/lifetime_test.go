package lifetime_test

import (
	"fmt"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/lifetime"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

func TestExplainAbsence(t *testing.T) {
	const epoch = 1
	first := metadata.UUID{0: 1}
	second := metadata.UUID{0: 2}
	third := metadata.UUID{0: 3}
	node := lab.NewNode(1).Append(epoch,
		&metadata.NoOpRecord{},
		&metadata.TopicRecord{Name: "orders", TopicId: first}, // offset 1
		&metadata.PartitionRecord{TopicId: first, PartitionId: 0},
		&metadata.PartitionRecord{TopicId: first, PartitionId: 1},
		&metadata.RemoveTopicRecord{TopicId: first},            // offset 4
		&metadata.TopicRecord{Name: "orders", TopicId: second}, // offset 5
		&metadata.PartitionRecord{TopicId: second, PartitionId: 0},
		&metadata.BeginTransactionRecord{},
		&metadata.RemoveTopicRecord{TopicId: second},
		&metadata.AbortTransactionRecord{},
		&metadata.RemoveTopicRecord{TopicId: second},          // offset 10
		&metadata.TopicRecord{Name: "orders", TopicId: third}, // offset 11
	)
	lifetimes, err := lifetime.Read(node.Log(t))
	if err != nil {
		t.Fatal(err)
	}

	tests := []struct {
		selector string
		offset   int64
		want     string
	}{
		{selector: "orders", offset: 0, want: "created at 1"},
		{selector: "orders", offset: 3},
		{selector: "orders", offset: 4, want: "deleted at 4 after 0 others"},
		{selector: "orders", offset: 9},
		{selector: "orders", offset: 10, want: "deleted at 10 after 1 others"},
		{selector: "ord*", offset: 10, want: "deleted at 10 after 1 others"},
		{selector: "orders", offset: 11},
		{selector: first.String(), offset: 11, want: "deleted at 4 after 0 others"},
		{selector: third.String(), offset: 10, want: "created at 11"},
		{selector: "orders-1", offset: 11, want: "deleted at 4 after 0 others"},
		{selector: "orders-2", offset: 10},
		{selector: "payments", offset: 10},
	}
	for _, test := range tests {
		got := ""
		switch absence := lifetimes.Explain(test.selector, test.offset); {
		case absence == nil:
		case absence.WasDeleted:
			got = fmt.Sprintf("deleted at %d after %d others", absence.Topic.Deleted.Offset, absence.OtherDeletions)
		default:
			got = fmt.Sprintf("created at %d", absence.Topic.Created.Offset)
		}
		if got != test.want {
			t.Errorf("Explain(%q, %d) = %q, want %q", test.selector, test.offset, got, test.want)
		}
	}
}
