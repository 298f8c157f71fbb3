package reconcile_test

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/recovery/reconcile"
)

func TestPartitionEndTextRoundTrip(t *testing.T) {
	// The format is PARTITION:END_OFFSET:LEADER_EPOCH:BROKERS. The end offset does not fit
	// in 32 bits, and the epoch -1 stands for a log without records.
	const text = "7:5000000000:-1:4,5"

	var end reconcile.PartitionEnd
	if err := end.UnmarshalText([]byte(text)); err != nil {
		t.Fatalf("UnmarshalText(%q) = %v, want nil", text, err)
	}
	found, exists := reconcile.Ends{"orders": {end}}.Find("orders", 7)
	if !exists {
		t.Fatalf("Find did not return partition 7 of %q", text)
	}

	wantPosition := reconcile.Position{LeaderEpoch: -1, EndOffset: 5_000_000_000}
	if found.Position() != wantPosition {
		t.Errorf("Position() = %v, want %v", found.Position(), wantPosition)
	}
	wantLeaders := []int32{4, 5}
	if !slices.Equal(found.PossibleLeaders(), wantLeaders) {
		t.Errorf("PossibleLeaders() = %v, want %v", found.PossibleLeaders(), wantLeaders)
	}

	got, err := end.MarshalText()
	if err != nil {
		t.Fatalf("MarshalText() failed: %v", err)
	}
	if string(got) != text {
		t.Errorf("MarshalText() = %q, want %q", got, text)
	}
}

func TestPartitionEndRejectsInvalidText(t *testing.T) {
	tests := map[string]string{
		"empty":              "",
		"too few fields":     "0:1:2",
		"too many fields":    "0:1:2:3:4:5",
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

// Every node decodes the ends of all partitions, and few lists of leaders are distinct.
func TestDecodedEndsShareTheirLeaders(t *testing.T) {
	const encoded = `{"a":["0:5:1:1,2","1:6:1:3"],"b":["0:7:2:1,2:4"],"c":[],"d":null}`
	var ends reconcile.Ends
	if err := json.Unmarshal([]byte(encoded), &ends); err != nil {
		t.Fatal(err)
	}

	// The hash of a plan depends on the round trip.
	if got, err := json.Marshal(ends); err != nil || string(got) != encoded {
		t.Errorf("Marshal() = %s, %v, want %s", got, err, encoded)
	}
	if &ends["a"][0].PossibleLeaders()[0] != &ends["b"][0].PossibleLeaders()[0] {
		t.Error("a-0 and b-0 have separate copies of the leaders [1,2], want one list")
	}
}
