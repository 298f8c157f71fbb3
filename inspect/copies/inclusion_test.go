package copies_test

import (
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

func TestCompareWithLeader(t *testing.T) {
	orders := &metadata.TopicRecord{Name: "orders", TopicId: metadata.UUID{1}}
	otherOrders := &metadata.TopicRecord{Name: "orders", TopicId: metadata.UUID{2}}
	late := &metadata.TopicRecord{Name: "late", TopicId: metadata.UUID{3}}
	noOp := &metadata.NoOpRecord{}

	// The node was the only voter, and the leader took over its log.
	node := func() *lab.Node { return lab.NewNode(1).Elect(1, 1, 1).Append(1, orders) }
	leader := func() *lab.Node { return node().Clone(3).Elect(2, 3, 1, 2, 3) }
	laterLeader := func(topics ...metadata.Record) *lab.Node {
		return lab.NewNode(3).StartAt(100).SnapshotOf(topics, 100, 1).Append(1, noOp)
	}

	tests := []struct {
		name         string
		leader, node *lab.Node
		want         copies.Coverage
		wantMissing  []string
	}{
		{name: "prefix", leader: leader(), node: node(), want: copies.AllRecords},
		{
			name:   "topic was deleted later",
			leader: leader().Append(2, &metadata.RemoveTopicRecord{TopicId: orders.TopicId}),
			node:   node(),
			want:   copies.AllRecords,
		},
		{name: "last record was not fetched", leader: leader(), node: node().Append(1, noOp), want: copies.AllTopics},
		{
			name:        "last topic was not fetched",
			leader:      leader(),
			node:        node().Append(1, late),
			want:        copies.LacksTopics,
			wantMissing: []string{"late"},
		},
		{
			name:        "topic follows a corrupt batch",
			leader:      leader().Append(2, noOp),
			node:        node().Append(1, noOp).FlipBit(1).Append(1, late),
			want:        copies.Unproven,
			wantMissing: []string{"late"},
		},
		{
			name:        "leader started empty and has a topic of the same name",
			leader:      lab.NewNode(3).Elect(1, 3, 1, 2, 3).Append(1, otherOrders),
			node:        node(),
			want:        copies.OtherHistory,
			wantMissing: []string{"orders"},
		},
		{
			name:        "leader has not committed a record yet",
			leader:      lab.NewNode(3),
			node:        node(),
			want:        copies.Unproven,
			wantMissing: []string{"orders"},
		},
		{name: "no common offsets, same topics", leader: laterLeader(orders), node: node(), want: copies.AllTopics},
		{
			name:        "no common offsets, same epoch, other topics",
			leader:      laterLeader(otherOrders),
			node:        node(),
			want:        copies.Unproven,
			wantMissing: []string{"orders"},
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			both, err := copies.Read([]*metalog.Log{test.leader.Log(t), test.node.Log(t)})
			if err != nil {
				t.Fatal(err)
			}
			got, err := copies.CompareWithLeader(both[0], both[1])
			if err != nil || got.Coverage != test.want || !slices.Equal(got.NodeOnlyTopics, test.wantMissing) {
				t.Errorf("CompareWithLeader() = %+v, %v; want %s without %v", got, err, test.want, test.wantMissing)
			}
		})
	}
}
