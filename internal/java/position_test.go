package java

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func at(line, column int) Position { return Position{Line: line, Column: column} }

// mustScan returns the entries of text, which must be valid and have at least one entry.
func mustScan(t *testing.T, text string) []Entry {
	t.Helper()
	entries, err := ScanProperties([]byte(text))
	if err != nil {
		t.Fatalf("ScanProperties(%q): %v", text, err)
	}
	if len(entries) == 0 {
		t.Fatalf("ScanProperties(%q) returned no entries, want at least one", text)
	}
	return entries
}

func TestPositions(t *testing.T) {
	tests := []struct {
		name, text string
		key, value Position // of the last entry
	}{
		{name: "plain", text: "a=b\n", key: at(1, 1), value: at(1, 3)},
		{name: "blanks around", text: "# c\n\n  key : value\n", key: at(3, 3), value: at(3, 9)},
		{name: "CRLF lines", text: "a=1\r\nb=2\r\n", key: at(2, 1), value: at(2, 3)},
		{name: "CR lines", text: "a=1\rb=2\r", key: at(2, 1), value: at(2, 3)},
		{name: "value on the next line", text: "key=\\\n   value\n", key: at(1, 1), value: at(2, 4)},
		{name: "empty value", text: "key=\nx=1", key: at(2, 1), value: at(2, 3)},
		{name: "empty value at the end", text: "key=", key: at(1, 1), value: at(1, 5)},
		{name: "key alone", text: "key", key: at(1, 1), value: at(1, 4)},
		{name: "UTF-8 counts characters", text: "# zürich\nké=ü x\n", key: at(2, 1), value: at(2, 4)},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			entries := mustScan(t, test.text)
			last := entries[len(entries)-1]
			if last.KeyPos != test.key {
				t.Errorf("KeyPos in %q = %v, want %v", test.text, last.KeyPos, test.key)
			}
			if last.ValuePos != test.value {
				t.Errorf("ValuePos in %q = %v, want %v", test.text, last.ValuePos, test.value)
			}
		})
	}
}

func TestPositionAt(t *testing.T) {
	const (
		text = "voters=1@a:1,\\\r\n" +
			"    2@b:2,\\\n" +
			"\t3@\\u0063:3\n" +
			"next=x\n"
		value = "1@a:1,2@b:2,3@c:3"
	)
	entry := mustScan(t, text)[0]
	if entry.Value != value {
		t.Fatalf("Value = %q, want %q", entry.Value, value)
	}

	tests := []struct {
		name  string
		index int
		want  Position
	}{
		{name: "start", index: 0, want: at(1, 8)},
		{name: "second line", index: strings.Index(value, "2@b"), want: at(2, 5)},
		{name: "third line", index: strings.Index(value, "3@c"), want: at(3, 2)},
		{name: "escaped character", index: strings.Index(value, "c"), want: at(3, 4)},
		{name: "after the escape", index: strings.Index(value, ":3"), want: at(3, 10)},
		{name: "end", index: len(value), want: at(3, 12)},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if got := entry.PositionAt(test.index); got != test.want {
				t.Errorf("PositionAt(%d) = %v, want %v", test.index, got, test.want)
			}
		})
	}
}

func TestPositionAtWithoutSourceIsValuePos(t *testing.T) {
	entry := Entry{ValuePos: at(4, 2)}
	if got := entry.PositionAt(3); got != entry.ValuePos {
		t.Errorf("PositionAt(3) = %v, want %v", got, entry.ValuePos)
	}
}

func TestMalformedEscape(t *testing.T) {
	const text = "good=1\npath=C:\\users\\x\nalso=2\n"
	entries, err := ScanProperties([]byte(text))

	var malformed *MalformedEscapeError
	if !errors.As(err, &malformed) {
		t.Fatalf("ScanProperties(%q) error = %v, want a MalformedEscapeError", text, err)
	}
	wantErr := MalformedEscapeError{Pos: at(2, 8), Key: "path", Sequence: `\users`}
	if *malformed != wantErr {
		t.Errorf("ScanProperties(%q) error = %+v, want %+v", text, *malformed, wantErr)
	}

	wantEntries := []string{"good=1", "also=2"}
	if got := formatEntries(entries); !slices.Equal(got, wantEntries) {
		t.Errorf("ScanProperties(%q) = %q, want %q", text, got, wantEntries)
	}
}

// TestPositionsInRandomFiles checks that each key and value is at its reported position.
func TestPositionsInRandomFiles(t *testing.T) {
	// A line is an entry such as "abc=DE", a comment such as "# ab", or empty.
	randomLine := rapid.StringMatching(`[a-z]{1,5}[=: ][A-Z]{1,5}|#[a-z ]{0,5}|`)

	rapid.Check(t, func(t *rapid.T) {
		lines := rapid.SliceOfN(randomLine, 1, 8).Draw(t, "lines")
		terminator := rapid.SampledFrom([]string{"\n", "\r\n", "\r"}).Draw(t, "terminator")
		text := strings.Join(lines, terminator) + terminator

		entries, err := ScanProperties([]byte(text))
		if err != nil {
			t.Fatalf("ScanProperties(%q): %v", text, err)
		}
		for _, entry := range entries {
			line := lines[entry.KeyPos.Line-1]
			if got := line[entry.KeyPos.Column-1:]; !strings.HasPrefix(got, entry.Key) {
				t.Fatalf("text at KeyPos %v of %q = %q, want prefix %q", entry.KeyPos, text, got, entry.Key)
			}
			if got := line[entry.ValuePos.Column-1:]; got != entry.Value {
				t.Fatalf("text at ValuePos %v of %q = %q, want %q", entry.ValuePos, text, got, entry.Value)
			}
		}
	})
}
