package dump

import (
	"bytes"
	"encoding/base64"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// Values for the showSecrets parameter.
const (
	secretsMasked = false
	secretsShown  = true
)

func TestMask(t *testing.T) {
	tests := []struct {
		name, object, field, want string
	}{
		{
			name:   "string",
			object: `{"name":"a","salt":"b","n":1}`,
			field:  "salt",
			want:   `{"name":"a","salt":"(redacted)","n":1}`,
		},
		{
			name:   "escapes and nested objects",
			object: `{"value":"a\"b\\","x":{"value":"kept"},"y":[{"value":"kept"}]}`,
			field:  "value",
			want:   `{"value":"(redacted)","x":{"value":"kept"},"y":[{"value":"kept"}]}`,
		},
		{
			name:   "number after a string that equals the field name",
			object: `{"name":"value","value":12,"z":true}`,
			field:  "value",
			want:   `{"name":"value","value":"(redacted)","z":true}`,
		},
		{name: "null", object: `{"value":null}`, field: "value", want: `{"value":null}`},
		{name: "absent", object: `{}`, field: "value", want: `{}`},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			const prefix = "before"
			got := string(mask([]byte(prefix+test.object), len(prefix), []string{test.field}))
			if want := prefix + test.want; got != want {
				t.Errorf("masking %q in %s: got %s, want %s", test.field, test.object, got, want)
			}
		})
	}
}

func formatData(rec metadata.Record, showSecrets bool) string {
	view := recordView{value: metalog.Record{Record: rec}}
	return string(view.appendData(nil, showSecrets))
}

func TestCredentialSecretsAreMasked(t *testing.T) {
	const (
		encodedSecret = "QUFBQQ" // secret in base64
		secretFields  = 3        // Salt, StoredKey and ServerKey
	)
	secret := []byte("AAAA")
	credential := &metadata.UserScramCredentialRecord{Name: "alice", Salt: secret, StoredKey: secret, ServerKey: secret}

	masked := formatData(credential, secretsMasked)
	if strings.Contains(masked, encodedSecret) {
		t.Errorf("got %s, want no visible secret", masked)
	}
	if strings.Count(masked, "(redacted)") != secretFields {
		t.Errorf("got %s, want %d redacted fields", masked, secretFields)
	}

	shown := formatData(credential, secretsShown)
	if strings.Count(shown, encodedSecret) != secretFields {
		t.Errorf("got %s, want %d visible secrets", shown, secretFields)
	}
}

func TestPasswordConfigIsMasked(t *testing.T) {
	config := &metadata.ConfigRecord{Name: "ssl.key.password", Value: metadata.Str("hunter2")}
	if got := formatData(config, secretsMasked); strings.Contains(got, "hunter2") {
		t.Errorf("got %s, want the password redacted", got)
	}
}

// FuzzMask verifies that no characters in a configuration can defeat the masking.
func FuzzMask(f *testing.F) {
	f.Add("name", "value")
	f.Add(`"`, `\"`)
	f.Fuzz(func(t *testing.T, name, value string) {
		config := &metadata.ConfigRecord{
			Name:         name + ".password",
			ResourceName: name,
			Value:        metadata.Str("hunter2" + value),
		}
		const want = `,"value":"(redacted)"}`
		if got := formatData(config, secretsMasked); !strings.HasSuffix(got, want) {
			t.Errorf("got %s, want suffix %s", got, want)
		}
	})
}

// TestRawSecrets makes records undecodable by changing one byte. Their raw bytes must be
// masked if the record type can contain secrets.
func TestRawSecrets(t *testing.T) {
	credential := &metadata.UserScramCredentialRecord{
		Name:      "alice",
		Salt:      []byte("AAAA"),
		StoredKey: []byte("BBBB"),
		ServerKey: []byte("CCCC"),
	}
	config := &metadata.ConfigRecord{Name: "ssl.key.password", Value: metadata.Str("hunter2")}
	topic := &metadata.TopicRecord{Name: "orders"}

	// The positions of bytes in an encoded record.
	const (
		frameVersion = 0
		version      = 2
		nameLength   = 3
	)

	// Values that make a record undecodable.
	const (
		newerVersion  = 9
		unknownFrame  = 5
		twoByteVarint = 0xff // the varint continues in the next byte
		tooLong       = 0x7f // longer than the record
	)
	tests := []struct {
		name     string
		rec      metadata.Record
		position int
		value    byte
		isSecret bool
	}{
		{
			name:     "credential, newer version",
			rec:      credential,
			position: version,
			value:    newerVersion,
			isSecret: true,
		},
		{
			name:     "credential, unknown frame",
			rec:      credential,
			position: frameVersion,
			value:    unknownFrame,
			isSecret: true,
		},
		{
			name:     "credential, invalid length",
			rec:      credential,
			position: nameLength,
			value:    tooLong,
			isSecret: true,
		},
		{
			name:     "credential, two-byte frame",
			rec:      credential,
			position: frameVersion,
			value:    twoByteVarint,
			isSecret: true,
		},
		{
			name:     "configuration, newer version",
			rec:      config,
			position: version,
			value:    newerVersion,
			isSecret: true,
		},
		{
			name:     "topic, newer version",
			rec:      topic,
			position: version,
			value:    newerVersion,
		},
		{
			name:     "topic, unknown frame",
			rec:      topic,
			position: frameVersion,
			value:    unknownFrame,
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			encoded := metadata.AppendFramed(nil, test.rec, 0)
			encoded[test.position] = test.value
			if test.value == newerVersion {
				encoded = append(encoded, 0) // a version with the same layout would be decoded
			}
			view := recordView{batch: &metalog.Batch{File: &metalog.File{}}, rec: &record.Record{Value: encoded}}
			view.identify()
			view.decode()

			for _, showSecrets := range []bool{secretsMasked, secretsShown} {
				got := string(view.appendJSON(nil, &Options{ShowSecrets: showSecrets}))
				raw := rawMember(got)
				wantRedacted := test.isSecret && !showSecrets
				if wantRedacted && raw != "(redacted)" {
					t.Errorf("showSecrets = %t: got %s, want the raw bytes redacted", showSecrets, got)
				}
				if !wantRedacted && !isBase64Suffix(raw, encoded) {
					t.Errorf("showSecrets = %t: got %s, want the raw bytes of %x", showSecrets, got, encoded)
				}

				// Describe may fail for such a record. Otherwise, it must mask the same data.
				_, data, err := Describe(view.batch, view.rec, showSecrets)
				if err == nil && !strings.Contains(got, string(data)) {
					t.Errorf("showSecrets = %t: Describe returned %s, want the data in %s", showSecrets, data, got)
				}
			}
		})
	}
}

// rawMember returns the string value of the member "raw" in a JSON object.
func rawMember(object string) string {
	_, afterKey, _ := strings.Cut(object, `"raw":"`)
	value, _, _ := strings.Cut(afterKey, `"`)
	return value
}

// isBase64Suffix reports whether text is the base64 encoding of a suffix of data.
func isBase64Suffix(text string, data []byte) bool {
	decoded, err := base64.StdEncoding.DecodeString(text)
	return err == nil && bytes.HasSuffix(data, decoded)
}
