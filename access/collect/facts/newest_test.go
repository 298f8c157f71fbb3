package facts

import (
	"testing"

	"github.com/kraftctl/kraftctl/inspect/load/survey"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// A log without its snapshot can be the longest, but its state is a fraction of the metadata.
func TestNewestMetadataSkipsALogThatCannotBeLoaded(t *testing.T) {
	intact := &MetadataLog{EndOffset: 10, State: &Metadata{image.New()}}
	corrupt := &MetadataLog{
		EndOffset: 20,
		State:     &Metadata{image.New()},
		Survey:    survey.Result{Obstacles: []survey.Obstacle{{Effect: survey.Breaks}}, CorruptionIsFatal: true},
	}

	cluster := &Cluster{Nodes: []*Node{{MetadataLog: Observe(corrupt)}}}
	if cluster.NewestMetadata() != nil {
		t.Error("NewestMetadata() is the state of the corrupt log, want nil")
	}

	cluster.Nodes = append(cluster.Nodes, &Node{MetadataLog: Observe(intact)})
	if cluster.NewestMetadata() != intact.State.Image {
		t.Error("NewestMetadata() is not the state of the intact log")
	}
}
