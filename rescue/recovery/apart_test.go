package recovery

import (
	"errors"
	"io/fs"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/metaprops"
)

const otherCluster = "BBBBBBBBQACAAAAAAAAAAg"

// A copy has nothing by which the original would take it for one of its nodes, and is made although the original's voters live.
func TestACopyHasAnIdentityOfItsOwn(t *testing.T) {
	for _, test := range []struct {
		name  string
		nodes []*node
		mode  Mode
	}{{"static", quorumOfThree(), Static}, {"dynamic", dynamicOfThree(), Standalone}} {
		t.Run(test.name, func(t *testing.T) {
			opts := Options{Node: -1, ClusterID: otherCluster, Endpoints: []Endpoint{{1, "CONTROLLER", "staging", 9093}}}
			p := planned(t, opts, test.nodes[0])
			data, err := fs.ReadFile(made(t, p), metaprops.Name)
			if err != nil {
				t.Fatal(err)
			}
			props, err := metaprops.Parse(data)
			if err != nil || props.ClusterID != otherCluster || props.NodeID != 1 || props.DirectoryID == nil || *props.DirectoryID == directoryOf(1) {
				t.Errorf("%v\n%s", err, data)
			}
			if p.Mode != test.mode || p.CopyOf != labCluster || p.ClusterID != otherCluster || len(p.Seed.Voters) != 1 ||
				p.Seed.Voters[0].DirectoryID != props.DirectoryID.String() || p.Seed.Voters[0].Endpoints[0].Host != "staging" {
				t.Errorf("%+v", p)
			}
			if text := strings.Join(commands(p), "\n"); strings.Contains(text, "c1:") || !strings.Contains(text, "staging:9093") {
				t.Errorf("the steps name the original:\n%s", text)
			}
		})
	}
}

func TestWhatACopyIsRefusedFor(t *testing.T) {
	for want, opts := range map[string]Options{
		"must differ from the ID of the original cluster": {ClusterID: labCluster, Node: -1},
		"address of the new voter (node 1) is unknown":    {ClusterID: otherCluster, Node: -1},
	} {
		_, err := NewPlan(copiesOf(t, dynamicOfThree()[0]), opts)
		var refusal *fault.Error
		if !errors.As(err, &refusal) || refusal.Code != fault.Usage || !strings.Contains(err.Error(), want) {
			t.Errorf("%v; want %q", err, want)
		}
	}
}
