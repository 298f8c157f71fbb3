package timeline_test

import (
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

// logWithUncleanElection returns a log in which broker 1 was fenced, and broker 2 was then elected uncleanly.
func logWithUncleanElection() *lab.Node {
	topic := metadata.UUID{1}
	election := metadata.NewPartitionChangeRecord()
	election.TopicId = topic
	election.PartitionId = 0
	election.Leader = 2
	election.Isr = []int32{2}

	return lab.NewNode(1).Elect(1, 1, 1).Append(1,
		&metadata.RegisterBrokerRecord{BrokerId: 1},
		&metadata.RegisterBrokerRecord{BrokerId: 2},
		&metadata.TopicRecord{Name: "orders", TopicId: topic},
		&metadata.PartitionRecord{TopicId: topic, Leader: 1, Replicas: []int32{1, 2}, Isr: []int32{1}},
	).Append(1, &metadata.FenceBrokerRecord{Id: 1}).Append(1, election)
}

func TestRecentCoversTheLastHourOfABusyLog(t *testing.T) {
	burst := slices.Repeat([]metadata.Record{&metadata.NoOpRecord{}}, 210_000)
	for _, isRecent := range []bool{true, false} {
		// The records of a batch share its time, and each further offset of a lab log takes a second.
		node := logWithUncleanElection().Append(1, burst...)
		if !isRecent {
			node.Append(1, &metadata.NoOpRecord{})
		}
		log := node.Log(t)
		state, _, err := image.LoadSkippingDamage(log, image.End)
		if err != nil {
			t.Fatal(err)
		}

		recent, err := timeline.ReadRecent(log, state.Provenance)
		if err != nil {
			t.Fatal(err)
		}
		if got := recent.MayLackElections(state); got == isRecent {
			t.Errorf("election in the last hour %t: MayLackElections = %t, want %t", isRecent, got, !isRecent)
		}
		if !isRecent {
			if recent, err = timeline.ReadRecentFrom(log, state.Provenance, 0); err != nil {
				t.Fatal(err)
			}
		}
		if got := recent.Elections; len(got) != 1 || !slices.Equal(got[0].Absent, []int32{1}) {
			t.Errorf("election in the last hour %t: got %+v, want one election without broker 1", isRecent, got)
		}
	}
}
