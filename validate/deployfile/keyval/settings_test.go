package keyval

import (
	"strconv"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/validate/deployfile/limits"
)

func TestSetStopsOneAboveLimit(t *testing.T) {
	var s Settings
	for i := range 2 * limits.MaxVariables {
		s.Set(Setting{Name: strconv.Itoa(i)})
	}
	s.Set(Setting{Name: "0", Value: "new"})
	if len(s) != limits.MaxVariables+1 || s[0].Value != "new" {
		t.Errorf("got %d settings, the first with %q; want %d and %q", len(s), s[0].Value, limits.MaxVariables+1, "new")
	}
}

func TestUnknownValueIsSet(t *testing.T) {
	s := Settings{{Name: "empty"}, {Name: "unknown", WhyUnknown: "a Secret"}, {Name: "known", Value: "a"}}
	if got := s.FirstSet(Setting{}, "missing", "empty", "unknown", "known").Name; got != "unknown" {
		t.Errorf("FirstSet = %q, want %q", got, "unknown")
	}
}

func TestMarkSubstitutedQuotesNoSecret(t *testing.T) {
	for name, wantQuoted := range map[string]bool{"KAFKA_BROKER_RACK": true, "KAFKA_SSL_KEY_PASSWORD": false} {
		s := Setting{Name: name, Value: "a$XY"}
		s.MarkSubstituted("$XY")
		if s.WhyUnknown == "" || strings.Contains(s.WhyUnknown, "$XY") != wantQuoted {
			t.Errorf("%s: WhyUnknown = %q, want one (with the placeholder: %t)", name, s.WhyUnknown, wantQuoted)
		}
	}
}

func TestParseBytes(t *testing.T) {
	for size, want := range map[string]int{
		"100": 100, "512m": 512 << 20, "1Gi": 1 << 30, "0.5gb": 512 << 20, "": 0, "-1g": 0, "${SIZE}": 0,
	} {
		if got := ParseBytes(size); got != want {
			t.Errorf("ParseBytes(%q) = %d, want %d", size, got, want)
		}
	}
	if got := ParseBytes("999999999999999t"); got <= 0 {
		t.Errorf("a huge size overflowed to %d", got)
	}
}
