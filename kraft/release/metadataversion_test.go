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
			t.Errorf("%s: LatestStableMetadataVersion() = %s; want %s", r, got, want.stable)
		}
		if got := r.LatestMetadataVersion().Name; got != want.latest {
			t.Errorf("%s: LatestMetadataVersion() = %s; want %s", r, got, want.latest)
		}
	}
}

// TestParseMetadataVersion uses the results of `kafka-storage version-mapping -r` and
// `format -r`. An empty result means that Kafka rejected the text.
func TestParseMetadataVersion(t *testing.T) {
	tests := []struct {
		name       string
		r          release.Release
		text, want string
	}{
		{name: "line", r: release.V4_4, text: "4.4", want: "4.4-IV2"},
		{name: "patch number", r: release.V4_4, text: "4.4.0", want: "4.4-IV2"},
		{name: "suffix after a patch number", r: release.V4_4, text: "4.4.0-IV1", want: "4.4-IV2"},
		{name: "full name", r: release.V4_4, text: "4.4-IV1", want: "4.4-IV1"},
		{name: "non-numeric patch", r: release.V4_4, text: "3.5.x", want: "3.5-IV2"},
		{name: "four segments", r: release.V4_4, text: "3.3.2.1", want: "3.3-IV3"},
		{name: "unstable full name", r: release.V4_4, text: "4.5-IV0", want: "4.5-IV0"},
		{name: "line without a stable version", r: release.V4_4, text: "4.5", want: ""},
		{name: "trailing dot", r: release.V4_4, text: "3.5.", want: ""},
		{name: "empty segment", r: release.V4_4, text: "3..5", want: ""},
		{name: "leading space", r: release.V4_4, text: " 3.5", want: ""},
		{name: "lowercase suffix", r: release.V4_4, text: "3.5-iv0", want: ""},
		{name: "removed version", r: release.V4_4, text: "3.3-IV0", want: ""},
		{name: "empty", r: release.V4_4, text: "", want: ""},
		{name: "version before its removal", r: release.V3_9, text: "3.3-IV0", want: "3.3-IV0"},
		{name: "patch number of a 0.x version", r: release.V3_9, text: "0.11.0.1", want: "0.11.0-IV2"},
		{name: "name without a suffix", r: release.V3_9, text: "0.8.0", want: "0.8.0"},
		{name: "unstable line in 3.9", r: release.V3_9, text: "4.0", want: ""},
		{name: "unstable line in 4.0", r: release.V4_0, text: "4.1", want: ""},
		{name: "unstable full name in 4.0", r: release.V4_0, text: "4.1-IV0", want: "4.1-IV0"},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			wantOK := test.want != ""
			got, ok := test.r.ParseMetadataVersion(test.text)
			if got.Name != test.want || ok != wantOK {
				t.Errorf("%s: ParseMetadataVersion(%q) = %q, %t; want %q, %t",
					test.r, test.text, got.Name, ok, test.want, wantOK)
			}
		})
	}
}

// preKRaftLevel is the level that all versions before KRaft share.
const preKRaftLevel int16 = -1

func TestMetadataVersionsAreInOrder(t *testing.T) {
	for _, r := range release.All() {
		previous := preKRaftLevel
		for _, version := range r.MetadataVersions() {
			areBothPreKRaft := version.Level == preKRaftLevel && previous == preKRaftLevel
			if version.Level <= previous && !areBothPreKRaft {
				t.Errorf("%s: %s has level %d; want more than %d", r, version.Name, version.Level, previous)
			}
			previous = version.Level
		}
	}
}

func TestMetadataVersionAt(t *testing.T) {
	for _, r := range release.All() {
		for _, want := range r.MetadataVersions() {
			got, ok := r.MetadataVersionAt(want.Level)
			if !ok {
				t.Errorf("%s: MetadataVersionAt(%d) found nothing; want %s", r, want.Level, want.Name)
				continue
			}
			// The level of the versions before KRaft does not identify one of them.
			if want.Level != preKRaftLevel && got != want {
				t.Errorf("%s: MetadataVersionAt(%d) = %s; want %s", r, want.Level, got.Name, want.Name)
			}
		}
	}
}

// TestDefaultLevelsExist checks that the default level of every feature can also be set
// explicitly.
func TestDefaultLevelsExist(t *testing.T) {
	for _, r := range release.All() {
		for _, feature := range r.Features() {
			t.Run(r.String()+"/"+feature.Name, func(t *testing.T) {
				checkDefaultLevels(t, r, feature)
			})
		}
	}
}

// checkDefaultLevels checks the default level of a feature at each metadata.version of r.
func checkDefaultLevels(t *testing.T, r release.Release, feature release.Feature) {
	t.Helper()
	base, ok := r.FeatureBase()
	if !ok {
		t.Fatal("FeatureBase() found no version; want one for a release that has features")
	}

	for _, version := range r.MetadataVersions() {
		level := feature.Default(r, version.Level)
		if level == 0 {
			continue // the feature is disabled
		}

		definition, ok := feature.Level(r, level)
		if !ok {
			t.Errorf("%s: the default level %d is not defined", version.Name, level)
			continue
		}
		if version.Stable(r) && !definition.Stable(r) {
			t.Errorf("%s: the default level %d is unstable; want a stable one", version.Name, level)
		}
		if required := max(base.Level, definition.Needs); version.Level < required {
			t.Errorf("%s: the default level %d requires metadata.version level %d; want at most %d",
				version.Name, level, required, version.Level)
		}
	}
}

func TestOldestSupporting(t *testing.T) {
	for _, r := range release.All() {
		level := r.LatestStableMetadataVersion().Level
		if got := release.OldestSupporting(level); got != r {
			t.Errorf("OldestSupporting(%d) = %s, want %s", level, got, r)
		}
		if got := release.OldestSupporting(level + 1); got <= r {
			t.Errorf("OldestSupporting(%d) = %s, want a release after %s", level+1, got, r)
		}
	}
}
