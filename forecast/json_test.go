package forecast_test

import (
	"encoding/json"
	"reflect"
	"testing"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/forecast"
	"github.com/kraftctl/kraftctl/internal/testkit/starts"
)

// TestReportsSurviveJSON checks that encoding and decoding the facts does not change the
// forecast.
func TestReportsSurviveJSON(t *testing.T) {
	bases, situations := starts.Load(t, "../testdata/starts")
	for _, s := range situations {
		t.Run(s.ID, func(t *testing.T) {
			t.Parallel()
			original := situationFacts(t, s, bases)
			data, err := json.Marshal(original)
			if err != nil {
				t.Fatal(err)
			}
			var decoded collect.Cluster
			if err := json.Unmarshal(data, &decoded); err != nil {
				t.Fatal(err)
			}

			for _, command := range []forecast.Command{forecast.Preflight, forecast.Ensure} {
				got := forecast.Run(&decoded, command)
				want := forecast.Run(original, command)
				if !reflect.DeepEqual(got, want) {
					t.Errorf("Run(%v) after a round trip =\n%+v\nwant\n%+v", command, got, want)
				}
			}
		})
	}
}
