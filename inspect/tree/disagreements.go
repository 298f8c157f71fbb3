package tree

import (
	"iter"
	"maps"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Disagreements is like [Changes] for two states of one cluster that may be based on snapshots of
// different Kafka versions. It omits what Kafka 4 leaves out of its snapshots on purpose: the state of
// the migration from ZooKeeper, a feature level for kraft.version, and the topic configurations that Kafka
// has removed. It also omits the configurations that a defect of Kafka keeps for a deleted topic.
//
// Kafka also leaves out a configuration that is newer than the node. That is a disagreement, because
// the node still lacks the value after its upgrade. So is an entry that both states have, with
// different values.
func Disagreements(a, b *image.Image) iter.Seq[Change] {
	return Changes(withoutDroppedEntries(a, b), withoutDroppedEntries(b, a))
}

// withoutDroppedEntries returns img without the entries that Kafka 4 may have dropped from other.
// It does not modify img.
func withoutDroppedEntries(img, other *image.Image) *image.Image {
	trimmed := *img

	// An upgrade to Kafka 4.0 writes this level for a static quorum, where it has no effect.
	trimmed.Features = maps.Clone(img.Features)
	delete(trimmed.Features, release.KRaftVersionFeature)

	trimmed.Configs = maps.Clone(img.Configs)
	maps.DeleteFunc(trimmed.Configs, func(resource image.Resource, _ map[string]string) bool {
		return resource.Type == image.TopicConfig && img.Topics.ByName(resource.Name) == nil &&
			other.Topics.ByName(resource.Name) == nil
	})

	// A snapshot does not name the version that wrote it, but Kafka 4 never writes a migration state
	// (org.apache.kafka.image.FeaturesImage). Kafka 3 still uses all of the remaining entries.
	if other.Migration != nil {
		return &trimmed
	}
	trimmed.Migration = nil

	// A node ignores the keys that it does not define
	// (org.apache.kafka.server.config.DefaultSupportedConfigChecker).
	for _, key := range release.TopicConfigs.Removed() {
		for resource, values := range trimmed.Configs {
			if _, isSet := values[key]; !isSet || resource.Type != image.TopicConfig {
				continue
			}
			if _, isKept := other.Configs[resource][key]; isKept {
				continue
			}

			values = maps.Clone(values)
			delete(values, key)
			trimmed.Configs[resource] = values
			if len(values) == 0 {
				delete(trimmed.Configs, resource)
			}
		}
	}
	return &trimmed
}
