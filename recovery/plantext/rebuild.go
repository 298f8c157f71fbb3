package plantext

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/recovery"
)

// describeSource returns the text of the plan's "Source" line. If no metadata log survived,
// the text has a second line with the feature levels.
func describeSource(p *recovery.Plan) string {
	if p.Rebuild == nil {
		if p.Chosen.Shortened {
			return fmt.Sprintf("%s, up to offset %d", p.Chosen.Name, p.Loss.Kept-1)
		}
		return fmt.Sprintf("%s, last written %s", p.Chosen.Name, describeSourceTime(p))
	}

	levels := []string{release.MetadataVersionFeature + " " + p.Quorum.MetadataVersion}
	for _, name := range slices.Sorted(maps.Keys(p.Rebuild.FeatureLevels)) {
		if name != release.MetadataVersionFeature {
			levels = append(levels, fmt.Sprintf("%s %d", name, p.Rebuild.FeatureLevels[name]))
		}
	}
	return fmt.Sprintf("topic data on %s; no metadata log survived\nFeatures %s (from %s)",
		text.Nodes("broker", p.TopicData.StoppedBrokers), strings.Join(levels, ", "),
		cmp.Or(p.Rebuild.FeatureSource, "the defaults of that Kafka version"))
}
