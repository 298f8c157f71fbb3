package quorum

import "testing"

func TestCannotBeBetween(t *testing.T) {
	answer := func(leader, epoch int32, highWatermark int64, voters ...int32) *Status {
		s := &Status{LeaderID: leader, LeaderEpoch: epoch, HighWatermark: highWatermark}
		for _, id := range voters {
			s.Voters = append(s.Voters, Replica{ID: id})
		}
		return s
	}
	before := answer(1, 5, 100, 1, 2, 3)
	after := answer(1, 5, 102, 1, 2, 3, 4)

	tests := []struct {
		name   string
		middle *Status
		want   bool
	}{
		{name: "the same leader", middle: answer(1, 5, 101, 1, 2, 3)},
		{name: "a voter was added", middle: answer(1, 5, 102, 1, 2, 3, 4)},
		{name: "the former leader", middle: answer(2, 4, 90, 1, 2, 3)},
		{name: "the next leader", middle: answer(2, 6, 104, 1, 2, 3, 4)},
		{name: "another log", middle: answer(1, 5, 99, 1, 2, 3), want: true},
		{name: "another epoch of the same node", middle: answer(1, 4, 101, 1, 2, 3), want: true},
		{name: "another leader of the same epoch", middle: answer(2, 5, 101, 1, 2, 3), want: true},
		{name: "other voters", middle: answer(7, 2, 101, 7), want: true},
	}
	for _, test := range tests {
		if got := cannotBeBetween(before, test.middle, after); got != test.want {
			t.Errorf("%s: cannotBeBetween = %t, want %t", test.name, got, test.want)
		}
	}
}
