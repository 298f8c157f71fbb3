package recovery

import (
	"fmt"
	"strings"
	"testing"
)

func TestParseEndpoint(t *testing.T) {
	tests := map[string]string{
		"1=CONTROLLER://host:9093":       "1 CONTROLLER://host:9093",
		"12=controller://10.0.0.1:1":     "12 CONTROLLER://10.0.0.1:1",
		"3=C-2.x_y://[2001:db8::1]:9093": "3 C-2.X_Y://[2001:db8::1]:9093",
		"1=CONTROLLER://host:0":          "between 1 and 65535",
		"1=CONTROLLER://host:65536":      "between 1 and 65535",
		"1=CONTROLLER://host":            "must have the form",
		"CONTROLLER://host:1":            "must have the form",
		"1=CONTROLLER://a:b:1":           "must have the form",
		"1=CONTROLLER://:1":              "must have the form",
		"1=C://$(id):1":                  "must have the form",
		"4294967296=C://h:1":             "must have the form",
		"-1=C://h:1":                     "must have the form",
		"":                               "must have the form",
	}
	for text, want := range tests {
		e, err := ParseEndpoint(text)
		got := fmt.Sprint(e.Voter) + " " + e.String()
		if err != nil {
			got = err.Error()
		}
		if got != want && (err == nil || !strings.Contains(got, want)) {
			t.Errorf("%s: %s, want %s", text, got, want)
		}
	}
}

func FuzzParseEndpoint(f *testing.F) {
	f.Add("1=CONTROLLER://host:9093")
	f.Add("3=C://[::1]:1")
	f.Fuzz(func(t *testing.T, text string) {
		e, err := ParseEndpoint(text)
		if err != nil {
			return
		}
		again, err := ParseEndpoint(fmt.Sprint(e.Voter) + "=" + e.String())
		if err != nil || again != e {
			t.Errorf("%q is %+v, and then %+v, %v", text, e, again, err)
		}
	})
}
