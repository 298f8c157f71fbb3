package release_test

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/release"
)

func TestParse(t *testing.T) {
	for text, want := range map[string]release.Release{
		"3.3":                release.V3_3,
		"3.3.2":              release.V3_3,
		"4.4.0":              release.V4_4,
		"v4.0.1":             release.V4_0,
		"4.1.0-rc1":          release.V4_1,
		"3.9.0.redhat-00001": release.V3_9,
		"3.7.2.1":            release.V3_7,
		"7.9.1-ccs":          release.V3_9,
		"8.1.0-ce":           release.V4_1,
	} {
		if got, err := release.Parse(text); err != nil || got != want {
			t.Errorf("Parse(%q) = %s, %v; want %s", text, got, err, want)
		}
	}

	validRange := "3.3 to " + release.Newest().String()
	invalid := []string{"", "4", "3.2", "9.9", "4.4.x", "latest", "4..1", "7.9.1", "7.2.0-ccs", "7.9.1-ccs-test"}
	for _, text := range invalid {
		if _, err := release.Parse(text); err == nil || !strings.Contains(err.Error(), validRange) {
			t.Errorf("Parse(%q) error = %v, want one that lists the valid versions", text, err)
		}
	}

	for _, r := range release.All() {
		for _, name := range []string{r.String(), r.Observed()} {
			if got, err := release.Parse(name); err != nil || got != r {
				t.Errorf("Parse(%q) = %s, %v; want %s", name, got, err, r)
			}
		}
	}
}
