package recovery

import (
	"strings"
	"testing"
)

// TestEpochsThatNobodyHas distinguishes a leader that is known, a candidacy of one's own, and an epoch of which nothing more is known.
func TestEpochsThatNobodyHas(t *testing.T) {
	for name, one := range map[string]struct {
		leader, voted int32
		want          string
	}{
		"a leader is known": {2, -1, "According to node 1, the leader of epoch 29 was node 2, but no provided log contains records"},
		"its own candidacy": {-1, 1, "epoch 29, in which node 1 was a candidate"},
		"voted for another": {-1, 2, "epoch 29, which node 1 reached without learning who the leader was"},
		"heard of it alone": {-1, -1, "epoch 29, which node 1 reached without learning who the leader was"},
	} {
		n := newNode(1).elect(1, 1, 1, 2, 3).noop(1, 3).heard(29, one.leader, one.voted, 1, 2, 3)
		words := strings.Join(planned(t, Options{Dead: []int32{2, 3}}, n).Loss.Words, "\n")
		if !strings.Contains(words, one.want) || strings.Count(words, "epoch 29") != 1 {
			t.Errorf("%s: said is\n%s", name, words)
		}
	}
}
