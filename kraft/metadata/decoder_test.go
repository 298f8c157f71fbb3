package metadata_test

import (
	"errors"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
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
		rec := randomFiller{rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0))}.record(&typ)
		value := metadata.AppendFramed(nil, rec, version)
		tests := map[string]func([]byte) (metadata.Record, int16, error){
			"new":    metadata.Decode,
			"shared": shared.Decode,
		}

		for name, decode := range tests {
			got, v, err := decode(value)
			if err != nil {
				t.Fatalf("%s decoder: Decode(%x): %v", name, value, err)
			}
			if v != version {
				t.Fatalf("%s decoder: Decode(%x): version = %d, want %d", name, value, v, version)
			}
			if got.APIKey() != typ.APIKey {
				t.Fatalf("%s decoder: Decode(%x): type = %d, want %d", name, value, got.APIKey(), typ.APIKey)
			}
			if again := metadata.AppendFramed(nil, got, version); string(again) != string(value) {
				t.Fatalf("%s %s version %d:\n got %x\nwant %x", name, typ.Name, version, again, value)
			}
			if version == typ.Highest() && !equivalent(reflect.ValueOf(rec), reflect.ValueOf(got)) {
				t.Fatalf("%s %s:\n got %+v\nwant %+v", name, typ.Name, got, rec)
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
		return a.Float() == b.Float() || (math.IsNaN(a.Float()) && math.IsNaN(b.Float()))
	}
	return a.Interface() == b.Interface()
}

// TestControlRoundTrip checks that random control records survive decoding and encoding,
// and that truncated ones are rejected.
func TestControlRoundTrip(t *testing.T) {
	for _, typ := range metadata.ControlTypes() {
		for seed := range uint64(50) {
			body := typ.New()
			randomFiller{rand.New(rand.NewPCG(seed, 1))}.fill(reflect.ValueOf(body).Elem())
			value := body.Append(nil, metadata.ControlVersion)
			got, err := metadata.DecodeControl(typ.Number, value)
			if err != nil {
				t.Fatalf("DecodeControl(%s, %x): %v", typ.Name, value, err)
			}
			if got.ControlType() != typ.Number {
				t.Fatalf("%s: ControlType() = %d, want %d", typ.Name, got.ControlType(), typ.Number)
			}
			if again := got.Append(nil, metadata.ControlVersion); string(again) != string(value) {
				t.Fatalf("%s:\n got %x\nwant %x", typ.Name, again, value)
			}
			for cut := range value {
				if _, err := metadata.DecodeControl(typ.Number, value[:cut]); err == nil {
					t.Errorf("DecodeControl(%s) accepted %d of %d bytes, want an error", typ.Name, cut, len(value))
				}
			}
		}
	}
}

func TestUnknownRecordsArePreserved(t *testing.T) {
	tests := map[string]struct{ value, text, json string }{
		"type": {
			value: "\x01\x7e\x03body",
			text:  "unknown record type 126 version 3 (4 bytes)",
			json:  `{"type":"UNKNOWN_126","version":3,"data":{"raw":"Ym9keQ=="}}`,
		},
		"version": {
			value: "\x01\x02\x01body",
			text:  "TopicRecord of unknown version 1 (4 bytes)",
			json:  `{"type":"TOPIC_RECORD","version":1,"data":{"raw":"Ym9keQ=="}}`,
		},
	}

	for name, test := range tests {
		rec, version, err := metadata.Decode([]byte(test.value))
		if err != nil {
			t.Fatalf("%s: Decode(%q): %v", name, test.value, err)
		}
		u, ok := rec.(*metadata.Unknown)
		if !ok {
			t.Fatalf("%s: Decode(%q) returned a %T, want *metadata.Unknown", name, test.value, rec)
		}
		if u.String() != test.text {
			t.Errorf("%s: String() = %q, want %q", name, u, test.text)
		}
		if json := string(metadata.AppendDump(nil, rec, version)); json != test.json {
			t.Errorf("%s: AppendDump() = %s, want %s", name, json, test.json)
		}
		if again := metadata.AppendFramed(nil, rec, version); string(again) != test.value {
			t.Errorf("%s: AppendFramed() = %q, want %q", name, again, test.value)
		}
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
	tests := map[string]struct {
		value, text   string
		isHeaderError bool
	}{
		"empty": {
			value:         "",
			text:          "frame version of the record: byte 0: needs 1 bytes, only 0 are left",
			isHeaderError: true,
		},
		"frame 2": {
			value:         "\x02\x02\x00",
			text:          "byte 0: frame version 2 of the record, only 1 is known",
			isHeaderError: true,
		},
		"no version": {
			value:         "\x01\x02",
			text:          "version of the record: byte 2: needs",
			isHeaderError: true,
		},
		"endless type": {
			value:         "\x01\xff\xff\xff\xff\xff",
			text:          "type of the record: byte 1: variable-length integer runs past 5 bytes",
			isHeaderError: true,
		},
		"large version": {
			value: "\x01\x02\x80\x80\x02",
			text:  "byte 2: version 32768 of the record is larger than 32767",
		},
		"null name": {
			value: "\x01\x02\x00\x00",
			text:  "TopicRecord version 0: byte 3 (field name): null, where null is not allowed",
		},
		"long name": {
			value: "\x01\x02\x00\x81\x80\x02",
			text:  "byte 3 (field name): string of 32768 bytes, at most 32767",
		},
		"short id": {
			value: "\x01\x02\x00\x02ab",
			text:  "byte 5: needs 16 bytes, only 1 are left",
		},
		"garbage": {
			value: "\x01\x14\x00\x00xyz",
			text:  "byte 4: 3 bytes are left after NoOpRecord version 0",
		},
		"count": {
			value: "\x01\x0e\x00\x7f",
			text:  "byte 3 (field entity): collection of 126 elements, but only 0 bytes are left",
		},
		"early tag": {
			value: "\x01\x11\x00" + strings.Repeat("\x00", 12) + "\x01\x01\x01\x01",
			text:  "byte 18 (field inControlledShutdown): tagged field 1 does not exist in version 0",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			_, _, err := metadata.Decode([]byte(test.value))
			if err == nil || !strings.Contains(err.Error(), test.text) {
				t.Errorf("Decode(%q): error = %v, want %q", test.value, err, test.text)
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

	unassignedKeys := []int16{-1, 13, 16, 30, math.MaxInt16}
	for _, key := range unassignedKeys {
		if typ, ok := metadata.TypeOf(key); ok {
			t.Errorf("TypeOf(%d) = %s, want no type", key, typ.Name)
		}
	}

	for _, typ := range metadata.ControlTypes() {
		if got := typ.New().ControlType(); got != typ.Number {
			t.Errorf("%s: New().ControlType() = %d, want %d", typ.Name, got, typ.Number)
		}
	}
}

func TestHighestIn(t *testing.T) {
	tests := []struct {
		name string
		in   release.Release
		want int16
		ok   bool
	}{
		{name: "RegisterBroker", in: release.V3_3, want: 1, ok: true},
		{name: "RegisterBroker", in: release.V3_6, want: 2, ok: true},
		{name: "RegisterBroker", in: release.V4_4, want: 4, ok: true},
		{name: "PartitionRecord", in: release.V3_7, want: 2, ok: true},
		{name: "ClearElr", in: release.V3_9, want: 0, ok: false},
		{name: "UnregisterController", in: release.V4_4, want: 0, ok: true},
		{name: "AccessControl", in: release.V3_4, want: 0, ok: true},
		{name: "AccessControl", in: release.V3_5, want: 0, ok: false},
	}

	for _, test := range tests {
		types := metadata.Types()
		typ := types[slices.IndexFunc(types, func(t metadata.Type) bool {
			return t.Name == test.name || t.Name == test.name+"Record"
		})]

		got, ok := typ.HighestIn(test.in)
		if ok != test.ok {
			t.Errorf("%s.HighestIn(%s): ok = %t, want %t", test.name, test.in, ok, test.ok)
		}
		if ok && got != test.want {
			t.Errorf("%s.HighestIn(%s) = %d, want %d", test.name, test.in, got, test.want)
		}
	}
}

func TestDefaults(t *testing.T) {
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

	json := string(metadata.AppendDump(nil, change, 2))
	const want = `{"type":"PARTITION_CHANGE_RECORD","version":2,"data":` +
		`{"partitionId":-1,"topicId":"AAAAAAAAAAAAAAAAAAAAAA"}}`
	if json != want {
		t.Errorf("got %s, want %s", json, want)
	}
	if !metadata.NewRegisterBrokerRecord().Fenced {
		t.Error("NewRegisterBrokerRecord().Fenced = false, want true")
	}
}
