package image

import (
	"slices"

	"github.com/kraftctl/kraftctl/kraft/release"
)

// UncappedBrokers returns the sorted IDs of the brokers that run a Kafka version before 3.7. Later
// versions cap min.insync.replicas at the number of replicas of a partition.
func (img *Image) UncappedBrokers() []int32 {
	if img.Features[MetadataVersionFeature] >= release.LevelCappedISR {
		return nil
	}

	var ids []int32
	for id, broker := range img.Brokers {
		// A ZooKeeper broker registers its inter.broker.protocol.version, which does not show its version.
		supported, isKnown := broker.Features[MetadataVersionFeature]
		if isKnown && !broker.MigratingZK && supported.Max < release.LevelCappedISR {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}
