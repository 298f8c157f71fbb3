package release_test

import (
	"testing"

	"github.com/kraftctl/kraftctl/kraft/release"
)

// TestLatestMetadataVersions checks the default version of each release's kafka-storage,
// and the newest version that the release recognizes.
func TestLatestMetadataVersions(t *testing.T) {
	tests := map[release.Release]struct{ stable, latest string }{
		release.V3_3: {stable: "3.3-IV3", latest: "3.3-IV3"},
		release.V3_4: {stable: "3.4-IV0", latest: "3.4-IV0"},
		release.V3_5: {stable: "3.5-IV2", latest: "3.5-IV2"},
		release.V3_6: {stable: "3.6-IV2", latest: "3.6-IV2"},
		release.V3_7: {stable: "3.7-IV4", latest: "3.8-IV0"},
		release.V3_8: {stable: "3.8-IV0", latest: "3.9-IV0"},
		release.V3_9: {stable: "3.9-IV0", latest: "4.0-IV1"},
		release.V4_0: {stable: "4.0-IV3", latest: "4.1-IV0"},
		release.V4_1: {stable: "4.1-IV1", latest: "4.2-IV1"},
		release.V4_2: {stable: "4.2-IV1", latest: "4.3-IV0"},
		release.V4_3: {stable: "4.3-IV0", latest: "4.4-IV0"},
		release.V4_4: {stable: "4.4-IV2", latest: "4.5-IV0"},
	}

	for r, want := range tests {
		if got := r.LatestStableMetadataVersion().Name; got != want.stable {
			t.Errorf("%s formats with %s; want %s", r, got, want.stable)
		}
		if got := r.LatestMetadataVersion().Name; got != want.latest {
			t.Errorf("%s knows up to %s; want %s", r, got, want.latest)
		}
	}
}

// The expected results come from `kafka-storage version-mapping -r` and `format -r`. An
// empty result means that Kafka rejected the text.
func TestParseMetadataVersion(t *testing.T) {
	tests := []struct {
		r          release.Release
		text, want string
	}{
		{r: release.V4_4, text: "4.4", want: "4.4-IV2"},
		{r: release.V4_4, text: "4.4.0", want: "4.4-IV2"},
		{r: release.V4_4, text: "4.4.0-IV1", want: "4.4-IV2"},
		{r: release.V4_4, text: "4.4-IV1", want: "4.4-IV1"},
		{r: release.V4_4, text: "3.5.x", want: "3.5-IV2"},
		{r: release.V4_4, text: "3.3.2.1", want: "3.3-IV3"},
		{r: release.V4_4, text: "4.5-IV0", want: "4.5-IV0"},
		{r: release.V4_4, text: "4.5", want: ""},
		{r: release.V4_4, text: "3.5.", want: ""},
		{r: release.V4_4, text: "3..5", want: ""},
		{r: release.V4_4, text: " 3.5", want: ""},
		{r: release.V4_4, text: "3.5-iv0", want: ""},
		{r: release.V4_4, text: "3.3-IV0", want: ""},
		{r: release.V4_4, text: "", want: ""},
		{r: release.V3_9, text: "3.3-IV0", want: "3.3-IV0"},
		{r: release.V3_9, text: "0.11.0.1", want: "0.11.0-IV2"},
		{r: release.V3_9, text: "0.8.0", want: "0.8.0"},
		{r: release.V3_9, text: "4.0", want: ""},
		{r: release.V4_0, text: "4.1", want: ""},
		{r: release.V4_0, text: "4.1-IV0", want: "4.1-IV0"},
	}

	for _, test := range tests {
		got, known := test.r.ParseMetadataVersion(test.text)
		if got.Name != test.want || known != (test.want != "") {
			t.Errorf("%s: %q means %q (%v); want %q", test.r, test.text, got.Name, known, test.want)
		}
	}
}

func TestMetadataVersionsAreInOrder(t *testing.T) {
	for _, r := range release.All() {
		last := int16(-1)
		for _, v := range r.MetadataVersions() {
			if v.Level < last || v.Level >= 0 && v.Level == last {
				t.Errorf("%s: %s has level %d after %d", r, v.Name, v.Level, last)
			}
			last = v.Level
			found, ok := r.MetadataVersionAt(v.Level)
			if !ok || v.Level >= 0 && found != v {
				t.Errorf("%s: level %d is %s; want %s", r, v.Level, found.Name, v.Name)
			}
		}
	}
}

// TestDefaultLevelsExist checks that the default level of every feature can also be set
// explicitly.
func TestDefaultLevelsExist(t *testing.T) {
	for _, r := range release.All() {
		base, choosable := r.FeatureBase()
		for _, f := range r.Features() {
			if !choosable {
				t.Errorf("%s has feature %s and no base", r, f.Name)
			}
			for _, v := range r.MetadataVersions() {
				level := f.Default(r, v.Level)
				if level == 0 {
					continue
				}
				known, ok := f.Level(r, level, !v.Stable(r))
				if !ok || v.Level < base.Level || v.Level < known.Needs {
					t.Errorf("%s: %s=%d is the default of %s and cannot be set there", r, f.Name, level, v.Name)
				}
			}
		}
	}
}
