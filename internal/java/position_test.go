package java

import (
	"errors"
	"testing"

	"pgregory.net/rapid"
)

func at(line, column int) Position { return Position{Line: line, Column: column} }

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
			entries, err := ScanProperties([]byte(test.text))
			if err != nil || len(entries) == 0 {
				t.Fatalf("entries %v, error %v", entries, err)
			}
			last := entries[len(entries)-1]
			if last.KeyPos != test.key || last.ValuePos != test.value {
				t.Errorf("key at %v, value at %v; want %v and %v", last.KeyPos, last.ValuePos, test.key, test.value)
			}
		})
	}
}

func TestPositionAt(t *testing.T) {
	entries, err := ScanProperties([]byte("voters=1@a:1,\\\r\n    2@b:2,\\\n\t3@\\u0063:3\nnext=x\n"))
	if err != nil {
		t.Fatal(err)
	}
	e := entries[0]
	if e.Value != "1@a:1,2@b:2,3@c:3" {
		t.Fatalf("value = %q, want 1@a:1,2@b:2,3@c:3", e.Value)
	}
	tests := map[int]Position{
		0:            at(1, 8),
		6:            at(2, 5),
		12:           at(3, 2),
		14:           at(3, 4),
		15:           at(3, 10),
		len(e.Value): at(3, 12),
	}
	for i, want := range tests {
		if got := e.PositionAt(i); got != want {
			t.Errorf("byte %d at %v, want %v", i, got, want)
		}
	}
	if (Entry{ValuePos: at(4, 2)}).PositionAt(3) != at(4, 2) {
		t.Error("PositionAt of an added entry differs from its ValuePos")
	}
}

func TestMalformedEscape(t *testing.T) {
	entries, err := ScanProperties([]byte("good=1\npath=C:\\users\\x\nalso=2\n"))
	var malformed *MalformedEscapeError
	if !errors.As(err, &malformed) {
		t.Fatalf("got error %v, want a MalformedEscapeError", err)
	}
	if malformed.Pos != at(2, 8) || malformed.Key != "path" || malformed.Sequence != `\users` {
		t.Errorf("got %#v, want key path and sequence \\users at 2:8", malformed)
	}
	if len(entries) != 2 || entries[1].Key != "also" {
		t.Errorf("got entries %+v, want good and also", entries)
	}
}

func TestProperties(t *testing.T) {
	props, err := ParseProperties([]byte("a=1\nb=${c}\na=2\n=empty\n"))
	if err != nil {
		t.Fatal(err)
	}

	if v, ok := props.Get("a"); !ok || v != "2" {
		t.Errorf("Get(a) = %q, want 2", v)
	}
	if _, ok := props.Get("x"); ok {
		t.Error("Get found the missing key x")
	}
	if e, ok := props.Lookup("a"); !ok || e.KeyPos.Line != 3 {
		t.Errorf("Lookup(a) is at %v, want line 3", e.KeyPos)
	}
	if _, ok := props.Lookup("x"); ok {
		t.Error("Lookup found the missing key x")
	}

	if hidden := props.OverriddenEntries(); len(hidden) != 1 || hidden[0].Value != "1" {
		t.Errorf("overridden entries = %+v, want a=1", hidden)
	}
	if len(props.EffectiveEntries()) != 3 || len(props.Entries()) != 4 {
		t.Errorf("%d of %d entries are effective, want 3 of 4", len(props.EffectiveEntries()), len(props.Entries()))
	}
	if v, ok := props.Get("b"); !ok || v != "${c}" {
		t.Errorf("Get(b) = %q, want ${c}", v)
	}

	props.Add(Entry{Key: "b", Value: "over"})
	if v, _ := props.Get("b"); v != "over" {
		t.Errorf("Get(b) after Add = %q, want over", v)
	}
}

// TestPositionsPointAtKeys checks on random files that each key and value is at its
// reported position.
func TestPositionsPointAtKeys(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		lines := rapid.SliceOfN(rapid.StringMatching(`[a-z]{1,5}[=: ][A-Z]{1,5}|#[a-z ]{0,5}|`), 1, 8).Draw(t, "lines")
		ending := rapid.SampledFrom([]string{"\n", "\r\n", "\r"}).Draw(t, "ending")
		text := ""
		for _, line := range lines {
			text += line + ending
		}
		entries, err := ScanProperties([]byte(text))
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range entries {
			line := lines[e.KeyPos.Line-1]
			if line[e.KeyPos.Column-1:][:len(e.Key)] != e.Key || line[e.ValuePos.Column-1:] != e.Value {
				t.Fatalf("%q: %+v", text, e)
			}
		}
	})
}
