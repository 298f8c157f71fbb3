package inspection

import (
	"io"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/internal/encode"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// topicNode returns the directory of a topic with the given partitions.
func topicNode(partitions []image.Partition) *tree.Node {
	img := image.New()
	img.Topics.Put(metadata.UUID{1}, "orders", partitions)
	return tree.Root(img).Find("/topics/byName/orders")
}

// encodeNode returns the JSON encoding of node, followed by its YAML encoding.
func encodeNode(t *rapid.T, node *tree.Node) string {
	t.Helper()
	var out strings.Builder
	value := new(treeEncoder).value(node)
	if err := encode.Indented(&out, value); err != nil {
		t.Fatalf("cannot encode the node as JSON: %v", err)
	}
	if err := encode.YAML(&out, value); err != nil {
		t.Fatalf("cannot encode the node as YAML: %v", err)
	}
	return out.String()
}

// TestTopicEncodingMatchesTree checks that the fast path for topics produces the same JSON
// and YAML as the generic walk through the tree.
func TestTopicEncodingMatchesTree(t *testing.T) {
	partition := rapid.Make[image.Partition]()
	partitions := rapid.SliceOfDistinct(partition, func(p image.Partition) int32 { return p.ID })

	rapid.Check(t, func(t *rapid.T) {
		topic := topicNode(partitions.Draw(t, "partitions"))

		// This node has the same children, but is not recognized as a topic.
		plainDirectory := tree.Dir(topic.Names, topic.Child)
		got := encodeNode(t, topic)
		want := encodeNode(t, plainDirectory)
		if got != want {
			t.Fatalf("the topic is encoded as:\n%s\nwant the encoding of a plain directory:\n%s", got, want)
		}
	})
}

func TestTopicEncodingDoesNotAllocateForEachPartition(t *testing.T) {
	partitions := make([]image.Partition, 100)
	for i := range partitions {
		partitions[i] = image.Partition{
			ID:          int32(i),
			Epoch:       1000, // large enough to allocate if it is stored in an interface
			Replicas:    []int32{1, 2},
			ISR:         []int32{1},
			Directories: []metadata.UUID{{1}, {2}},
		}
	}
	topic := topicNode(partitions)

	const runs = 3
	allocs := testing.AllocsPerRun(runs, func() {
		if err := encode.Indented(io.Discard, new(treeEncoder).value(topic)); err != nil {
			t.Fatal(err)
		}
	})

	// The limit allows a fixed overhead, but not one allocation for each partition.
	if limit := len(partitions) / 2; int(allocs) > limit {
		t.Errorf("encoding %d partitions allocated %v times, want at most %d", len(partitions), allocs, limit)
	}
}
