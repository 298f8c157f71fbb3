// This file checks each FeatureLevelRecord against the levels that a release supports. The
// obstacles are created without a file, which addObstacle fills in.

package survey

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/coordinator"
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
	supported := SupportedLevels(s.rel, name, s.node.UnstableFeatureVersions)

	// Kafka 3.9 and 4.0 write this record for an upgrade of kraft.version, but later releases
	// still use level 0 (written by 3.9.2 and 4.0.2, then loaded by 4.1.2 and 4.4.0).
	if name == release.KRaftVersionFeature && supported.Has(level) {
		s.addLevelObstacle(r, name, level, KRaftVersionRecord.in(""))
		return
	}

	s.setLevel(name, level)
	if !supported.Has(level) && s.noticesUnsupportedLevel(name, level) {
		s.addLevelObstacle(r, name, level, s.unsupportedLevelObstacle(name, level, supported))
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

// addLevelObstacle adds o for the FeatureLevelRecord r, which sets feature to level.
func (s *scanner) addLevelObstacle(r *metalog.Record, feature string, level int16, o Obstacle) {
	o.Feature = feature
	o.Level = &level
	s.addObstacle(r, "FeatureLevelRecord", o)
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

// unsupportedLevelObstacle describes a level outside the supported range.
func (s *scanner) unsupportedLevelObstacle(feature string, level int16, supported image.Range) Obstacle {
	kind := FeatureLevel
	if s.initializesLog {
		kind = BootstrapLevel
	}
	o := kind.in("")
	o.Lowest = supported.Min
	o.Highest = supported.Max

	lookupError := fmt.Sprintf(unknownLevelMessage.forRelease(s.rel), level, s.rel.LatestMetadataVersion().Level)
	applyError := fmt.Sprintf(
		"Tried to apply FeatureLevelRecord FeatureLevelRecord(name='%s', featureLevel=%d), "+
			"but this controller only supports versions %s",
		feature, level, supported)
	switch {
	case !s.appliesRecords():
		o.Role = AnyRole // brokers decode the file too
		o.Log = []string{lookupError}
	case s.isUnknownMetadataVersion(feature, level):
		o.Log = []string{applyError, lookupError}
	default:
		o.Log = []string{applyError}
	}
	return o
}

// RegistrationRefused is what a broker logs if it does not support a feature level of the cluster.
const RegistrationRefused = "the controller returned error UNSUPPORTED_VERSION"

// applyLevelsAsBroker corrects the obstacles about feature levels for a node without the controller role.
// A broker does not check the levels that it replays. For a metadata.version that it cannot even look up,
// it logs an error and skips the record (seen on 3.5.2 and 4.0.2, in a segment and in a snapshot). The
// controller rejects its registration if it lacks a level that is in effect (seen on 3.9.2 and 4.0.2).
func (c *surveyor) applyLevelsAsBroker() {
	c.result.Obstacles = slices.DeleteFunc(c.result.Obstacles, func(o Obstacle) bool {
		return o.Kind == FeatureLevel && o.Role == ControllerRole && c.loaded.levels[o.Feature] != *o.Level
	})
	for i, o := range c.result.Obstacles {
		if o.Kind == FeatureLevel && o.Role == ControllerRole {
			c.result.Obstacles[i].Log = []string{RegistrationRefused}
		}
	}
}

// checkShareGroups notes that Kafka 4.0 cannot read what a share group of a later version has left in
// __consumer_offsets. Kafka creates the topic for the state of share groups when the first one is used.
func (c *surveyor) checkShareGroups() {
	hasShareState := c.prediction.State.Topics.ByName(coordinator.ShareStateTopic) != nil
	if c.rel == release.V4_0 && hasShareState {
		c.addObstacles(ShareGroupRecords.in(c.dir))
	}
}
