package revival_test

import (
	"reflect"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/revival"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

func retention(value string) *metadata.ConfigRecord {
	record := &metadata.ConfigRecord{ResourceType: image.TopicConfig, ResourceName: "orders", Name: "retention.ms"}
	record.Value.String = value
	record.Value.Valid = true
	return record
}

// TestSkipTo continues a log in which orders has a short retention with a later snapshot.
func TestSkipTo(t *testing.T) {
	same := &metadata.TopicRecord{Name: "orders", TopicId: metadata.UUID{1}}
	recreated := &metadata.TopicRecord{Name: "orders", TopicId: metadata.UUID{2}}
	before := image.New()
	before.Topics.Put(same.TopicId, same.Name, nil)
	short := revival.Configs{"orders": {"retention.ms": "1000"}}

	tests := []struct {
		name      string
		snapshot  []metadata.Record
		isDeleted bool // after the snapshot
		want      revival.Configs
	}{
		{"unchanged", []metadata.Record{same, retention("1000")}, false, revival.Configs{}},
		{"recreated", []metadata.Record{recreated}, false, short},
		{"recreated with a retention", []metadata.Record{recreated, retention("-1")}, false, revival.Configs{}},
		{"deleted later", []metadata.Record{same, retention("1000")}, true, short},
		{"deleted later without its retention", []metadata.Record{same}, true, revival.Configs{}},
	}
	own := revival.NewTracker()
	own.NoteConfig(retention("1000"))
	for _, test := range tests {
		tracker := own.Clone()
		for _, record := range test.snapshot {
			tracker.SkipTo(&metalog.Record{Record: record}, before)
		}
		if test.isDeleted {
			tracker.NoteDeletion("orders")
		}
		if got := tracker.Revived(); !reflect.DeepEqual(got, test.want) {
			t.Errorf("%s: Revived() = %v, want %v", test.name, got, test.want)
		}
	}
}
