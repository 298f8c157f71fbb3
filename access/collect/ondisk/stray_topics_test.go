package ondisk

import (
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/recoveryepoch"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

func TestExplainStrayTopics(t *testing.T) {
	id := clusterid.ID{0: 7}
	dirs := []*facts.Directory{
		{Contents: facts.Observe(&facts.Contents{Inactive: []facts.InactiveReplica{{Suffix: "stray", TopicID: id}}})},
	}
	elected := func() *lab.Node { return lab.NewNode(1).Elect(1, 1, 1) }
	created := &metadata.TopicRecord{Name: "orders", TopicId: id}
	removed := &metadata.RemoveTopicRecord{TopicId: id}

	tests := []struct {
		name                string
		node                *lab.Node
		unrecorded, deleted int
	}{
		{name: "reset", node: elected(), unrecorded: 1},
		{name: "deleted", node: elected().Append(1, created, removed), deleted: 1},
		{name: "incomplete log", node: lab.NewNode(1).StartAt(100).Elect(1, 1, 1)},
		{
			name: "deleted in an incomplete log",
			node: lab.NewNode(1).StartAt(100).Elect(1, 1, 1).Append(1, removed), deleted: 1,
		},
		{
			name: "replaced by a recovery",
			node: elected().Append(1, created).Append(recoveryepoch.Step, removed),
		},
		{name: "migrated", node: elected().Append(1, &metadata.ZkMigrationStateRecord{ZkMigrationState: 1})},
	}
	for _, tt := range tests {
		node := &facts.Node{Directories: dirs}
		explainStrayTopics(node, tt.node.Log(t))
		if len(node.UnrecordedTopics) != tt.unrecorded || len(node.DeletedStrayTopics) != tt.deleted {
			t.Errorf("%s: got the unrecorded topics %v and the deleted topics %v, want %d and %d",
				tt.name, node.UnrecordedTopics, node.DeletedStrayTopics, tt.unrecorded, tt.deleted)
		}
	}
}
