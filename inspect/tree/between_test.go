package tree_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

func settingOf(resourceType int8, resource, key string) *metadata.ConfigRecord {
	record := &metadata.ConfigRecord{ResourceType: resourceType, ResourceName: resource, Name: key}
	record.Value.String = "1"
	record.Value.Valid = true
	return record
}

func TestBetweenIncludesConfiguration(t *testing.T) {
	first := metadata.UUID{0: 1}
	second := metadata.UUID{0: 2}
	from := replay(&metadata.TopicRecord{Name: "orders", TopicId: first}, settingOf(image.TopicConfig, "orders", "a"))
	to := replay(&metadata.TopicRecord{Name: "orders", TopicId: second}, settingOf(image.TopicConfig, "orders", "b"),
		settingOf(image.BrokerConfig, "1", "c"), settingOf(image.BrokerConfig, "12", "d"))

	for path, want := range map[string][]string{
		"topic/orders":                    {"removed /configs/topic/orders/a", "added /configs/topic/orders/b"},
		"/topics/byId/" + first.String():  {"removed /configs/topic/orders/a"},
		"/topics/byId/" + second.String(): {"added /configs/topic/orders/b"},
		"broker/1":                        {"added /configs/broker/1/c"},
		"topic/orders/0":                  nil,
	} {
		var got []string
		for change := range tree.Between(from, to, tree.ExpandPath(path)) {
			if tree.IsAtOrBelow(change.Path, "/configs") {
				got = append(got, describeChange(change))
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("Between(%q) = %q, want %q", path, got, want)
		}
	}
}

func describeChange(change tree.Change) string {
	return fmt.Sprintf("%s %s", change.Operation, change.Path)
}
