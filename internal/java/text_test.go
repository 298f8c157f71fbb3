package java_test

import (
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/internal/java"
)

func TestTrim(t *testing.T) {
	tests := []struct {
		name  string
		input string
		want  string
	}{
		{name: "ASCII whitespace", input: " a b\t\n", want: "a b"},
		{name: "no-break space is kept", input: "\u00a0a ", want: "\u00a0a"},
		{name: "control characters", input: "\x00x\x1f", want: "x"},
		{name: "empty", input: "", want: ""},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if got := java.Trim(test.input); got != test.want {
				t.Errorf("Trim(%q) = %q, want %q", test.input, got, test.want)
			}
		})
	}
}

// The expectations are those of String.split on OpenJDK 17.
func TestSplit(t *testing.T) {
	tests := []struct {
		name string
		in   string
		want []string
	}{
		{name: "empty input", in: "", want: []string{""}},
		{name: "only a separator", in: ",", want: nil},
		{name: "trailing empty fields", in: "a,,", want: []string{"a"}},
		{name: "leading empty field", in: ",a", want: []string{"", "a"}},
		{name: "inner empty field", in: "a,,b", want: []string{"a", "", "b"}},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if got := java.Split(test.in, ","); !slices.Equal(got, test.want) {
				t.Errorf("Split(%q) = %q; want %q", test.in, got, test.want)
			}
		})
	}
}

// shortBits is the size of Java's short type.
const shortBits = 16

func TestParseIntAcceptsDecimalNumbers(t *testing.T) {
	tests := map[string]int64{"0": 0, "+7": 7, "-1": -1, "007": 7, "32767": 32767}
	for input, want := range tests {
		t.Run(input, func(t *testing.T) {
			got, err := java.ParseInt(input, shortBits)
			if err != nil {
				t.Fatalf("ParseInt(%q): %v", input, err)
			}
			if got != want {
				t.Errorf("ParseInt(%q) = %d; want %d", input, got, want)
			}
		})
	}
}

func TestParseIntFailsWithJavaMessage(t *testing.T) {
	inputs := map[string]string{
		"empty":         "",
		"leading space": " 1",
		"underscore":    "1_0",
		"hexadecimal":   "0x1",
		"out of range":  "32768",
		"fraction":      "1.0",
		"two signs":     "--1",
	}
	for name, input := range inputs {
		t.Run(name, func(t *testing.T) {
			want := `For input string: "` + input + `"`
			_, err := java.ParseInt(input, shortBits)
			if err == nil || err.Error() != want {
				t.Errorf("ParseInt(%q) error = %v; want %q", input, err, want)
			}
		})
	}
}

func TestPath(t *testing.T) {
	tests := map[string]string{
		"/a//b/":    "/a/b",
		"a":         "a",
		"./d1":      "./d1",
		"/":         "/",
		"":          "",
		"/x/../y//": "/x/../y",
	}
	for path, want := range tests {
		if got := java.Path(path); got != want {
			t.Errorf("Path(%q) = %q; want %q", path, got, want)
		}
	}
}
