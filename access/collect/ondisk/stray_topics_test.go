package ondisk

import (
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

func TestFindUnrecordedTopics(t *testing.T) {
	id := clusterid.ID{0: 7}
	dirs := []*facts.Directory{
		{Contents: facts.Observe(&facts.Contents{Inactive: []facts.InactiveReplica{{Suffix: "stray", TopicID: id}}})},
	}
	elected := func() *lab.Node { return lab.NewNode(1).Elect(1, 1, 1) }
	created := &metadata.TopicRecord{Name: "orders", TopicId: id}

	tests := []struct {
		name string
		node *lab.Node
		want int
	}{
		{name: "reset", node: elected(), want: 1},
		{name: "deleted", node: elected().Append(1, created, &metadata.RemoveTopicRecord{TopicId: id})},
		{name: "incomplete log", node: lab.NewNode(1).StartAt(100).Elect(1, 1, 1)},
		{name: "migrated", node: elected().Append(1, &metadata.ZkMigrationStateRecord{ZkMigrationState: 1})},
	}
	for _, tt := range tests {
		if got := findUnrecordedTopics(tt.node.Log(t), dirs); len(got) != tt.want {
			t.Errorf("%s: findUnrecordedTopics() = %v, want %d topics", tt.name, got, tt.want)
		}
	}
}
