package clusterid_test

import (
	"bytes"
	"errors"
	"slices"
	"testing"
	"testing/iotest"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/clusterid"
)

// TestParse uses the results of `kafka-storage format -t X` in Kafka 3.6.2.
func TestParse(t *testing.T) {
	const canonical = "XcZZOzUqS4yHOjhMQB6JLQ"
	tests := []struct {
		name    string
		input   string
		want    string
		wantErr bool
	}{
		{name: "canonical", input: canonical, want: canonical},
		{name: "padded", input: canonical + "==", want: canonical},
		{name: "unused bits set", input: "XcZZOzUqS4yHOjhMQB6JLR", want: canonical},
		{name: "zero", input: "AAAAAAAAAAAAAAAAAAAAAA", want: "AAAAAAAAAAAAAAAAAAAAAA"},
		{name: "too long", input: canonical + "XXX", wantErr: true},
		{name: "too short", input: "abcd", wantErr: true},
		{name: "not URL-safe", input: "XcZZOzUqS4yHOjhMQB6J+Q", wantErr: true},
		{name: "line break", input: "XcZZOzUqS4yHOjhMQB6JL\nQ", wantErr: true},
		{name: "empty", input: "", wantErr: true},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			id, err := clusterid.Parse(test.input)
			if gotErr := err != nil; gotErr != test.wantErr {
				t.Fatalf("Parse(%q) error = %v; want an error: %t", test.input, err, test.wantErr)
			}
			if !test.wantErr && id.String() != test.want {
				t.Errorf("Parse(%q) = %s; want %s", test.input, id, test.want)
			}
		})
	}
}

func TestStoredSpelling(t *testing.T) {
	const (
		canonical = "MkU3OEVBNTcwNTJENDM2Qg"
		spareBits = "MkU3OEVBNTcwNTJENDM2Qk"
		other     = "MkU3OEVBNTcwNTJENDM2Rg"
	)
	tests := []struct {
		name   string
		given  string
		stored []string
		want   string
	}{
		{"spare bits", spareBits, []string{other, canonical}, canonical},
		{"padding", canonical + "==", []string{canonical}, canonical},
		{"nothing is stored", spareBits, nil, spareBits},
		{"another ID is stored", spareBits, []string{other}, spareBits},
		{"both spellings are stored", spareBits, []string{canonical, spareBits}, spareBits},
		{"no formatter sets spare bits", canonical, []string{spareBits}, canonical},
		{"not a UUID", "my-cluster", []string{clusterid.Zero.String()}, "my-cluster"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if got := clusterid.StoredSpelling(test.given, test.stored...); got != test.want {
				t.Errorf("StoredSpelling(%q, %q) = %q, want %q", test.given, test.stored, got, test.want)
			}
		})
	}
}

func TestTextRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		id := clusterid.ID(rapid.SliceOfN(rapid.Byte(), 16, 16).Draw(t, "id"))
		back, err := clusterid.Parse(id.String())
		if err != nil {
			t.Fatalf("Parse(%s): %v", id, err)
		}
		if back != id {
			t.Errorf("Parse(%s) = %s; want the same ID", id, back)
		}
		if parsed, err := clusterid.Parse(id.String()); err != nil || parsed != id {
			t.Errorf("Parse(%s) = %s, %v; want the same ID", id, parsed, err)
		}
	})
}

// TestReservedDirectory verifies that an ID is reserved if its first 8 bytes are zero and
// its last 8 bytes, read as a signed number, are less than 100.
func TestReservedDirectory(t *testing.T) {
	tests := []struct {
		name string
		id   clusterid.ID
		want bool
	}{
		{name: "Zero", id: clusterid.Zero, want: true},
		{name: "One", id: clusterid.One, want: true},
		{name: "Lost", id: clusterid.Lost, want: true},
		{name: "last reserved", id: clusterid.ID{15: 99}, want: true},
		{name: "first unreserved", id: clusterid.ID{15: 100}, want: false},
		{name: "negative low half", id: clusterid.ID{8: 0x80}, want: true},
		{name: "nonzero high half", id: clusterid.ID{7: 1}, want: false},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if got := test.id.ReservedDirectory(); got != test.want {
				t.Errorf("ID(%x).ReservedDirectory() = %v; want %v", test.id[:], got, test.want)
			}
		})
	}
}

var (
	dashID  = bytes.Repeat([]byte{0xfb}, 16) // its text starts with a dash
	validID = bytes.Repeat([]byte{0x11}, 16)
)

// dashFirstSource returns a source of randomness that yields dashID and then validID.
func dashFirstSource() *bytes.Reader {
	return bytes.NewReader(slices.Concat(dashID, validID))
}

func TestNewReturnsVersion4WithoutLeadingDash(t *testing.T) {
	id, err := clusterid.New(dashFirstSource())
	if err != nil {
		t.Fatalf("New: %v", err)
	}
	if id.String()[0] == '-' {
		t.Errorf("New = %s; want no leading dash", id)
	}
	// RFC 4122 stores the version in the top of byte 6, and the variant in the top of byte 8.
	if version := id[6] >> 4; version != 4 {
		t.Errorf("New = %x with UUID version %d; want 4", id[:], version)
	}
	if variant := id[8] >> 6; variant != 2 {
		t.Errorf("New = %x with UUID variant %d; want 2", id[:], variant)
	}
}

func TestNewDirectorySkipsLeadingDash(t *testing.T) {
	got, err := clusterid.NewDirectory(dashFirstSource())
	if err != nil {
		t.Fatalf("NewDirectory: %v", err)
	}
	if want := clusterid.ID(validID); got != want {
		t.Errorf("NewDirectory = %s; want %s", got, want)
	}
}

func TestRandomSourceFails(t *testing.T) {
	broken := errors.New("no entropy")
	if _, err := clusterid.New(iotest.ErrReader(broken)); !errors.Is(err, broken) {
		t.Errorf("New error = %v; want %v", err, broken)
	}
	if _, err := clusterid.NewDirectory(iotest.ErrReader(broken)); !errors.Is(err, broken) {
		t.Errorf("NewDirectory error = %v; want %v", err, broken)
	}
}

func TestUnmarshalTextKeepsIDAfterError(t *testing.T) {
	id := clusterid.One
	if err := id.UnmarshalText([]byte("invalid")); err == nil || id != clusterid.One {
		t.Errorf(`UnmarshalText("invalid") = %v and sets the ID to %s; want an error and %s`, err, id, clusterid.One)
	}
}
