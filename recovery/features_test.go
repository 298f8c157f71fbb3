package recovery

import (
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/kraft/coordinator"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/recovery/reconcile"
)

func TestFindUsedFeatures(t *testing.T) {
	const kafka39, kafka40, logEnd, name = 21, 25, 1000, coordinator.GroupFeature
	tests := []struct {
		name            string
		metadataVersion int16
		usedAt          int64
		want            []UsedFeature
	}{
		{"upgraded later", kafka40, logEnd + 1, []UsedFeature{{Name: name, Level: 1, IsRestored: true}}},
		{"newer than kraftctl", 99, logEnd + 1, []UsedFeature{{Name: name, Level: 1, IsRestored: true}}},
		{"may be early access", kafka39, logEnd + 1, []UsedFeature{{Name: name, Level: 1}}},
		{"downgraded on purpose", kafka40, logEnd - 1, nil},
	}
	for _, test := range tests {
		state := image.New()
		state.Features[release.MetadataVersionFeature] = test.metadataVersion
		contents := &facts.Contents{CoordinatorLogs: []facts.CoordinatorLog{
			{Features: map[string]coordinator.FeatureUse{name: {Level: 1, Time: test.usedAt}}},
		}}
		inventory := reconcile.Inventory{Directories: []*facts.Directory{{Contents: facts.Observe(contents)}}}
		if got := findUsedFeatures(state, logEnd, []reconcile.Inventory{inventory}); !slices.Equal(got, test.want) {
			t.Errorf("%s: got %#v, want %#v", test.name, got, test.want)
		}
	}
}

func TestPlanKeepsUnknownMetadataVersion(t *testing.T) {
	var p Plan
	p.Quorum.MetadataVersion = "99"
	if level, version := p.metadataVersion(), p.FormatRelease(); level != 99 || version != release.Newest() {
		t.Errorf("got level %d and Kafka %s, want level 99 and Kafka %s", level, version, release.Newest())
	}
}
