package image

import (
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// RegisteredLevels returns the highest level of each feature that a node supports according to its
// registration as a broker, as a controller, or as both.
func (img *Image) RegisteredLevels(nodeID int32) map[string]int16 {
	levels := map[string]int16{}
	if broker := img.Brokers[nodeID]; broker != nil {
		for name, supported := range broker.Features {
			levels[name] = supported.Max
		}
	}
	if controller := img.Controllers[nodeID]; controller != nil {
		for name, supported := range controller.Features {
			levels[name] = max(levels[name], supported.Max)
		}
	}
	return levels
}

// isRegisteredLevel reports whether any node has registered support for a feature level.
func (img *Image) isRegisteredLevel(name string, level int16) bool {
	for _, broker := range img.Brokers {
		if broker.Features[name].Has(level) {
			return true
		}
	}
	for _, controller := range img.Controllers {
		if controller.Features[name].Has(level) {
			return true
		}
	}
	return false
}

// levelAt is a feature level and the offset of the record that sets it.
type levelAt struct {
	name   string
	level  int16
	offset int64
}

// checkLevel reports a feature level in the current record that [Options.Release] does not support.
func (b *Builder) checkLevel(name string, level int16) {
	kafka := b.opts.Release
	mayBeNew := name != MetadataVersionFeature || level > kafka.LatestMetadataVersion().Level
	switch {
	case supportsLevel(kafka, name, level), mayBeNew && kafka.IsFuture():
	case mayBeNew && kafka == release.Newest() && b.opts.TrustRegistrations:
		// In a snapshot and in a new log, the levels precede the registrations.
		b.futureLevels = append(b.futureLevels, levelAt{name: name, level: level, offset: b.current.Offset})
	default:
		b.reportUnknownLevel(name, level)
	}
}

// reportUnregisteredLevels completes the checks that checkLevel has postponed.
func (b *Builder) reportUnregisteredLevels() {
	for _, future := range b.futureLevels {
		if !b.img.isRegisteredLevel(future.name, future.level) {
			b.current = &metalog.Record{Offset: future.offset} // problems take their offset from this record
			b.reportUnknownLevel(future.name, future.level)
		}
	}
	b.futureLevels = nil
}

func (b *Builder) reportUnknownLevel(name string, level int16) {
	b.reportApplied(UnknownFeatureLevel, "/features/"+name, "%s level %d is not supported by Kafka %s",
		name, level, b.opts.Release)
}
