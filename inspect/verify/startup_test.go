package verify_test

import (
	"testing"

	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/internal/testkit/corpus"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// TestForecast compares what is said of Kafka's start on damaged directories with what Kafka did.
func TestForecast(t *testing.T) {
	files := corpus.Load(t, "testdata", "startup-damage")
	for _, c := range corpus.SpoiledDirectories {
		log, err := metalog.OpenLog(c.Spoil(files), "node/"+metalog.PartitionDir, "node/"+metalog.PartitionDir)
		if err != nil {
			t.Fatal(err)
		}
		report := verify.Log(log)
		s, err := verify.Forecast(log, report.Files)
		if err != nil {
			t.Fatalf("%s: %v", c.Name, err)
		}
		if starts := s.Stops == ""; starts != c.Starts || starts && (s.End != c.End || s.State.Topics.Len() != c.Topics) {
			t.Errorf("%s: it %v, with %d topics; Kafka: started %t, went on at offset %d with %d topics", c.Name, s, s.State.Topics.Len(), c.Starts, c.End, c.Topics)
		}
	}
}
