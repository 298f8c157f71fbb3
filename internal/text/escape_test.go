package text_test

import (
	"math"
	"reflect"
	"testing"
	"unicode"

	"github.com/kraftctl/kraftctl/internal/text"
)

func TestEscape(t *testing.T) {
	tests := []struct {
		name  string
		input string
		want  string
	}{
		{name: "printable Unicode", input: "orders-1 größe 注文", want: "orders-1 größe 注文"},
		{name: "whitespace controls", input: "a\nb\tc\r", want: `a\nb\tc\r`},
		{name: "terminal title sequence", input: "\x1b]0;title\x07", want: `\u001b]0;title\u0007`},
		{name: "C1 control and DEL", input: "\u009b31m\x7f", want: `\u009b31m\u007f`},
		{name: "bidirectional controls", input: "user\u202egnp.exe\u2069", want: `user\u202egnp.exe\u2069`},
		{name: "Unicode separators", input: "one\u2028two\u2029three", want: `one\u2028two\u2029three`},
		{name: "invalid UTF-8", input: "\x9b31m, which is no UTF", want: `\x9b31m, which is no UTF`},
		{name: "replacement character", input: "\ufffd", want: "\ufffd"},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if got := text.Escape(test.input); got != test.want {
				t.Errorf("Escape(%q) = %q, want %q", test.input, got, test.want)
			}
		})
	}
}

// TestPrintablePrefixLen tries every byte value at every position of a printable line.
func TestPrintablePrefixLen(t *testing.T) {
	const printableLine = "~ twenty characters "
	for position := range len(printableLine) {
		for value := range math.MaxUint8 + 1 {
			line := []byte(printableLine)
			line[position] = byte(value)

			want := position
			isPrintableASCII := value >= ' ' && value <= '~'
			if isPrintableASCII {
				want = len(line)
			}
			if got := text.PrintablePrefixLen(line); got != want {
				t.Errorf("PrintablePrefixLen(%q) = %d, want %d", line, got, want)
			}
		}
	}
}

// FuzzEscape verifies that Escape leaves no control characters and is idempotent.
func FuzzEscape(f *testing.F) {
	f.Add("a\x1b[2Jb\u202e")
	f.Fuzz(func(t *testing.T, given string) {
		got := text.Escape(given)
		for _, r := range got {
			if unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r) {
				t.Errorf("Escape(%q) = %q, want no control character %q", given, got, r)
			}
		}
		if again := text.Escape(got); again != got {
			t.Errorf("Escape(Escape(%q)) = %q, want %q", given, again, got)
		}
	})
}

func TestEscapedReachesNestedStrings(t *testing.T) {
	type inner struct{ Name string }
	type report struct {
		Name   string
		List   []inner
		Map    map[string]*inner
		Any    any
		Bytes  []byte
		None   *inner
		hidden string
	}

	given := report{
		Name:   "a\n",
		List:   []inner{{Name: "b\n"}},
		Map:    map[string]*inner{"c\n": {Name: "d\n"}},
		Any:    []any{"e\n", 1},
		Bytes:  []byte("f\n"),
		hidden: "g\n",
	}
	want := report{
		Name:   `a\n`,
		List:   []inner{{Name: `b\n`}},
		Map:    map[string]*inner{`c\n`: {Name: `d\n`}},
		Any:    []any{`e\n`, 1},
		Bytes:  []byte("f\n"),
		hidden: "g\n",
	}

	if got := text.Escaped(&given); !reflect.DeepEqual(got, &want) {
		t.Errorf("Escaped = %+v, want %+v", got, want)
	}

	// Escaped must copy the values that it reaches through slices and pointers.
	if got := given.List[0].Name; got != "b\n" {
		t.Errorf("after Escaped, the input has List[0].Name = %q, want %q", got, "b\n")
	}
	if got := given.Map["c\n"].Name; got != "d\n" {
		t.Errorf("after Escaped, the input has the map value %q, want %q", got, "d\n")
	}
}
