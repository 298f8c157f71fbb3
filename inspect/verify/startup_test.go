package verify_test

import (
	"testing"

	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/internal/testkit/corpus"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// TestForecast compares the forecast for damaged directories with what a real Kafka
// controller did when it was started on them.
func TestForecast(t *testing.T) {
	const dir = "node/" + metalog.PartitionDir
	files := corpus.Load(t, "testdata", "startup-damage")

	for _, observed := range corpus.Corruptions {
		t.Run(observed.Name, func(t *testing.T) {
			log, err := metalog.OpenLog(observed.Apply(files), dir, dir)
			if err != nil {
				t.Fatal(err)
			}
			forecast, err := verify.Forecast(log, verify.Log(log).Files)
			if err != nil {
				t.Fatal(err)
			}

			starts := forecast.Failure == ""
			if starts != observed.Starts {
				t.Fatalf("got forecast %q, want starts = %t", forecast, observed.Starts)
			}
			if !starts {
				return
			}
			if forecast.End != observed.EndOffset {
				t.Errorf("got end offset %d, want %d", forecast.End, observed.EndOffset)
			}
			if got := forecast.State.Topics.Len(); got != observed.Topics {
				t.Errorf("got %d topics, want %d", got, observed.Topics)
			}
		})
	}
}
