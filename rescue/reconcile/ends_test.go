package reconcile_test

import (
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/rescue/reconcile"
)

func TestPartitionEndText(t *testing.T) {
	const text = "7:5000000000:-1:4,5"

	var end reconcile.PartitionEnd
	if err := end.UnmarshalText([]byte(text)); err != nil {
		t.Fatal(err)
	}
	found, exists := reconcile.Ends{"orders": {end}}.Find("orders", 7)
	want := reconcile.Position{LeaderEpoch: -1, EndOffset: 5_000_000_000}
	if !exists || found.Position() != want || !slices.Equal(found.PossibleLeaders(), []int32{4, 5}) {
		t.Errorf("%s has end %v and leaders %v, want %v and [4 5]",
			text, found.Position(), found.PossibleLeaders(), want)
	}
	if got, err := end.MarshalText(); err != nil || string(got) != text {
		t.Errorf("MarshalText() = %q, %v; want %q", got, err, text)
	}

	for _, invalid := range []string{"", "0:1:2", "0:1:2:3:4", "x:1:2:3", "0::2:3", "0:1:5000000000:3", "0:1:2:3,x"} {
		if err := end.UnmarshalText([]byte(invalid)); err == nil {
			t.Errorf("UnmarshalText(%q) = nil, want an error", invalid)
		}
	}
}
