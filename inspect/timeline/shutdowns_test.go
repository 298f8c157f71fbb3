package timeline_test

import (
	"testing"

	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

func TestAddOlderShutdowns(t *testing.T) {
	// Broker 2 began its shutdown at offset 1704, and broker 1 at offset 1781.
	log := lab.Logs(t, corpusDir, "snapshots", "4.3.1")["node1"]
	state, _, err := image.LoadSkippingDamage(log, image.End)
	if err != nil {
		t.Fatal(err)
	}
	check := func(broker int32, wantOffset int64, wantUpperBound bool) {
		t.Helper()
		recent := &timeline.Recent{}
		if err := recent.AddOlderShutdowns(log, state); err != nil {
			t.Fatal(err)
		}
		got, _ := recent.ShutdownOf(state.Brokers[broker])
		if got.Offset != wantOffset || got.IsUpperBound != wantUpperBound || got.Time <= 0 {
			t.Errorf("ShutdownOf(%d) = %+v, want offset %d and IsUpperBound=%t",
				broker, got, wantOffset, wantUpperBound)
		}
	}
	check(2, 1704, false)

	// Retention deletes the record of the first shutdown.
	shortened := *log
	shortened.Segments = log.Segments[len(log.Segments)-1:]
	shortened.Snapshots = log.Snapshots[len(log.Snapshots)-1:]
	log = &shortened
	check(1, 1781, false)
	check(2, 2110, true)
}
