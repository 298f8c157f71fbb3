package views

import (
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/image"
)

func TestKeyOfTopicSelectsItsDefault(t *testing.T) {
	img := image.New()
	img.Configs = map[image.Resource]map[string]string{
		{Type: image.BrokerConfig}:            {"log.retention.ms": "60000", "log.retention.bytes": "1"},
		{Type: image.BrokerConfig, Name: "1"}: {"log.cleaner.threads": "2"},
	}
	filter := NewFilter()
	filter.Topic = "orders"
	filter.Names = []string{"retention.ms"}

	var keys []any
	Configs.Select(img, &filter).Rows(func(row []any) { keys = append(keys, row[2]) })
	if want := []any{"log.retention.ms"}; !slices.Equal(keys, want) {
		t.Errorf("retention.ms of a topic selects the keys %q, want %q", keys, want)
	}
}
