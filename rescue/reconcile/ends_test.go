package reconcile_test

import (
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/rescue/reconcile"
)

func TestPartitionEndTextRoundTrip(t *testing.T) {
	// The format is PARTITION:END_OFFSET:LEADER_EPOCH:LEADERS.
	const text = "7:5000000000:-1:4,5"

	var end reconcile.PartitionEnd
	if err := end.UnmarshalText([]byte(text)); err != nil {
		t.Fatal(err)
	}
	found, exists := reconcile.Ends{"orders": {end}}.Find("orders", 7)
	if !exists {
		t.Fatalf("Find did not return partition 7 of %q", text)
	}
	want := reconcile.Position{LeaderEpoch: -1, EndOffset: 5_000_000_000}
	if found.Position() != want {
		t.Errorf("Position() = %v, want %v", found.Position(), want)
	}
	if want := []int32{4, 5}; !slices.Equal(found.PossibleLeaders(), want) {
		t.Errorf("PossibleLeaders() = %v, want %v", found.PossibleLeaders(), want)
	}
	if got, err := end.MarshalText(); err != nil || string(got) != text {
		t.Errorf("MarshalText() = %q, %v; want %q", got, err, text)
	}
}

func TestPartitionEndRejectsInvalidText(t *testing.T) {
	tests := map[string]string{
		"empty":              "",
		"too few fields":     "0:1:2",
		"too many fields":    "0:1:2:3:4",
		"invalid partition":  "x:1:2:3",
		"missing end offset": "0::2:3",
		"epoch out of range": "0:1:5000000000:3",
		"invalid leader":     "0:1:2:3,x",
	}

	for name, text := range tests {
		t.Run(name, func(t *testing.T) {
			var end reconcile.PartitionEnd
			if err := end.UnmarshalText([]byte(text)); err == nil {
				t.Errorf("UnmarshalText(%q) = nil, want an error", text)
			}
		})
	}
}
