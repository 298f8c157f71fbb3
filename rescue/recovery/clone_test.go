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

// TestCloneHasNewIdentity checks that a seed with a new cluster ID shares no ID or
// address with the original cluster, and can be planned although no voter is dead.
func TestCloneHasNewIdentity(t *testing.T) {
	tests := []struct {
		name  string
		nodes []*node
		mode  Mode
	}{
		{name: "static", nodes: staticQuorumOfThree(), mode: Static},
		{name: "dynamic", nodes: dynamicQuorumOfThree(), mode: Standalone},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			opts := Options{
				Node:      -1,
				ClusterID: otherCluster,
				Endpoints: []Endpoint{newEndpoint(1, "CONTROLLER", "staging", 9093)},
			}

			p := mustPlan(t, opts, test.nodes[0])
			data, err := fs.ReadFile(seedFiles(t, p), metaprops.Name)
			if err != nil {
				t.Fatal(err)
			}

			props, err := metaprops.Parse(data)
			if err != nil {
				t.Fatal(err)
			}
			hasNewDirectoryID := props.DirectoryID != nil && *props.DirectoryID != directoryOf(1)
			if props.ClusterID != otherCluster || props.NodeID != 1 || !hasNewDirectoryID {
				t.Fatalf("want node 1 of cluster %s with a new directory ID, got:\n%s", otherCluster, data)
			}
			if p.Mode != test.mode || p.CopyOf != labCluster || p.ClusterID != otherCluster {
				t.Errorf("got mode %s for clone %s of %s, want mode %s for clone %s of %s", p.Mode, p.ClusterID,
					p.CopyOf, test.mode, otherCluster, labCluster)
			}

			voters := p.Seed.Voters
			if len(voters) != 1 || voters[0].DirectoryID != props.DirectoryID.String() ||
				voters[0].Endpoints[0].Host != "staging" {
				t.Errorf("voters = %+v, want only directory %s on host staging", voters, props.DirectoryID)
			}

			text := strings.Join(commandLines(p), "\n")
			if strings.Contains(text, "c1:") || !strings.Contains(text, "staging:9093") {
				t.Errorf("want commands that use staging:9093 instead of c1, got:\n%s", text)
			}
		})
	}
}

func TestCloneRejectsInvalidOptions(t *testing.T) {
	tests := map[string]Options{
		"must differ from the ID of the original cluster": {ClusterID: labCluster, Node: -1},
		"address of the new voter (node 1) is unknown":    {ClusterID: otherCluster, Node: -1},
	}

	for want, opts := range tests {
		_, err := NewPlan(copiesOf(t, dynamicQuorumOfThree()[0]), opts)
		var refusal *fault.Error
		if !errors.As(err, &refusal) || refusal.Code != fault.Usage || !strings.Contains(err.Error(), want) {
			t.Errorf("%v; want %q", err, want)
		}
	}
}
