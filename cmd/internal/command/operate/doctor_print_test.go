package operate

import (
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
)

func TestMergeByReason(t *testing.T) {
	notChecked := []finding.Skipped{
		{What: "the disks", Because: "a:9092 did not respond within 1s; increase --timeout", NeedsMoreTime: true},
		{What: "the ACLs", Because: "the Describe permission is missing"},
		{What: "the users", Because: "the Describe permission is missing"},
		{What: "the limits", Because: "b:9092 did not respond within 5s; increase --timeout", NeedsMoreTime: true},
		{What: "the changes", Because: "c:9093 did not respond within 5s; increase --timeout", NeedsMoreTime: true},
	}

	var got []string
	for _, skipped := range mergeByReason(notChecked) {
		got = append(got, skipped.What)
	}
	want := []string{"the disks; the limits; the changes", "the ACLs; the users"}
	if !slices.Equal(got, want) {
		t.Errorf("mergeByReason(%v) lists %q, want %q", notChecked, got, want)
	}
}
