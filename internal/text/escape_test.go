package text_test

import (
	"reflect"
	"testing"
	"unicode"

	"github.com/kraftctl/kraftctl/internal/text"
)

func TestEscape(t *testing.T) {
	for given, want := range map[string]string{
		"orders-1 größe 注文":        "orders-1 größe 注文",
		"a\nb\tc\r":                `a\nb\tc\r`,
		"\x1b]0;title\x07":         `\u001b]0;title\u0007`,
		"\u009b31m\x7f":            `\u009b31m\u007f`,
		"user\u202egnp.exe\u2069":  `user\u202egnp.exe\u2069`,
		"one\u2028two\u2029three":  `one\u2028two\u2029three`,
		"\x9b31m, which is no UTF": `\x9b31m, which is no UTF`,
		"\ufffd":                   "\ufffd",
	} {
		if got := text.Escape(given); got != want {
			t.Errorf("Escape(%q) = %s, want %s", given, got, want)
		}
	}
}

func TestPlainStopsAtUnprintableByte(t *testing.T) {
	for at := range 20 {
		for c := range 256 {
			line := []byte("~ twenty characters ")
			line[at] = byte(c)
			want := at
			if c >= ' ' && c < 0x7f {
				want = len(line)
			}
			if got := text.PrintablePrefixLen(line); got != want {
				t.Errorf("Plain(%q) = %d, want %d", line, got, want)
			}
		}
	}
}

func FuzzEscape(f *testing.F) {
	f.Add("a\x1b[2Jb\u202e")
	f.Fuzz(func(t *testing.T, given string) {
		got := text.Escape(given)
		for _, r := range got {
			if unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r) {
				t.Errorf("%q keeps %q", got, r)
			}
		}
		if again := text.Escape(got); again != got {
			t.Errorf("%q: escaped twice it is %q", got, again)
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
		List:   []inner{{"b\n"}},
		Map:    map[string]*inner{"c\n": {"d\n"}},
		Any:    []any{"e\n", 1},
		Bytes:  []byte("f\n"),
		hidden: "g\n",
	}
	want := report{
		Name:   `a\n`,
		List:   []inner{{`b\n`}},
		Map:    map[string]*inner{`c\n`: {`d\n`}},
		Any:    []any{`e\n`, 1},
		Bytes:  []byte("f\n"),
		hidden: "g\n",
	}

	if got := text.Escaped(&given); !reflect.DeepEqual(got, &want) {
		t.Errorf("Escaped = %+v, want %+v", got, want)
	}
	if given.List[0].Name != "b\n" || given.Map["c\n"].Name != "d\n" {
		t.Errorf("the report itself was changed: %+v", given)
	}
}
