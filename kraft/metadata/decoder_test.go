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
			if err != nil || v != version || got.APIKey() != typ.APIKey {
				t.Fatalf("%s: type %d version %d: %v", name, got.APIKey(), v, err)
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
			if err != nil || got.ControlType() != typ.Number {
				t.Fatalf("%s: %v", typ.Name, err)
			}
			if again := got.Append(nil, metadata.ControlVersion); string(again) != string(value) {
				t.Fatalf("%s:\n got %x\nwant %x", typ.Name, again, value)
			}
			for cut := range value {
				if _, err := metadata.DecodeControl(typ.Number, value[:cut]); err == nil {
					t.Errorf("%s: %d of %d bytes decode", typ.Name, cut, len(value))
				}
			}
		}
	}
}

func TestUnknown(t *testing.T) {
	for name, c := range map[string]struct{ value, text, json string }{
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
	} {
		rec, version, err := metadata.Decode([]byte(c.value))
		u, ok := rec.(*metadata.Unknown)
		if err != nil || !ok {
			t.Fatalf("%s: %T, %v", name, rec, err)
		}
		if u.String() != c.text {
			t.Errorf("%s: String() = %q, want %q", name, u, c.text)
		}
		if json := string(metadata.AppendDump(nil, rec, version)); json != c.json {
			t.Errorf("%s: AppendDump() = %s, want %s", name, json, c.json)
		}
		if again := metadata.AppendFramed(nil, rec, version); string(again) != c.value {
			t.Errorf("%s: AppendFramed() = %q, want %q", name, again, c.value)
		}
	}

	body, err := metadata.DecodeControl(9, []byte("body"))
	if err != nil || body.ControlType() != 9 || string(body.Append(nil, 0)) != "body" ||
		string(body.AppendJSON(nil, 0)) != `{"raw":"Ym9keQ=="}` {
		t.Errorf("control type 9: %+v, %v", body, err)
	}
}

func TestDecodeErrors(t *testing.T) {
	for name, c := range map[string]struct {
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
	} {
		_, _, err := metadata.Decode([]byte(c.value))
		isHeaderError := errors.As(err, new(*metadata.HeaderError))
		if isHeaderError != c.isHeaderError || err == nil || !strings.Contains(err.Error(), c.text) {
			t.Errorf("%s: got error %v, want %q (header error: %t)", name, err, c.text, c.isHeaderError)
		}
	}

	_, err := metadata.DecodeControl(2, nil)
	if err == nil || !strings.Contains(err.Error(), "LeaderChangeMessage version 0: byte 0: needs 2 bytes") {
		t.Error(err)
	}
}

func TestTypes(t *testing.T) {
	if len(metadata.Types()) == 0 {
		t.Fatal("Types() is empty")
	}

	for _, typ := range metadata.Types() {
		if got, ok := metadata.TypeOf(typ.APIKey); !ok || got.Name != typ.Name || typ.New().APIKey() != typ.APIKey {
			t.Errorf("%s is not type %d", typ.Name, typ.APIKey)
		}
	}

	for _, key := range []int16{-1, 13, 16, 30, 32767} {
		if typ, ok := metadata.TypeOf(key); ok {
			t.Errorf("type %d is %s", key, typ.Name)
		}
	}

	for _, typ := range metadata.ControlTypes() {
		if typ.New().ControlType() != typ.Number {
			t.Errorf("control type %s", typ.Name)
		}
	}
}

func TestHighestIn(t *testing.T) {
	for _, c := range []struct {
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
	} {
		types := metadata.Types()
		typ := types[slices.IndexFunc(types, func(t metadata.Type) bool {
			return t.Name == c.name || t.Name == c.name+"Record"
		})]
		if got, ok := typ.HighestIn(c.in); ok != c.ok || ok && got != c.want {
			t.Errorf("%s.HighestIn(%s) = %d, %t; want %d, %t", c.name, c.in, got, ok, c.want, c.ok)
		}
	}
}

func TestDefaults(t *testing.T) {
	change := metadata.NewPartitionChangeRecord()
	if change.Leader != -2 || change.LeaderRecoveryState != -1 || change.Isr != nil {
		t.Errorf("got %+v, want leader -2, recovery state -1 and a nil ISR", change)
	}

	json := string(metadata.AppendDump(nil, change, 2))
	const want = `{"type":"PARTITION_CHANGE_RECORD","version":2,"data":` +
		`{"partitionId":-1,"topicId":"AAAAAAAAAAAAAAAAAAAAAA"}}`
	if json != want {
		t.Errorf("got %s, want %s", json, want)
	}
	if !metadata.NewRegisterBrokerRecord().Fenced {
		t.Error("a broker is not fenced by default")
	}
}
