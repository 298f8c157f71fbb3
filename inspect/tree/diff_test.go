package tree_test

import (
	"reflect"
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

func TestDiff(t *testing.T) {
	const (
		newFooID    = fooID + 1 // the ID of topic foo after it was recreated
		brokerEpoch = 5
	)
	replicas := []int32{1, 2}
	shrinkISR := func(r *metadata.PartitionChangeRecord) { r.Isr = []int32{1} }

	// Every case is compared with this state: partition foo-0 and broker 1.
	before := replay(foo, partition(fooID, 0, replicas...), broker(1, brokerEpoch))

	tests := []struct {
		name  string
		after *image.Image
		want  []string
	}{
		{
			name:  "same image",
			after: before,
		},
		{
			name: "changed brokers and partitions",
			after: replay(
				foo,
				partition(fooID, 0, replicas...),
				partition(fooID, 1, 2, 1),
				change(fooID, 0, shrinkISR),
				broker(2, brokerEpoch+1),
			),
			want: []string{
				"removed /brokers/1",
				"added /brokers/2",
				"changed /topics/byName/foo/0",
				"added /topics/byName/foo/1",
			},
		},
		{
			name: "recreated topic",
			after: replay(
				&metadata.TopicRecord{Name: "foo", TopicId: uuid(newFooID)},
				partition(newFooID, 0, replicas...),
				broker(1, brokerEpoch),
			),
			want: []string{
				"removed /topics/byName/foo/0", "removed /topics/byName/foo/id", "removed /topics/byName/foo/name",
				"added /topics/byName/foo/0", "added /topics/byName/foo/id", "added /topics/byName/foo/name",
			},
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			var got []string
			for _, c := range tree.Diff(before, test.after) {
				got = append(got, string(c.Operation)+" "+c.Path)
			}
			if !slices.Equal(got, test.want) {
				t.Errorf("Diff() = %q, want %q", got, test.want)
			}
		})
	}
}

func TestDiffOfRecreatedTopicReplacesItsConfiguration(t *testing.T) {
	retention := &metadata.ConfigRecord{
		ResourceType: image.TopicConfig, ResourceName: "foo", Name: "retention.ms", Value: metadata.Str("7"),
	}
	before := replay(foo, retention)
	after := replay(&metadata.TopicRecord{Name: "foo", TopicId: uuid(fooID + 1)}, retention)

	var got []tree.Operation
	for _, c := range tree.Diff(before, after) {
		if c.Path == "/configs/topic/foo/retention.ms" {
			got = append(got, c.Operation)
		}
	}
	if want := []tree.Operation{tree.Removed, tree.Added}; !slices.Equal(got, want) {
		t.Errorf("the changes of retention.ms are %q, want %q", got, want)
	}
}

// TestDiffOfConfigsAndACLsEqualsThatOfTheirNodes checks that skipping equal entries loses no change.
func TestDiffOfConfigsAndACLsEqualsThatOfTheirNodes(t *testing.T) {
	setting := func(resourceType int8, resource, key, value string) metadata.Record {
		return &metadata.ConfigRecord{
			ResourceType: resourceType, ResourceName: resource, Name: key, Value: metadata.Str(value),
		}
	}
	acl := func(id byte, principal string) metadata.Record {
		return &metadata.AccessControlEntryRecord{Id: uuid(id), Principal: principal}
	}
	a := replay(
		setting(image.TopicConfig, "same", "retention.ms", "1"),
		setting(image.TopicConfig, "changed", "retention.ms", "1"),
		setting(image.TopicConfig, "changed", "segment.ms", "1"),
		setting(image.TopicConfig, "extended", "retention.ms", "1"),
		setting(image.BrokerConfig, "", "num.io.threads", "1"),
		acl(1, "User:same"), acl(2, "User:old"), acl(3, "User:removed"),
	)
	b := replay(
		setting(image.TopicConfig, "same", "retention.ms", "1"),
		setting(image.TopicConfig, "changed", "retention.ms", "2"),
		setting(image.TopicConfig, "changed", "segment.ms", "1"),
		setting(image.TopicConfig, "extended", "retention.ms", "1"),
		setting(image.TopicConfig, "extended", "segment.ms", "1"),
		setting(image.TopicConfig, "added", "retention.ms", "1"),
		acl(1, "User:same"), acl(2, "User:new"), acl(4, "User:added"),
	)

	const changeCount = 7
	var want []tree.Change
	for _, path := range []string{"/acls", "/configs"} {
		want = append(want, tree.DiffNodes(path, tree.Root(a).Find(path), tree.Root(b).Find(path))...)
	}
	if got := tree.Diff(a, b); len(got) != changeCount || !reflect.DeepEqual(got, want) {
		t.Errorf("Diff() = %+v, want the %d changes %+v", got, changeCount, want)
	}
}
