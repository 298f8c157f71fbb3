package start_test

import (
	"encoding/json"
	"reflect"
	"testing"

	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/start"
	"github.com/kraftctl/kraftctl/testkit/sampling"
	"github.com/kraftctl/kraftctl/testkit/starts"
)

// TestReportsSurviveJSON checks that encoding and decoding the facts about directories, as a
// backup does, does not change the forecast.
func TestReportsSurviveJSON(t *testing.T) {
	bases, situations := starts.Load(t, "../../testdata/starts")
	for i, s := range situations {
		if !sampling.Includes(i, 3) {
			continue
		}
		t.Run(s.ID, func(t *testing.T) {
			t.Parallel()
			original := situationFacts(t, s, bases)
			decoded := *original
			decoded.Nodes = nil
			for _, node := range original.Nodes {
				data, err := json.Marshal(node.Directories)
				if err != nil {
					t.Fatal(err)
				}
				copied := *node
				copied.Directories = nil
				if err := json.Unmarshal(data, &copied.Directories); err != nil {
					t.Fatal(err)
				}
				decoded.Nodes = append(decoded.Nodes, &copied)
			}

			lists := map[string]check.Suite{"cluster": start.ClusterChecks(), "node": start.NodeChecks()}
			for name, checks := range lists {
				got := check.Run(&decoded, checks)
				want := check.Run(original, checks)
				if !reflect.DeepEqual(got, want) {
					t.Errorf("the %s checks after a round trip =\n%+v\nwant\n%+v", name, got, want)
				}
			}
		})
	}
}
