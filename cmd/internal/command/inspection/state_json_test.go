package inspection

import (
	"io"
	"reflect"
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

// TestEveryFieldOfAPartitionIsShown varies each field of a partition. It fails for a new field until
// the comparison of states, the tree and the JSON all have it.
func TestEveryFieldOfAPartitionIsShown(t *testing.T) {
	original := image.Partition{Replicas: []int32{1}}
	stateOf := func(p image.Partition) *image.Image {
		img := image.New()
		img.Topics.Put(metadata.UUID{1}, "orders", []image.Partition{p})
		return img
	}
	jsonOf := func(p image.Partition) string {
		var out strings.Builder
		if err := encode.Indented(&out, new(treeEncoder).value(topicNode([]image.Partition{p}))); err != nil {
			t.Fatal(err)
		}
		return out.String()
	}

	for field := range reflect.TypeFor[image.Partition]().Fields() {
		changed := original
		switch value := reflect.ValueOf(&changed).Elem().FieldByName(field.Name).Addr().Interface().(type) {
		case *int32:
			*value = 1
		case *int8:
			*value = 1
		case *[]int32:
			*value = []int32{2}
		case *[]metadata.UUID:
			*value = []metadata.UUID{{2}}
		default:
			t.Fatalf("cannot vary the field %s of type %s", field.Name, field.Type)
		}

		// The ID is the name of the partition's node instead of one of its fields.
		if field.Name != "ID" && reflect.DeepEqual(tree.PartitionFields(&changed), tree.PartitionFields(&original)) {
			t.Errorf("tree.PartitionFields does not show %s", field.Name)
		}
		if len(tree.Diff(stateOf(original), stateOf(changed))) == 0 {
			t.Errorf("tree.Diff does not notice a difference in %s; see samePartition", field.Name)
		}
		if jsonOf(changed) == jsonOf(original) {
			t.Errorf("partitionEncoder does not show %s", field.Name)
		}
	}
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
