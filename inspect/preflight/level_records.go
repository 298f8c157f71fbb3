// This file checks each FeatureLevelRecord against the levels that a release supports. The
// findings are created without a file, which addFinding fills in.

package preflight

import (
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// checkFeatureLevel records and checks a feature level. Kafka applies the levels in order,
// so an unsupported level fails even if a later record replaces it.
func (s *scanner) checkFeatureLevel(r *metalog.Record, record *metadata.FeatureLevelRecord) {
	name := strings.Clone(record.Name) // the reader reuses the record's buffer
	level := record.FeatureLevel
	supported := supportedLevels(s.rel, name, s.allowsUnstable)

	// Kafka 3.9 and 4.0 write this record for an upgrade of kraft.version, but later releases
	// still use level 0 (written by 3.9.2 and 4.0.2, then loaded by 4.1.2 and 4.4.0).
	if name == release.KRaftVersionFeature && supported.Has(level) {
		f := kraftVersionRecord.at("",
			"an upgrade to kraft.version %d on Kafka 3.9 or 4.0 had no effect; the quorum is still static", level)
		s.addLevelFinding(r, name, level, f)
		return
	}

	s.setLevel(name, level)
	if !supported.Has(level) && s.noticesUnsupportedLevel(name, level) {
		s.addLevelFinding(r, name, level, s.unsupportedLevelFinding(name, level, supported))
	}
}

// setLevel records the level of a feature. Level 0 disables the feature.
func (s *scanner) setLevel(feature string, level int16) {
	if level == 0 {
		delete(s.levels, feature)
	} else {
		s.levels[feature] = level
	}
}

// addLevelFinding adds f for the FeatureLevelRecord r, which sets feature to level.
func (s *scanner) addLevelFinding(r *metalog.Record, feature string, level int16, f Finding) {
	f.Feature = feature
	f.Level = &level
	s.addFinding(r, "FeatureLevelRecord", f)
}

// appliesRecords reports whether the node applies the scanned records. A bootstrap file that
// does not initialize the log is only decoded.
func (s *scanner) appliesRecords() bool {
	return !s.isBootstrapFile || s.initializesLog
}

// isUnknownMetadataVersion reports whether feature is metadata.version and the release has
// no definition of level, not even an unstable one.
func (s *scanner) isUnknownMetadataVersion(feature string, level int16) bool {
	if feature != release.MetadataVersionFeature {
		return false
	}
	_, isKnown := s.rel.MetadataVersionAt(level)
	return !isKnown
}

// noticesUnsupportedLevel reports whether the release evaluates an unsupported level in the
// current batch, and therefore fails on it.
func (s *scanner) noticesUnsupportedLevel(feature string, level int16) bool {
	if s.batchSkipped {
		return false
	}
	if s.appliesRecords() {
		return true
	}
	// Some releases look up the metadata.version of a file that they only decode.
	return validatesCheckpointLevel.Contains(s.rel) && s.isUnknownMetadataVersion(feature, level)
}

// unsupportedLevelFinding describes a level outside the supported range.
func (s *scanner) unsupportedLevelFinding(feature string, level int16, supported image.Range) Finding {
	levelRule := featureLevel
	if s.initializesLog {
		levelRule = bootstrapLevel
	}
	f := levelRule.at("", "%s is set to %s, but Kafka %s supports %s",
		feature, formatLevel(feature, level), s.rel, formatLevelRange(supported))

	lookupError := fmt.Sprintf(unknownLevelMessage.forRelease(s.rel), level, s.rel.LatestMetadataVersion().Level)
	applyError := fmt.Sprintf(
		"Tried to apply FeatureLevelRecord FeatureLevelRecord(name='%s', featureLevel=%d), "+
			"but this controller only supports versions %s",
		feature, level, supported)
	switch {
	case !s.appliesRecords():
		f.Role = AnyRole // brokers decode the file too
		f.Log = []string{lookupError}
	case s.isUnknownMetadataVersion(feature, level):
		f.Log = []string{applyError, lookupError}
	default:
		f.Log = []string{applyError}
	}
	return f
}
