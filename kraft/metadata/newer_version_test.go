package metadata_test

import (
	"bytes"
	"reflect"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/metadata"
)

func TestNewerVersionIsDecodedOnlyIfItFits(t *testing.T) {
	for _, typ := range metadata.Types() {
		newer := typ.Highest() + 1
		rec := typ.New()
		tags := []metadata.Tag{{Number: 90, Data: []byte{7}}}
		reflect.ValueOf(rec).Elem().FieldByName("UnknownTags").Set(reflect.ValueOf(tags))
		value := metadata.AppendFramed(nil, rec, newer)

		got, version, err := metadata.Decode(value)
		if err != nil || version != newer || reflect.TypeOf(got) != reflect.TypeOf(rec) {
			t.Errorf("Decode(%x) = %T, %d, %v; want a %s of version %d", value, got, version, err, typ.Name, newer)
		}

		for _, misfit := range [][]byte{append(bytes.Clone(value), 0), value[:len(value)-1]} {
			var decoder metadata.Decoder
			got, _, err := decoder.Decode(misfit)
			if _, isUnknown := got.(*metadata.Unknown); !isUnknown || err != nil {
				t.Fatalf("Decode(%x) = %T, %v; want an unknown record", misfit, got, err)
			}
			if !bytes.Equal(metadata.AppendFramed(nil, got, newer), misfit) || len(decoder.UnknownTags()) > 0 {
				t.Errorf("Decode(%x) = %+v with tags %v, want all bytes, no tags", misfit, got, decoder.UnknownTags())
			}
		}
	}
}

// TestNewerVersionDoesNotFitByChance uses bytes that Kafka's lenient reader mistakes for a change of the leader.
func TestNewerVersionDoesNotFitByChance(t *testing.T) {
	change := metadata.NewPartitionChangeRecord()
	typ, _ := metadata.TypeOf(change.APIKey())
	value := metadata.AppendFramed(nil, change, typ.Highest()+1)
	value = append(value[:len(value)-1], 1, 1, 0, 0, 0, 0, 0) // 6 bytes of new fields, and no tagged field

	lenient := metadata.Decoder{AnyVersion: true}
	if _, _, err := lenient.Decode(value); err != nil {
		t.Fatalf("Decode(%x) with AnyVersion: %v", value, err)
	}
	got, _, err := metadata.Decode(value)
	if _, isUnknown := got.(*metadata.Unknown); !isUnknown || err != nil {
		t.Errorf("Decode(%x) = %T, %v; want an unknown record", value, got, err)
	}
}
