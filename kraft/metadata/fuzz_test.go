package metadata_test

import (
	"bytes"
	"encoding/json"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// FuzzDecode checks that any value that decodes can be printed as valid JSON and survives
// another round of encoding and decoding.
func FuzzDecode(f *testing.F) {
	random := newRandomFiller(5, 6)
	for _, typ := range metadata.Types() {
		for version := int16(0); version <= typ.Highest(); version++ {
			f.Add(metadata.AppendFramed(nil, random.record(&typ), version))
		}
	}

	var strict metadata.Decoder
	lenient := metadata.Decoder{AnyVersion: true}
	f.Fuzz(func(t *testing.T, value []byte) {
		if rec, version, err := lenient.Decode(value); err == nil {
			checkJSON(t, metadata.AppendDump(nil, rec, version))
		}

		rec, version, err := strict.Decode(value)
		if err != nil {
			if err.Error() == "" {
				t.Errorf("Decode(%x) returned an error with an empty message", value)
			}
			return
		}
		checkRoundTrip(t, rec, version)
	})
}

// checkRoundTrip verifies that rec is printed as valid JSON, and that encoding and decoding
// rec changes neither its JSON nor its encoding.
func checkRoundTrip(t *testing.T, rec metadata.Record, version int16) {
	t.Helper()
	wantJSON := metadata.AppendDump(nil, rec, version)
	checkJSON(t, wantJSON)

	encoded := metadata.AppendFramed(nil, rec, version)
	decoded, decodedVersion, err := metadata.Decode(encoded)
	if err != nil {
		t.Fatalf("Decode(%x) of a re-encoded record: %v", encoded, err)
	}
	if decodedVersion != version {
		t.Fatalf("Decode(%x): version = %d, want %d", encoded, decodedVersion, version)
	}
	if got := metadata.AppendDump(nil, decoded, version); !bytes.Equal(got, wantJSON) {
		t.Errorf("JSON after a round trip = %s, want %s", got, wantJSON)
	}
	if got := metadata.AppendFramed(nil, decoded, version); !bytes.Equal(got, encoded) {
		t.Errorf("encoding after a round trip = %x, want %x", got, encoded)
	}
}

// FuzzDecodeControl checks that any control record that decodes can be printed as valid JSON,
// and has the same JSON after another round of encoding and decoding.
func FuzzDecodeControl(f *testing.F) {
	for _, typ := range metadata.ControlTypes() {
		f.Add(typ.Number, typ.New().Append(nil, metadata.ControlVersion))
	}

	voter := metadata.Voter{VoterId: 1, Endpoints: []metadata.VoterEndpoint{{Name: "C", Host: "h"}}}
	voters := &metadata.VotersRecord{Voters: []metadata.Voter{voter}}
	f.Add(voters.ControlType(), voters.Append(nil, metadata.ControlVersion))

	f.Fuzz(func(t *testing.T, controlType int16, value []byte) {
		body, err := metadata.DecodeControl(controlType, value)
		if err != nil {
			return
		}

		wantJSON := body.AppendJSON(nil, metadata.ControlVersion)
		checkJSON(t, wantJSON)

		encoded := body.Append(nil, metadata.ControlVersion)
		decoded, err := metadata.DecodeControl(controlType, encoded)
		if err != nil {
			t.Fatalf("DecodeControl(%d, %x) of a re-encoded record: %v", controlType, encoded, err)
		}
		if got := decoded.AppendJSON(nil, metadata.ControlVersion); !bytes.Equal(got, wantJSON) {
			t.Errorf("JSON after a round trip = %s, want %s", got, wantJSON)
		}
	})
}

func checkJSON(t *testing.T, text []byte) {
	t.Helper()
	if !json.Valid(text) {
		t.Errorf("invalid JSON: %s", text)
	}
}
