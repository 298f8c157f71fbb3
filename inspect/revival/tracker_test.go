package revival_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/revival"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

func fileNamed(name string) *metalog.File { return &metalog.File{Name: metalog.ParseName(name)} }

func TestTracker(t *testing.T) {
	// Each step concerns the same topic. KEY=VALUE sets a config, and KEY= deletes it.
	tests := []struct{ name, snapshot, log, want string }{
		{"recreated", "", "create a=1 create", "map[orders:map[a:1]]"},
		{"configured after the snapshot", "", "a=1 create", "map[orders:map[a:1]]"},
		{"recreated twice", "", "create a=1 create b=2 create", "map[orders:map[a:1 b:2]]"},
		{"one key replaced", "", "create a=1 b=2 create a=3", "map[orders:map[b:2]]"},
		{"overridden and deleted", "", "create a=1 create a=2 a=", "map[]"},
		{"deleted before the topic", "", "create a=1 a= create", "map[]"},
		{"purged", "", "create a=1 a=", "map[]"},
		{"configured in the snapshot", "b=2", "a=1 create", "map[]"},
	}
	for _, test := range tests {
		tracker := revival.NewTracker()
		replay := func(steps string, file *metalog.File) {
			for step := range strings.FieldsSeq(steps) {
				key, value, isConfig := strings.Cut(step, "=")
				if !isConfig {
					tracker.Apply(&metalog.Record{File: file, Record: &metadata.TopicRecord{Name: "orders"}})
					continue
				}
				record := &metadata.ConfigRecord{ResourceType: image.TopicConfig, ResourceName: "orders", Name: key}
				record.Value.String = value
				record.Value.Valid = value != ""
				tracker.Apply(&metalog.Record{File: file, Record: record})
			}
		}
		replay(test.snapshot, fileNamed(metalog.SnapshotName(10, 1)))
		replay(test.log, fileNamed(metalog.SegmentName(10)))

		if got := fmt.Sprint(tracker.Revived()); got != test.want {
			t.Errorf("%s: after %q and %q, got %s, want %s", test.name, test.snapshot, test.log, got, test.want)
		}
	}
}

func TestConfigsOutliveDeletedTopic(t *testing.T) {
	tracker := revival.NewTracker()
	record := &metadata.ConfigRecord{ResourceType: image.TopicConfig, ResourceName: "orders", Name: "a"}
	record.Value.String = "1"
	record.Value.Valid = true
	tracker.NoteConfig(record)

	withoutTopics := image.New()
	tracker.NoteState(withoutTopics)
	if got, want := fmt.Sprint(tracker.Revived()), "map[orders:map[a:1]]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
