package timeline

import "testing"

func TestRecentMarksOnlyUnplannedElectionsOfLastKnownLeader(t *testing.T) {
	const recovered = RecoveryEpochStep
	tests := []struct {
		name                       string
		format                     string
		outageEpoch, electionEpoch int32
		want                       bool
	}{
		{"after a crash", lastKnownLeaderFormat, 3, 4, true},
		{"on request", outOfSyncLeaderFormat, 3, 4, false},
		{"planned by a recovery", lastKnownLeaderFormat, recovered, recovered + 1, false},
		{"after a crash of a recovered cluster", lastKnownLeaderFormat, recovered + 1, recovered + 2, true},
	}
	for _, test := range tests {
		q := queue{subjects: map[foldKey]*subject{}}
		isMarked := q.subjectFor(foldKey{kind: LeaderUnclean, format: test.format}).electsLastKnownLeader

		summary := newRecentSummary(0)
		summary.add(&Event{Kind: PartitionOffline, Epoch: test.outageEpoch})
		summary.add(&Event{Kind: LeaderUnclean, Epoch: test.electionEpoch, electsLastKnownLeader: isMarked})
		if got := summary.result().Changes[0].ElectsLastKnownLeader; got != test.want {
			t.Errorf("%s: ElectsLastKnownLeader = %t, want %t", test.name, got, test.want)
		}
	}
}
