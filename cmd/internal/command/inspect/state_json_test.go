package inspect

import (
	"errors"
	"io"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/internal/encode"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// topicNode returns the directory of a topic with the given partitions.
func topicNode(partitions []image.Partition) *image.Node {
	img := image.New()
	img.Topics.Put(metadata.UUID{1}, "orders", partitions)
	return img.Root().Find("/topics/byName/orders")
}

// TestTopicEncodingMatchesTree checks that the fast path for topics produces the same JSON
// and YAML as the generic walk through the tree.
func TestTopicEncodingMatchesTree(t *testing.T) {
	partition := rapid.Make[image.Partition]()
	partitions := rapid.SliceOfDistinct(partition, func(p image.Partition) int32 { return p.ID })

	rapid.Check(t, func(t *rapid.T) {
		encoded := func(node *image.Node) string {
			var out strings.Builder
			value := new(treeEncoder).value(node)
			if err := errors.Join(encode.Indented(&out, value), encode.YAML(&out, value)); err != nil {
				t.Fatal(err)
			}
			return out.String()
		}

		topic := topicNode(partitions.Draw(t, "partitions"))
		plainDirectory := image.Dir(topic.Names, topic.Child)
		got := encoded(topic)
		want := encoded(plainDirectory)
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
			Epoch:       1000,
			Replicas:    []int32{1, 2},
			ISR:         []int32{1},
			Directories: []metadata.UUID{{1}, {2}},
		}
	}
	topic := topicNode(partitions)

	allocs := testing.AllocsPerRun(3, func() {
		if err := encode.Indented(io.Discard, new(treeEncoder).value(topic)); err != nil {
			t.Fatal(err)
		}
	})
	if limit := len(partitions) / 2; int(allocs) > limit {
		t.Errorf("encoding %d partitions allocated %v times, want at most %d", len(partitions), allocs, limit)
	}
}
