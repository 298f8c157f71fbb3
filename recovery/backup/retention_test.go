package backup

import (
	"slices"
	"testing"
)

// takeSeries takes the backups in order, and returns the end offsets of those that remain, the oldest first.
func takeSeries(limit int, backups ...*Details) []int64 {
	var stored []*Details // the newest first
	for _, latest := range backups {
		remaining := []*Details{latest}
		for i, decision := range Retain(latest, stored, limit) {
			if decision != Delete {
				remaining = append(remaining, stored[i])
			}
		}
		stored = remaining
	}

	var ends []int64
	for _, details := range slices.Backward(stored) {
		ends = append(ends, details.EndOffset)
	}
	return ends
}

func TestRetain(t *testing.T) {
	at := func(end int64, epoch int32) *Details { return &Details{EndOffset: end, LastEpoch: epoch} }
	other := &Details{ClusterID: "other", EndOffset: 5}
	stale := &Details{EndOffset: 30, LastEpoch: 1, Staleness: "old"}

	tests := []struct {
		name    string
		limit   int
		backups []*Details
		want    []int64
	}{
		{"a growing log", 2, []*Details{at(10, 1), at(20, 1), at(30, 2), at(40, 2)}, []int64{30, 40}},
		{"no limit", 0, []*Details{at(10, 1), at(20, 1), at(30, 1)}, []int64{10, 20, 30}},
		{"another cluster", 1, []*Details{at(10, 1), other, at(20, 1), at(30, 1)}, []int64{5, 30}},
		{"a stale log", 2, []*Details{at(10, 1), at(20, 1), stale, stale}, []int64{10, 20, 30, 30}},
		{"an empty log", 1, []*Details{at(10, 1), at(0, 0), at(0, 0)}, []int64{10, 0, 0}},
		{"a shrunken log", 2, []*Details{at(40, 1), at(50, 1), at(10, 1), at(20, 1)}, []int64{40, 50, 10, 20}},
		{
			"a shrunken log outgrows the old one", 1,
			[]*Details{at(50, 1), at(10, 1), at(30, 1), at(60, 1), at(70, 1), at(80, 1)},
			[]int64{50, 10, 80},
		},
		{
			"an empty log outgrows the old one", 1,
			[]*Details{at(50, 1), at(0, 0), at(60, 1), at(70, 1)},
			[]int64{50, 0, 70},
		},
		{
			"only the epoch shows the new history", 1,
			[]*Details{at(50, 4), at(60, 1), at(70, 5), at(80, 5)},
			[]int64{50, 60, 80},
		},
	}
	for _, tt := range tests {
		if got := takeSeries(tt.limit, tt.backups...); !slices.Equal(got, tt.want) {
			t.Errorf("%s: the backups that end at %v remain, want %v", tt.name, got, tt.want)
		}
	}
}
