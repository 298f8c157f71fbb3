package copies_test

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

// withTopics returns a copy of base for node id, followed by one batch for each topic.
func withTopics(base *lab.Node, id, epoch int32, names ...string) *lab.Node {
	node := base.Clone(id)
	for _, name := range names {
		node.Append(epoch, &metadata.TopicRecord{Name: name})
	}
	return node
}

func openLogs(t *testing.T, nodes []*lab.Node) []*metalog.Log {
	t.Helper()
	return sliceutil.Map(nodes, func(node *lab.Node) *metalog.Log { return node.Log(t) })
}

// In each case, the batch at offset 1 of node 1 is corrupt, and topic a is created at offset 2.
func TestOnlyRecordsThatNoUsableLogHasAreLost(t *testing.T) {
	start := lab.NewNode(1).Elect(1, 1, allVoters...).Append(1, &metadata.NoOpRecord{})
	common := withTopics(start, 1, 1, "a")
	elected := func(leader int32) *lab.Node { return common.Clone(leader).Elect(2, leader, allVoters...) }

	tests := []struct {
		name    string
		damaged *lab.Node
		others  []*lab.Node
		want    string
	}{
		{
			name:    "only a leader change is lost",
			damaged: elected(1),
			others:  []*lab.Node{common.Clone(2), common.Clone(3)},
			want: "Uncommitted metadata records are lost: node 1 had records up to offset 3, " +
				"but the most recent usable metadata log ends at offset 2.",
		},
		{
			name:    "another log has some of the topics",
			damaged: withTopics(common, 1, 1, "b"),
			others:  []*lab.Node{common.Clone(2)},
			want: "Metadata records are lost: node 1 had records up to offset 3, " +
				"but the most recent usable metadata log ends at offset 2. " +
				"The lost records include the creation of topic b. " +
				"Some lost records can still be decoded, and they affect topic b. " +
				"To list those records, run 'kraftctl inspect dump node1 --from 3'.",
		},
		{
			name:    "another log has different records at the same offsets",
			damaged: withTopics(elected(1), 1, 2, "b", "c"),
			others:  []*lab.Node{withTopics(common, 2, 1, "x", "y")},
			want: "Metadata records are lost: node 1 had records up to offset 5, " +
				"but the most recent usable metadata log ends at offset 4. " +
				"The lost records include the creation of topics b, c. " +
				"Some lost records can still be decoded, and they affect topics b, c. " +
				"To list those records, run 'kraftctl inspect dump node1 --from 3'.",
		},
		{
			name:    "a log that is not the most recent has all records",
			damaged: withTopics(common, 1, 1, "b", "c"),
			others:  []*lab.Node{elected(2), withTopics(common, 3, 1, "b", "c")},
		},
		{
			name:    "a snapshot has some of the topics",
			damaged: withTopics(elected(1), 1, 2, "b"),
			others:  []*lab.Node{lab.NewNode(2).StartAt(4).Snapshot(4, 2)},
			want: "Metadata records are lost: node 1 had records up to offset 4, " +
				"but the most recent usable metadata log ends at offset 3. " +
				"The lost records include the creation of topic b. " +
				"Some lost records can still be decoded, and they affect topic b. " +
				"To list those records, run 'kraftctl inspect dump node1 --from 4'.",
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			damaged := test.damaged.FlipBit(test.damaged.Size() - start.Size() + 1)
			_, assessment := readAndAssess(t, openLogs(t, append(test.others, damaged))...)

			paragraphs := assessment.Explain()
			got, _ := sliceutil.Find(paragraphs, func(p string) bool { return strings.Contains(p, "are lost") })
			if got != test.want {
				t.Errorf("paragraph about lost records = %q, want %q; all: %q", got, test.want, paragraphs)
			}
		})
	}
}

// Nodes 2 and 3 have the same records of epoch 1, but node 2 has reached epoch 2.
func TestReplicationByVoterInLaterEpoch(t *testing.T) {
	tests := []struct {
		name        string
		leader      int32 // leader of epoch 1
		wantCertain int64
	}{
		{name: "node 2 wrote the records", leader: 2, wantCertain: 2},
		{name: "node 2 may have fetched the records from a later leader", leader: 3, wantCertain: 0},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			common := lab.NewNode(test.leader).Elect(1, test.leader, allVoters...).Append(1, &metadata.NoOpRecord{})
			_, assessment := readAndAssess(t,
				common.Clone(2).SetQuorumState(2, 1, 1).Log(t),
				common.Clone(3).SetQuorumState(1, test.leader, test.leader).Log(t),
			)
			if got := assessment.Committed; got.Certain != test.wantCertain {
				t.Errorf("Committed = %+v, want Certain = %d", got, test.wantCertain)
			}
		})
	}
}
