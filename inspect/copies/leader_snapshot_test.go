package copies_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

func TestRejoinAdvice(t *testing.T) {
	snapshot := &copies.LeaderSnapshot{NewerReplicas: map[int32][]string{4: {"orders-0"}}}
	tests := []struct {
		name   string
		rejoin copies.Rejoin
		want   *risky.Procedure
	}{
		{"all replicas", copies.Rejoin{NodeID: 5, Snapshot: snapshot}, risky.RefetchMetadataLog},
		{"newer replica", copies.Rejoin{NodeID: 4, Snapshot: snapshot}, risky.CopyLeaderMetadataLog},
		{"unknown node", copies.Rejoin{NodeID: -1, Snapshot: snapshot}, risky.CopyLeaderMetadataLog},
		{"unknown snapshot", copies.Rejoin{NodeID: 5}, risky.CopyLeaderMetadataLog},
	}
	for _, test := range tests {
		if got := test.rejoin.Advice(true).Procedures; !slices.Equal(got, []string{test.want.Name}) {
			t.Errorf("%s: the procedures are %v, want %s", test.name, got, test.want.Name)
		}
		if got := test.rejoin.Advice(false); len(got.Commands()) > 0 {
			t.Errorf("%s: the leader lacks the node's history, but the advice is: %s", test.name, got)
		}
	}
}

// A corrupt batch may assign a replica, so the snapshot is not known to have every replica.
func TestCorruptLeaderLogHasUnknownSnapshot(t *testing.T) {
	const epoch, broker = 1, 4
	orders := &metadata.TopicRecord{Name: "orders", TopicId: metadata.UUID{1}}
	replica := &metadata.PartitionRecord{TopicId: orders.TopicId, Replicas: []int32{broker}}
	leader := lab.NewNode(1).StartAt(100).SnapshotOf([]metadata.Record{orders}, 100, epoch).
		Append(epoch, replica).FlipBit(1).
		Append(epoch, &metadata.NoOpRecord{}).Log(t)

	if got, err := copies.ReadLeaderSnapshot(leader); !errors.As(err, new(*metalog.Damage)) {
		t.Errorf("ReadLeaderSnapshot() = %+v, %v; want damage", got, err)
	}

	both, err := copies.Read([]*metalog.Log{leader, lab.NewNode(broker).Log(t)})
	if err != nil {
		t.Fatal(err)
	}
	got, err := copies.CompareWithLeader(both[0], both[1])
	if err != nil || got.Snapshot != nil {
		t.Errorf("CompareWithLeader() has the snapshot %+v and the error %v, want neither", got.Snapshot, err)
	}
}
