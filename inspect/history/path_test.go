package history_test

import (
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/history"
	"github.com/kraftctl/kraftctl/internal/testkit/lab"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

func settingOf(resourceType int8, resource, key string) *metadata.ConfigRecord {
	record := &metadata.ConfigRecord{ResourceType: resourceType, ResourceName: resource, Name: key}
	record.Value.String = "1"
	record.Value.Valid = true
	return record
}

func TestEarlyConfigurationByTopicID(t *testing.T) {
	const epoch = 1
	earlier := metadata.UUID{0: 1}
	id := metadata.UUID{0: 2}
	creation := &metadata.TopicRecord{Name: "orders", TopicId: id}
	setting := settingOf(image.TopicConfig, "orders", "retention.ms")
	noOp := &metadata.NoOpRecord{}

	tests := []struct {
		name      string
		between   []metadata.Record // offsets 101 and 102; the settings have offsets 100 and 103
		isCorrupt bool
		to        int64
		want      []int64
	}{
		{name: "older topic", between: []metadata.Record{noOp, noOp}, to: 103, want: []int64{100, 103}},
		{
			name: "reused name", between: []metadata.Record{&metadata.RemoveTopicRecord{TopicId: earlier}, creation},
			to: 103, want: []int64{103},
		},
		{
			name:    "creation after the range",
			between: []metadata.Record{&metadata.RemoveTopicRecord{TopicId: earlier}, creation}, to: 100,
		},
		{name: "unreadable records", between: []metadata.Record{noOp, noOp}, isCorrupt: true, to: 100},
	}
	for _, test := range tests {
		node := lab.NewNode(1).StartAt(100).Append(epoch, setting).Append(epoch, test.between...)
		if test.isCorrupt {
			node.FlipBit(1)
		}
		node.Append(epoch, settingOf(image.TopicConfig, "orders", "segment.ms"))
		node.SnapshotOf([]metadata.Record{creation}, 104, epoch)

		within := metalog.Whole()
		within.To = test.to
		var got []int64
		collect := func(change *history.Change) error {
			if change.Record == "CONFIG_RECORD" {
				got = append(got, change.Offset)
			}
			return nil
		}
		_, err := history.Replay(node.Log(t), "/topics/byId/"+id.String(), within, func(*metalog.Damage) {}, collect)
		if err != nil || !slices.Equal(got, test.want) {
			t.Errorf("%s: got offsets %v and error %v, want %v", test.name, got, err, test.want)
		}
	}
}
