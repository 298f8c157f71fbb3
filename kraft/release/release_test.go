package release_test

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/release"
)

func TestParse(t *testing.T) {
	tests := map[string]release.Release{
		"3.3":                release.V3_3,
		"3.3.2":              release.V3_3,
		"4.4.0":              release.V4_4,
		"v4.0.1":             release.V4_0,
		"4.1.0-rc1":          release.V4_1,
		"3.9.0.redhat-00001": release.V3_9,
		"3.7.2.1":            release.V3_7,
		"7.9.1-ccs":          release.V3_9,
		"8.1.0-ce":           release.V4_1,
	}

	for text, want := range tests {
		t.Run(text, func(t *testing.T) {
			checkParse(t, text, want)
		})
	}
}

// checkParse verifies that text is parsed as the release want.
func checkParse(t *testing.T, text string, want release.Release) {
	t.Helper()
	got, err := release.Parse(text)
	if err != nil {
		t.Fatalf("Parse(%q): %v", text, err)
	}
	if got != want {
		t.Errorf("Parse(%q) = %s, want %s", text, got, want)
	}
}

func TestParseErrorListsValidVersions(t *testing.T) {
	validRange := "3.3 to 5.x"
	invalid := []string{
		"43", "3.10", "6.0", "4.100", "4.05", "5.-1", "5.5.0-ccs",
		"", "4", "3.2", "9.9", "4.4.x", "latest", "4..1", "7.9.1", "7.2.0-ccs", "7.9.1-ccs-test",
	}
	for _, text := range invalid {
		t.Run(text, func(t *testing.T) {
			_, err := release.Parse(text)
			if err == nil {
				t.Fatalf("Parse(%q) succeeded, want an error", text)
			}
			if !strings.Contains(err.Error(), validRange) {
				t.Errorf("Parse(%q): error = %q, want it to contain %q", text, err, validRange)
			}
		})
	}
}

func TestParseAcceptsNamesOfAllReleases(t *testing.T) {
	for _, r := range release.All() {
		checkParse(t, r.String(), r)
		checkParse(t, r.Observed(), r)
	}
}

func TestFutureReleasesUseNewestTables(t *testing.T) {
	newest := release.Newest()
	previous := newest
	for _, name := range []string{release.Next().String(), "4.19", "5.0", "5.10"} {
		r, err := release.Parse(name + ".1")
		if err != nil || r.String() != name || r <= previous || r.Known() != newest {
			t.Fatalf("Parse(%s.1) = %s, %v; want a future release after %s", name, r, err, previous)
		}
		previous = r

		if got, want := len(release.ConfigKeys(r)), len(release.ConfigKeys(newest)); got != want {
			t.Errorf("Kafka %s has %d keys, want %d", r, got, want)
		}
		if got, want := r.LatestStableMetadataVersion(), newest.LatestStableMetadataVersion(); got != want {
			t.Errorf("Kafka %s has metadata.version %s, want %s", r, got.Name, want.Name)
		}
	}
}
