package clusterid_test

import (
	"bytes"
	"errors"
	"testing"
	"testing/iotest"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/clusterid"
)

func TestParse(t *testing.T) {
	// The results of `kafka-storage format -t X` in Kafka 3.6.2. "" stands for an error.
	tests := map[string]string{
		"XcZZOzUqS4yHOjhMQB6JLQ":    "XcZZOzUqS4yHOjhMQB6JLQ",
		"XcZZOzUqS4yHOjhMQB6JLQ==":  "XcZZOzUqS4yHOjhMQB6JLQ",
		"XcZZOzUqS4yHOjhMQB6JLR":    "XcZZOzUqS4yHOjhMQB6JLQ",
		"AAAAAAAAAAAAAAAAAAAAAA":    "AAAAAAAAAAAAAAAAAAAAAA",
		"XcZZOzUqS4yHOjhMQB6JLQXXX": "",
		"abcd":                      "",
		"XcZZOzUqS4yHOjhMQB6J+Q":    "",
		"XcZZOzUqS4yHOjhMQB6JL\nQ":  "",
		"":                          "",
	}
	for text, want := range tests {
		id, err := clusterid.Parse(text)
		wantErr := want == ""
		if (err != nil) != wantErr || err == nil && id.String() != want {
			t.Errorf("Parse(%q) = %s, %v; want %q", text, id, err, want)
		}
	}
}

func TestCanonical(t *testing.T) {
	for text, want := range map[string]bool{
		"XcZZOzUqS4yHOjhMQB6JLQ":   true,
		"XcZZOzUqS4yHOjhMQB6JLR":   false,
		"XcZZOzUqS4yHOjhMQB6JLQ==": false,
		"my cluster":               false,
	} {
		if got := clusterid.IsCanonical(text); got != want {
			t.Errorf("Canonical(%q) = %v; want %v", text, got, want)
		}
	}
}

func TestTextRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		id := clusterid.ID(rapid.SliceOfN(rapid.Byte(), 16, 16).Draw(t, "id"))
		back, err := clusterid.Parse(id.String())
		if err != nil || back != id || !clusterid.IsCanonical(id.String()) {
			t.Fatalf("Parse(%s) = %s, %v", id, back, err)
		}
	})
}

func TestReservedDirectory(t *testing.T) {
	tests := []struct {
		id   clusterid.ID
		want bool
	}{
		{id: clusterid.Zero, want: true},
		{id: clusterid.One, want: true},
		{id: clusterid.Lost, want: true},
		{id: clusterid.ID{15: 99}, want: true},
		{id: clusterid.ID{15: 100}, want: false},
		{id: clusterid.ID{8: 0x80}, want: true},
		{id: clusterid.ID{7: 1}, want: false},
	}
	for _, test := range tests {
		if got := test.id.ReservedDirectory(); got != test.want {
			t.Errorf("%x reserved = %v; want %v", test.id[:], got, test.want)
		}
	}
}

// dashFirstSource returns bytes for two IDs. The text of the first ID starts with a
// dash.
func dashFirstSource() *bytes.Reader {
	draw := bytes.Repeat([]byte{0xfb}, 16)
	return bytes.NewReader(append(draw, bytes.Repeat([]byte{0x11}, 16)...))
}

func TestRandomIDsNeverBeginWithDash(t *testing.T) {
	id, err := clusterid.New(dashFirstSource())
	if err != nil || id.String()[0] == '-' {
		t.Errorf("New = %s, %v; want no leading dash", id, err)
	}
	if id[6]>>4 != 4 || id[8]>>6 != 2 {
		t.Errorf("New = %x, not a version-4 UUID", id[:])
	}

	dir, err := clusterid.NewDirectory(dashFirstSource())
	if err != nil || dir != clusterid.ID(bytes.Repeat([]byte{0x11}, 16)) {
		t.Errorf("NewDirectory = %s, %v; want the second ID of the source", dir, err)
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
