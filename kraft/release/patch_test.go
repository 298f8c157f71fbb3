package release_test

import (
	"testing"

	"github.com/kraftctl/kraftctl/kraft/release"
)

func TestPatchDefectAffects(t *testing.T) {
	// The defect exists only in Kafka 3.9.0 and in the builds that correspond to it.
	wantByVersion := map[string]bool{
		"3.9.0":              true,
		"v3.9.0":             true,
		"3.9.0-debian-12-r4": true,
		"7.9.0-ccs":          true,
		"3.9":                false,
		"3.9.1":              false,
		"3.9.10":             false,
		"7.9.1-ccs":          false,
		"3.9.0.redhat-00001": false,
		"3.8.0":              false,
		"4.0.0":              false,
	}

	for version, want := range wantByVersion {
		t.Run(version, func(t *testing.T) {
			line, err := release.Parse(version)
			if err != nil {
				t.Fatalf("Parse(%q): %v", version, err)
			}
			if got := release.AdvertisesWildcardController.Affects(line, release.PatchOf(version)); got != want {
				t.Errorf("Affects(%s) = %t, want %t", version, got, want)
			}
		})
	}
}
