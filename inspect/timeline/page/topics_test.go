package page

import (
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/outage"
)

func TestTopicTableStoresEachSetOnce(t *testing.T) {
	table := newTopicTable([]outage.TopicTotal{{Topic: "worst"}})
	got := []int{
		table.addSet([]string{"other", "worst"}, []string{"7", "0-2,5"}),
		table.addSet([]string{"worst", "other"}, []string{"0-2,5", "7"}),
		table.addSet([]string{"worst", "other"}, nil),
		table.addSet(nil, nil),
	}
	if want := []int{0, 0, 1, 2}; !slices.Equal(got, want) {
		t.Errorf("got the indexes %v, want %v", got, want)
	}
	if want := []string{" 0:0-2,5 1:7", " 0: 1:", ""}; !slices.Equal(table.sets, want) {
		t.Errorf("got the sets %q, want %q", table.sets, want)
	}
}
