package partitions

import (
	"testing"

	"github.com/kraftctl/kraftctl/kraft/image"
)

func TestLedLastEpoch(t *testing.T) {
	const broker, epoch, none = 4, 5, image.NoLeader
	self := []int32{broker}
	tests := []struct {
		name      string
		partition image.Partition
		want      bool
	}{
		{"still the leader", image.Partition{Leader: broker, LeaderEpoch: 5, ISR: []int32{4, 6}}, true},
		{"leader of a later epoch", image.Partition{Leader: broker, LeaderEpoch: 6, ISR: self}, false},
		{"follower", image.Partition{Leader: 6, LeaderEpoch: 5, ISR: []int32{4, 6}}, false},
		{"last member of the ISR", image.Partition{Leader: none, LeaderEpoch: 6, ISR: self}, true},
		{"last known leader", image.Partition{Leader: none, LeaderEpoch: 6, LastKnownELR: self}, true},
		{"elected after it had crashed", image.Partition{Leader: none, LeaderEpoch: 7, ISR: self}, false},
		{"only eligible", image.Partition{Leader: none, LeaderEpoch: 6, ELR: self, LastKnownELR: []int32{6}}, false},
	}
	for _, test := range tests {
		if got := ledLastEpoch(broker, &test.partition, epoch); got != test.want {
			t.Errorf("%s: ledLastEpoch(%d, %+v, %d) = %t, want %t",
				test.name, broker, test.partition, epoch, got, test.want)
		}
	}
}
