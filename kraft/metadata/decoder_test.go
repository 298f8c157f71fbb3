package metadata_test

import (
	"errors"
	"math"
	"reflect"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
	"pgregory.net/rapid"
)

// TestRoundTripAll encodes random records of every type and version, decodes them, and
// encodes them again.
func TestRoundTripAll(t *testing.T) {
	var shared metadata.Decoder
	rapid.Check(t, func(t *rapid.T) {
		typ := rapid.SampledFrom(metadata.Types()).Draw(t, "type")
		version := rapid.Int16Range(0, typ.Highest()).Draw(t, "version")
		seed := rapid.Uint64().Draw(t, "seed")
		rec := newRandomFiller(seed, 0).record(&typ)
		value := metadata.AppendFramed(nil, rec, version)
		decoders := map[string]func([]byte) (metadata.Record, int16, error){
			"new":    metadata.Decode,
			"shared": shared.Decode,
		}

		for name, decode := range decoders {
			got, gotVersion, err := decode(value)
			if err != nil {
				t.Fatalf("%s decoder: Decode(%x): %v", name, value, err)
			}
			if gotVersion != version {
				t.Fatalf("%s decoder: Decode(%x): version = %d, want %d", name, value, gotVersion, version)
			}
			if got.APIKey() != typ.APIKey {
				t.Fatalf("%s decoder: Decode(%x): type = %d, want %d", name, value, got.APIKey(), typ.APIKey)
			}
			if again := metadata.AppendFramed(nil, got, version); string(again) != string(value) {
				t.Fatalf("%s decoder: %s version %d:\n got %x\nwant %x", name, typ.Name, version, again, value)
			}

			// Older versions lack some fields, so only the highest preserves the whole record.
			if version == typ.Highest() && !equivalent(reflect.ValueOf(rec), reflect.ValueOf(got)) {
				t.Fatalf("%s decoder: decoded %s:\n got %+v\nwant %+v", name, typ.Name, got, rec)
			}
		}
	})
}

// equivalent is like reflect.DeepEqual, but treats nil and empty slices as equal, and NaN
// as equal to NaN.
func equivalent(a, b reflect.Value) bool {
	switch a.Kind() {
	case reflect.Pointer:
		return equivalent(a.Elem(), b.Elem())
	case reflect.Struct:
		for i := range a.NumField() {
			if !equivalent(a.Field(i), b.Field(i)) {
				return false
			}
		}
		return true
	case reflect.Slice:
		if a.Len() != b.Len() {
			return false
		}

		for i := range a.Len() {
			if !equivalent(a.Index(i), b.Index(i)) {
				return false
			}
		}
		return true
	case reflect.Float64:
		bothNaN := math.IsNaN(a.Float()) && math.IsNaN(b.Float())
		return bothNaN || a.Float() == b.Float()
	}
	return a.Interface() == b.Interface()
}

// TestControlRoundTrip checks that random control records survive decoding and encoding,
// and that truncated ones are rejected.
func TestControlRoundTrip(t *testing.T) {
	const recordsPerType uint64 = 50
	for _, typ := range metadata.ControlTypes() {
		t.Run(typ.Name, func(t *testing.T) {
			for seed := range recordsPerType {
				body := typ.New()
				newRandomFiller(seed, 1).fill(reflect.ValueOf(body).Elem())
				checkControlRoundTrip(t, typ.Number, body.Append(nil, metadata.ControlVersion))
			}
		})
	}
}

// checkControlRoundTrip verifies that decoding and encoding reproduces value, and that no
// shorter prefix of value can be decoded.
func checkControlRoundTrip(t *testing.T, controlType int16, value []byte) {
	t.Helper()
	body, err := metadata.DecodeControl(controlType, value)
	if err != nil {
		t.Fatalf("DecodeControl(%x): %v", value, err)
	}
	if got := body.ControlType(); got != controlType {
		t.Fatalf("DecodeControl(%x): ControlType() = %d, want %d", value, got, controlType)
	}
	if got := body.Append(nil, metadata.ControlVersion); string(got) != string(value) {
		t.Fatalf("encoding after a round trip = %x, want %x", got, value)
	}

	for size := range len(value) {
		if _, err := metadata.DecodeControl(controlType, value[:size]); err == nil {
			t.Errorf("DecodeControl accepted the first %d bytes of %x, want an error", size, value)
		}
	}
}

func TestUnknownRecordsArePreserved(t *testing.T) {
	tests := map[string]struct{ value, wantString, wantJSON string }{
		"unknown type": {
			value:      "\x01\x7e\x03" + "body", // frame version 1, API key 126, version 3
			wantString: "unknown record type 126 version 3 (4 bytes)",
			wantJSON:   `{"type":"UNKNOWN_126","version":3,"data":{"raw":"Ym9keQ=="}}`,
		},
		"unknown version": {
			value:      "\x01\x02\x01" + "body", // frame version 1, API key 2, version 1
			wantString: "TopicRecord of unknown version 1 (4 bytes)",
			wantJSON:   `{"type":"TOPIC_RECORD","version":1,"data":{"raw":"Ym9keQ=="}}`,
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			rec, version, err := metadata.Decode([]byte(test.value))
			if err != nil {
				t.Fatalf("Decode(%q): %v", test.value, err)
			}
			u, ok := rec.(*metadata.Unknown)
			if !ok {
				t.Fatalf("Decode(%q) returned a %T, want *metadata.Unknown", test.value, rec)
			}
			if u.String() != test.wantString {
				t.Errorf("String() = %q, want %q", u, test.wantString)
			}
			if json := string(metadata.AppendDump(nil, rec, version)); json != test.wantJSON {
				t.Errorf("AppendDump() = %s, want %s", json, test.wantJSON)
			}
			if again := metadata.AppendFramed(nil, rec, version); string(again) != test.value {
				t.Errorf("AppendFramed() = %q, want %q", again, test.value)
			}
		})
	}
}

func TestUnknownControlRecordIsPreserved(t *testing.T) {
	const unknownType = 9
	body, err := metadata.DecodeControl(unknownType, []byte("body"))
	if err != nil {
		t.Fatalf("DecodeControl(%d): %v", unknownType, err)
	}
	if got := body.ControlType(); got != unknownType {
		t.Errorf("ControlType() = %d, want %d", got, unknownType)
	}
	encoded := string(body.Append(nil, 0))
	if want := "body"; encoded != want {
		t.Errorf("Append() = %q, want %q", encoded, want)
	}
	json := string(body.AppendJSON(nil, 0))
	if want := `{"raw":"Ym9keQ=="}`; json != want {
		t.Errorf("AppendJSON() = %s, want %s", json, want)
	}
}

func TestDecodeErrors(t *testing.T) {
	// A header consists of the frame version (1), the API key and the version (0).
	const (
		topicHeader        = "\x01\x02\x00"
		clientQuotaHeader  = "\x01\x0e\x00"
		brokerChangeHeader = "\x01\x11\x00"
		noOpHeader         = "\x01\x14\x00"
	)
	const (
		null   = "\x00"             // the length prefix of a null string
		noTags = "\x00"             // the number of tagged fields
		tag1   = "\x01\x01\x01\x01" // one tagged field with number 1, size 1 and value 1
	)
	brokerIDAndEpoch := strings.Repeat("\x00", 4+8) // an int32 and an int64

	tests := map[string]struct {
		value, wantErr string
		isHeaderError  bool
	}{
		"empty": {
			value:         "",
			wantErr:       "frame version of the record: byte 0: needs 1 bytes, only 0 are left",
			isHeaderError: true,
		},
		"unknown frame version": {
			value:         "\x02\x02\x00",
			wantErr:       "byte 0: frame version 2 of the record, only 1 is known",
			isHeaderError: true,
		},
		"no version": {
			value:         "\x01\x02",
			wantErr:       "version of the record: byte 2: needs",
			isHeaderError: true,
		},
		"overlong type varint": {
			value:         "\x01\xff\xff\xff\xff\xff",
			wantErr:       "type of the record: byte 1: variable-length integer runs past 5 bytes",
			isHeaderError: true,
		},
		"large version": {
			value:   "\x01\x02\x80\x80\x02",
			wantErr: "byte 2: version 32768 of the record is larger than 32767",
		},
		"null name": {
			value:   topicHeader + null,
			wantErr: "TopicRecord version 0: byte 3 (field name): null, where null is not allowed",
		},
		"long name": {
			value:   topicHeader + "\x81\x80\x02", // the length prefix for 32768 bytes
			wantErr: "byte 3 (field name): string of 32768 bytes, at most 32767",
		},
		"truncated topic ID": {
			value:   topicHeader + "\x02a" + "b", // the name "a", and one byte of the ID
			wantErr: "byte 5: needs 16 bytes, only 1 are left",
		},
		"trailing bytes": {
			value:   noOpHeader + noTags + "xyz",
			wantErr: "byte 4: 3 bytes are left after NoOpRecord version 0",
		},
		"array count exceeds the input": {
			value:   clientQuotaHeader + "\x7f", // the length prefix for 126 elements
			wantErr: "byte 3 (field entity): collection of 126 elements, but only 0 bytes are left",
		},
		"tagged field of a later version": {
			value:   brokerChangeHeader + brokerIDAndEpoch + tag1,
			wantErr: "byte 18 (field inControlledShutdown): tagged field 1 does not exist in version 0",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			_, _, err := metadata.Decode([]byte(test.value))
			if err == nil || !strings.Contains(err.Error(), test.wantErr) {
				t.Errorf("Decode(%q): error = %v, want %q", test.value, err, test.wantErr)
			}
			if got := errors.As(err, new(*metadata.HeaderError)); got != test.isHeaderError {
				t.Errorf("Decode(%q): error is a HeaderError = %t, want %t", test.value, got, test.isHeaderError)
			}
		})
	}
}

func TestDecodeControlRejectsEmptyValue(t *testing.T) {
	const (
		leaderChangeType = 2
		want             = "LeaderChangeMessage version 0: byte 0: needs 2 bytes"
	)
	_, err := metadata.DecodeControl(leaderChangeType, nil)
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("DecodeControl(%d, nil): error = %v, want %q", leaderChangeType, err, want)
	}
}

func TestTypes(t *testing.T) {
	if len(metadata.Types()) == 0 {
		t.Fatal("Types() is empty")
	}

	for _, typ := range metadata.Types() {
		found, ok := metadata.TypeOf(typ.APIKey)
		if !ok {
			t.Fatalf("TypeOf(%d) found no type, want %s", typ.APIKey, typ.Name)
		}
		if found.Name != typ.Name {
			t.Errorf("TypeOf(%d) = %s, want %s", typ.APIKey, found.Name, typ.Name)
		}
		if got := typ.New().APIKey(); got != typ.APIKey {
			t.Errorf("%s: New().APIKey() = %d, want %d", typ.Name, got, typ.APIKey)
		}
	}
}

func TestTypeOfRejectsUnassignedKeys(t *testing.T) {
	unassignedKeys := []int16{-1, 13, 16, 30, math.MaxInt16}
	for _, key := range unassignedKeys {
		if typ, ok := metadata.TypeOf(key); ok {
			t.Errorf("TypeOf(%d) = %s, want no type", key, typ.Name)
		}
	}
}

func TestControlTypes(t *testing.T) {
	for _, typ := range metadata.ControlTypes() {
		if got := typ.New().ControlType(); got != typ.Number {
			t.Errorf("%s: New().ControlType() = %d, want %d", typ.Name, got, typ.Number)
		}
	}
}

func TestHighestIn(t *testing.T) {
	tests := []struct {
		rec           metadata.Record // only its type matters
		release       release.Release
		wantSupported bool
		wantVersion   int16
	}{
		{rec: &metadata.RegisterBrokerRecord{}, release: release.V3_3, wantSupported: true, wantVersion: 1},
		{rec: &metadata.RegisterBrokerRecord{}, release: release.V3_6, wantSupported: true, wantVersion: 2},
		{rec: &metadata.RegisterBrokerRecord{}, release: release.V4_4, wantSupported: true, wantVersion: 4},
		{rec: &metadata.PartitionRecord{}, release: release.V3_7, wantSupported: true, wantVersion: 2},
		{rec: &metadata.ClearElrRecord{}, release: release.V3_9, wantSupported: false},
		{rec: &metadata.UnregisterControllerRecord{}, release: release.V4_4, wantSupported: true, wantVersion: 0},
		{rec: &metadata.AccessControlRecord{}, release: release.V3_4, wantSupported: true, wantVersion: 0},
		{rec: &metadata.AccessControlRecord{}, release: release.V3_5, wantSupported: false},
	}

	for _, test := range tests {
		typ, ok := metadata.TypeOf(test.rec.APIKey())
		if !ok {
			t.Fatalf("TypeOf found no type for %T", test.rec)
		}

		version, supported := typ.HighestIn(test.release)
		if supported != test.wantSupported {
			t.Errorf("%s.HighestIn(%s): supported = %t, want %t", typ.Name, test.release, supported, test.wantSupported)
		}
		if supported && version != test.wantVersion {
			t.Errorf("%s.HighestIn(%s) = %d, want %d", typ.Name, test.release, version, test.wantVersion)
		}
	}
}

// TestPartitionChangeDefaults checks the default values that the schema specifies, and that
// the JSON omits tagged fields with those values.
func TestPartitionChangeDefaults(t *testing.T) {
	change := metadata.NewPartitionChangeRecord()
	if change.Leader != -2 {
		t.Errorf("Leader = %v, want -2", change.Leader)
	}
	if change.LeaderRecoveryState != -1 {
		t.Errorf("LeaderRecoveryState = %v, want -1", change.LeaderRecoveryState)
	}
	if change.Isr != nil {
		t.Errorf("Isr = %v, want nil", change.Isr)
	}

	const version = 2
	json := string(metadata.AppendDump(nil, change, version))
	const want = `{"type":"PARTITION_CHANGE_RECORD","version":2,"data":` +
		`{"partitionId":-1,"topicId":"AAAAAAAAAAAAAAAAAAAAAA"}}`
	if json != want {
		t.Errorf("AppendDump() = %s, want %s", json, want)
	}
}

func TestRegisteredBrokerIsFencedByDefault(t *testing.T) {
	if !metadata.NewRegisterBrokerRecord().Fenced {
		t.Error("NewRegisterBrokerRecord().Fenced = false, want true")
	}
}
