package image_test

import (
	"fmt"
	"reflect"
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// typesOutsideSnapshots are the record types that hold no state of their own. Every other type,
// including one that a new Kafka version adds, must survive the round trip.
var typesOutsideSnapshots = []string{
	// These records change or remove the state of another record.
	"BrokerRegistrationChangeRecord", "ClearElrRecord", "FenceBrokerRecord", "PartitionChangeRecord",
	"RemoveAccessControlEntryRecord", "RemoveDelegationTokenRecord", "RemoveTopicRecord",
	"RemoveUserScramCredentialRecord", "UnfenceBrokerRecord", "UnregisterBrokerRecord", "UnregisterControllerRecord",
	// These records only structure the log.
	"AbortTransactionRecord", "BeginTransactionRecord", "EndTransactionRecord", "NoOpRecord",
	// Kafka does not replay this record.
	"AccessControlRecord",
}

// TestEveryFieldSurvivesEncoding fails if a schema has a field that the replay or the encoder drops.
// A recovery would write a snapshot in which that field has its default value.
func TestEveryFieldSurvivesEncoding(t *testing.T) {
	for _, recordType := range metadata.Types() {
		if slices.Contains(typesOutsideSnapshots, recordType.Name) {
			continue
		}
		for version := range recordType.Highest() + 1 {
			t.Run(fmt.Sprintf("%s/v%d", recordType.Name, version), func(t *testing.T) {
				filled := recordType.New()
				(&fieldFiller{t: t}).fill(reflect.ValueOf(filled).Elem())
				makeValid(filled)
				want := encodeAndDecode(t, filled, version)

				got, gotVersion := replayAndEncode(t, want, version)
				if !reflect.DeepEqual(got, want) {
					t.Errorf("the record has changed:\n got %+v\nwant %+v", got, want)
				}
				if gotVersion > version {
					t.Errorf("version = %d, want at most %d, which the cluster supports", gotVersion, version)
				}
			})
		}
	}
}

// TestChangeReplacesOnlyItsOwnField sets each field of a PartitionChangeRecord alone. It fails if the
// replay ignores the field, or if the change alters another one.
func TestChangeReplacesOnlyItsOwnField(t *testing.T) {
	filler := &fieldFiller{t: t}
	original := metadata.NewPartitionRecord()
	filler.fill(reflect.ValueOf(original).Elem())
	makeValid(original)

	for field := range reflect.TypeFor[metadata.PartitionChangeRecord]().Fields() {
		isKey := field.Name == "TopicId" || field.Name == "PartitionId"
		if isKey || field.Type == reflect.TypeFor[[]metadata.Tag]() {
			continue
		}

		change := metadata.NewPartitionChangeRecord()
		change.TopicId = original.TopicId
		change.PartitionId = original.PartitionId
		value := reflect.ValueOf(change).Elem().FieldByName(field.Name)
		filler.fill(value)

		want := *original
		want.PartitionEpoch++
		switch field.Name {
		case "Leader":
			want.LeaderEpoch++
		case "LeaderRecoveryState":
			change.LeaderRecoveryState = image.Recovered
		}
		reflect.ValueOf(&want).Elem().FieldByName(field.Name).Set(value)

		builder := image.NewBuilder(image.Options{})
		topic := &metadata.TopicRecord{Name: "orders", TopicId: original.TopicId}
		for _, record := range []metadata.Record{topic, original, change} {
			builder.Apply(&metalog.Record{Record: record})
		}
		partition, _ := builder.Image().Topics.ByID(original.TopicId).Partition(original.PartitionId)
		if got, _ := partition.Record(original.TopicId); !reflect.DeepEqual(got, want) {
			t.Errorf("after a change of %s:\n got %+v\nwant %+v", field.Name, got, want)
		}
	}
}

// replayAndEncode replays record into an empty state, and returns the record that recreates it.
func replayAndEncode(t *testing.T, record metadata.Record, version int16) (metadata.Record, int16) {
	t.Helper()
	builder := image.NewBuilder(image.Options{})
	if r, isPartition := record.(*metadata.PartitionRecord); isPartition {
		builder.Apply(&metalog.Record{Record: &metadata.TopicRecord{Name: "orders", TopicId: r.TopicId}})
		builder.Apply(&metalog.Record{Record: r, Version: version})
		partition, _ := builder.Image().Topics.ByID(r.TopicId).Partition(r.PartitionId)
		encoded, encodedVersion := partition.Record(r.TopicId)
		return encodeAndDecode(t, &encoded, encodedVersion), encodedVersion
	}

	builder.Apply(&metalog.Record{Record: record, Version: version})
	for encoded, encodedVersion := range builder.Image().RecordsWithoutPartitions() {
		if encoded.APIKey() == record.APIKey() {
			return encodeAndDecode(t, encoded, encodedVersion), encodedVersion
		}
	}
	t.Fatalf("the state has no record after the replay of %+v", record)
	return nil, 0
}

// encodeAndDecode returns record without the fields that the version lacks.
func encodeAndDecode(t *testing.T, record metadata.Record, version int16) metadata.Record {
	t.Helper()
	decoded, _, err := metadata.Decode(metadata.AppendFramed(nil, record, version))
	if err != nil {
		t.Fatalf("cannot decode version %d of %+v: %v", version, record, err)
	}
	return decoded
}

// makeValid corrects the fields that cannot have an arbitrary value.
func makeValid(record metadata.Record) {
	switch r := record.(type) {
	case *metadata.PartitionRecord:
		r.LeaderRecoveryState = image.Recovering
	case *metadata.AccessControlEntryRecord:
		r.PatternType = 4    // prefixed
		r.PermissionType = 3 // allow
	case *metadata.RegisterControllerRecord:
		for i := range r.EndPoints {
			r.EndPoints[i].SecurityProtocol = 3 // SASL_SSL
		}
	case *metadata.ClientQuotaRecord:
		r.Remove = false
	case *metadata.ProducerIdsRecord:
		// Kafka's own snapshots do not keep the broker that requested the last block.
		r.BrokerId = -1
		r.BrokerEpoch = -1
	}
}

// fieldFiller gives each field a value that differs from its default and, unless the field is a
// boolean, from the values of the other fields.
type fieldFiller struct {
	t    *testing.T
	last uint8
}

func (f *fieldFiller) next() uint8 {
	f.last++
	return f.last
}

func (f *fieldFiller) fill(v reflect.Value) {
	switch kind := v.Kind(); {
	case v.Type() == reflect.TypeFor[[]metadata.Tag]():
		// A recovery reports unknown tagged fields instead of keeping them.
	case v.Type() == reflect.TypeFor[metadata.UUID]():
		v.Set(reflect.ValueOf(metadata.UUID{f.next()}))
	case kind == reflect.Bool:
		v.SetBool(!v.Bool())
	case v.CanInt(), v.CanUint(), v.CanFloat():
		v.Set(reflect.ValueOf(f.next()).Convert(v.Type()))
	case kind == reflect.String:
		v.SetString(fmt.Sprintf("text-%03d", f.next())) // the encoder sorts some lists by name
	case kind == reflect.Slice:
		const length = 2
		v.Set(reflect.MakeSlice(v.Type(), length, length))
		for i := range length {
			f.fill(v.Index(i))
		}
	case kind == reflect.Struct:
		for i := range v.NumField() {
			f.fill(v.Field(i))
		}
	default:
		f.t.Fatalf("cannot fill a field of type %s", v.Type())
	}
}
