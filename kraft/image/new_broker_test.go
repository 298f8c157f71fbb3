package image_test

import (
	"testing"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

func TestBrokerIsNew(t *testing.T) {
	register := func(process byte) metadata.Record {
		return &metadata.RegisterBrokerRecord{BrokerId: 1, IncarnationId: metadata.UUID{process}, Fenced: true}
	}
	fence := &metadata.BrokerRegistrationChangeRecord{BrokerId: 1, Fenced: 1}
	unfence := &metadata.BrokerRegistrationChangeRecord{BrokerId: 1, Fenced: -1}

	tests := []struct {
		name    string
		records []metadata.Record
		want    bool
	}{
		{"registered", []metadata.Record{register(1)}, true},
		{"amended during the start", []metadata.Record{register(1), register(1)}, true},
		{"fenced again", []metadata.Record{register(1), unfence, fence}, false},
		{"amended later", []metadata.Record{register(1), unfence, fence, register(1)}, false},
		{"restarted", []metadata.Record{register(1), unfence, fence, register(2)}, true},
	}
	for _, test := range tests {
		builder := image.NewBuilder(image.Options{})
		for _, record := range test.records {
			builder.Apply(&metalog.Record{Record: record})
		}
		if got := builder.Image().Brokers[1].IsNew; got != test.want {
			t.Errorf("%s: IsNew = %t, want %t", test.name, got, test.want)
		}
	}
}
