package outage

import (
	"slices"
	"testing"
)

func TestBrokenLinks(t *testing.T) {
	type pair struct{ leader, follower int32 }
	tests := []struct {
		name           string
		pairs          []pair
		common, others []int32
		isMutual       bool
	}{
		{name: "no pair"},
		{"isolated broker", []pair{{5, 4}, {5, 6}, {4, 5}, {6, 5}}, []int32{5}, []int32{4, 6}, true},
		{"isolated broker with few partitions", []pair{{5, 4}, {6, 5}}, []int32{5}, []int32{4, 6}, true},
		{"broken link", []pair{{5, 4}, {4, 5}}, []int32{4, 5}, nil, true},
		{"one direction", []pair{{5, 4}, {5, 4}}, []int32{4, 5}, nil, false},
		{"slow follower", []pair{{4, 5}, {6, 5}}, []int32{5}, []int32{4, 6}, false},
		{"unreachable leader", []pair{{5, 4}, {5, 6}}, []int32{5}, []int32{4, 6}, false},
		{"all brokers lag", []pair{{4, 5}, {5, 6}, {6, 4}}, nil, []int32{4, 5, 6}, false},
		{"unknown leader", []pair{{NoNode, 5}, {5, 5}}, []int32{5}, nil, false},
	}
	for _, test := range tests {
		// The result must not depend on how the pairs are divided among incidents that merge.
		for split := range len(test.pairs) + 1 {
			var got, later BrokenLinks
			for _, p := range test.pairs[:split] {
				got.Add(p.leader, p.follower)
			}
			for _, p := range test.pairs[split:] {
				later.Add(p.leader, p.follower)
			}
			got.merge(&later)

			if !slices.Equal(got.Common, test.common) || !slices.Equal(got.Others(), test.others) ||
				got.IsMutual() != test.isMutual {
				t.Errorf("%s, split at %d: got %+v, want the common brokers %v, the others %v, and mutual: %t",
					test.name, split, got, test.common, test.others, test.isMutual)
			}
		}
	}
}
