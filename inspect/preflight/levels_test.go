package preflight

import (
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// What UpdateFeatures with validateOnly answered on each release, for the levels it allows at its own default.
func TestLowestFrom(t *testing.T) {
	for from, lowest := range map[int16]int16{33: 33, 31: 30, 30: 30, 29: 23, 27: 23, 25: 23, 21: 17, 20: 17, 19: 17, 14: 14, 11: 11, 10: 8, 8: 8, 7: 7} {
		if got := lowestFrom(from); got != lowest {
			t.Errorf("from %d down to %d, Kafka says %d", from, got, lowest)
		}
	}
}

// The ranges that ApiVersions of the released servers answers.
func TestSupported(t *testing.T) {
	for _, c := range []struct {
		release release.Release
		feature string
		want    string
	}{
		{release.V3_3, "metadata.version", "1-7"},
		{release.V3_5, "metadata.version", "1-11"},
		{release.V3_9, "metadata.version", "1-21"},
		{release.V4_0, "metadata.version", "7-25"},
		{release.V4_3, "metadata.version", "7-30"},
		{release.V4_4, "metadata.version", "7-33"},
		{release.V3_9, "kraft.version", "0-1"},
		{release.V3_9, "transaction.version", "0"},
		{release.V4_0, "transaction.version", "0-2"},
		{release.V4_0, "share.version", "0"},
		{release.V4_1, "share.version", "0-1"},
		{release.V4_1, "streams.version", "0"},
		{release.V4_2, "streams.version", "0-1"},
		{release.V4_4, "share.version", "0-2"},
	} {
		if got := supported(c.release, c.feature, false).String(); got != c.want {
			t.Errorf("%s %s: %s, the server says %s", c.release, c.feature, got, c.want)
		}
	}
	if got := supported(release.V4_3, "metadata.version", true); got.Max != 31 {
		t.Errorf("with unstable levels 4.3 goes to %d", got.Max)
	}
}

// The tables name what exists, and every release has its wording.
func TestTables(t *testing.T) {
	for _, r := range release.All() {
		for i, w := range []wording{unknownLevel, noMeta, quorumText} {
			if w.of(r) == "" {
				t.Errorf("%s has no text in table %d", r, i)
			}
		}
	}
	said := 0
	for _, known := range metadata.Types() {
		_, refused := refusals[known.Name]
		_, passes := unseen[known.Name]
		if later := known.Highest() > 0; later != (refused || passes) {
			t.Errorf("%s: it has later versions: %t, and what becomes of them is said: %t", known.Name, later, !later)
		} else if later {
			said++
		}
	}
	if said != len(refusals)+len(unseen) {
		t.Error("the tables name a type that does not exist, or one twice")
	}
	for _, l := range losses {
		if _, ok := release.Newest().Feature(l.feature); !ok {
			t.Errorf("there is no feature %s", l.feature)
		}
	}
}

func TestFirstToSupport(t *testing.T) {
	first := func(feature string, level int16) int {
		return slices.IndexFunc(release.All(), func(r release.Release) bool { return supported(r, feature, false).Has(level) })
	}
	for level, want := range map[int16]release.Release{7: release.V3_3, 21: release.V3_9, 30: release.V4_3, 33: release.V4_4} {
		if got := first(release.MetadataVersionFeature, level); got != int(want) {
			t.Errorf("level %d: %d", level, got)
		}
	}
	if first("foo.version", 1) >= 0 {
		t.Error("no release supports foo.version")
	}
}
