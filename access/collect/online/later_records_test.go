package online

import (
	"fmt"
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/inspect/revival"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

func TestLaterRecordsShowDeletedTopics(t *testing.T) {
	create := &metadata.TopicRecord{Name: "orders", TopicId: metadata.UUID{1}}
	configure := &metadata.ConfigRecord{ResourceType: image.TopicConfig, ResourceName: "orders", Name: "retention.ms"}
	configure.Value = metadata.NullString{String: "1000", Valid: true}
	remove := &metadata.RemoveTopicRecord{TopicId: create.TopicId}
	removeOther := &metadata.RemoveTopicRecord{TopicId: metadata.UUID{2}}

	const revived = "map[orders:map[retention.ms:1000]]"
	tests := []struct {
		name       string
		own, later []metadata.Record
		want       string
		deletesOwn bool
	}{
		{"created while stopped", nil, []metadata.Record{create, configure, remove}, revived, false},
		{"created before the stop", []metadata.Record{create}, []metadata.Record{configure, remove}, revived, true},
		{"not deleted", nil, []metadata.Record{create, configure, removeOther}, "map[]", false},
		{"other topic deleted", []metadata.Record{create}, []metadata.Record{removeOther}, "map[]", false},
	}
	segment := &metalog.File{Name: metalog.ParseName(metalog.SegmentName(0))}
	for _, test := range tests {
		own := image.NewBuilder(image.Options{})
		for _, record := range test.own {
			own.Apply(&metalog.Record{File: segment, Record: record})
		}
		s := laterScanner{
			own:           &facts.MetadataLog{State: &facts.Metadata{Image: own.Image()}},
			topicNames:    map[metadata.UUID]string{},
			configs:       revival.NewTracker(),
			deletedTopics: map[metadata.UUID]bool{},
		}
		for _, record := range test.later {
			s.apply(&metalog.Record{File: segment, Record: record})
		}
		if got := fmt.Sprint(s.configs.Revived()); got != test.want {
			t.Errorf("%s: the revived configs are %s, want %s", test.name, got, test.want)
		}
		if got := s.deletedTopics[create.TopicId]; got != test.deletesOwn {
			t.Errorf("%s: deletedTopics has the topic = %t, want %t", test.name, got, test.deletesOwn)
		}
	}
}
