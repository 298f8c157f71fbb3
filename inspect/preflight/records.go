// This file checks each record against the record types, versions and feature levels that
// a release supports.

package preflight

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// These tables describe, by record type, what Kafka does with a record version that is too
// new. Kafka's generated code checks the version only in nested structures. Otherwise, it
// reads the known fields and expects the record to end there. This was observed with
// records appended to logs of 3.6.2 and 4.2.1, and with logs of 4.3.1 on older releases.
var (
	// newerVersionErrors holds the message with which Kafka rejects the record. VERSION is a
	// placeholder for the record version.
	newerVersionErrors = map[string]string{
		"RegisterBrokerRecord": "Can't read version VERSION of BrokerEndpoint",
		"PartitionRecord":      "byte(s) of garbage after 3",
	}

	// ignoredTaggedFields describes the new fields that Kafka skips because they are tagged.
	ignoredTaggedFields = map[string]string{
		"PartitionChangeRecord":          "the directories of the replicas",
		"BrokerRegistrationChangeRecord": "the log directories of the broker",
	}
)

// checkBrokerRegistration notes the broker's highest metadata.version, and reports a broker
// in ZooKeeper mode if the release does not support migration.
func (s *scanner) checkBrokerRegistration(r *metalog.Record, record *metadata.RegisterBrokerRecord) {
	for _, feature := range record.Features {
		if feature.Name == release.MetadataVersionFeature {
			s.brokerLevels[record.BrokerId] = feature.MaxSupportedVersion
		}
	}

	if record.IsMigratingZkBroker && !release.Migrating.Contains(s.rel) {
		f := zkBroker.at("",
			"a broker registered in ZooKeeper mode during a migration; Kafka %s supports only KRaft mode", s.rel)
		f.Evidence = []string{"the record is harmless; no action is needed if the broker now runs in KRaft mode"}
		s.addFinding(r, "RegisterBrokerRecord", f)
	}
}

// checkDecodable reports whether the release can decode r. It adds a finding if the release
// does not fully support the record's type or version.
func (s *scanner) checkDecodable(r *metalog.Record) bool {
	key := r.Record.APIKey()
	t, isKnown := metadata.TypeOf(key)
	if !isKnown {
		s.rejectType(r, fmt.Sprintf("type %d", key))
		return false
	}

	highest, isSupported := t.HighestIn(s.rel)
	switch {
	case !isSupported:
		s.rejectType(r, t.Name)
		return false
	case t.Name == "UserScramCredentialRecord" && s.rel <= release.V3_4:
		// The layout of this record changed without a new record version.
		f := recordLayout.at("", "Kafka %s and earlier cannot read the current format of %s", release.V3_4, t.Name)
		f.Log = []string{"Failed to deserialize record with type 11"}
		s.addUndecodable(r, t.Name, f)
		return false
	case r.Version > highest:
		return s.checkNewerVersion(r, t.Name, highest)
	default:
		return true
	}
}

// rejectType adds a finding for a record whose type the release does not support.
func (s *scanner) rejectType(r *metalog.Record, typeName string) {
	f := recordType.at("", "Kafka %s does not support %s records", s.rel, typeName)
	f.RecordVersion = new(r.Version)
	f.Log = []string{fmt.Sprintf("Unknown metadata id %d", r.Record.APIKey())}
	s.addUndecodable(r, typeName, f)
}

// addUndecodable adds f for a record that the release cannot decode.
func (s *scanner) addUndecodable(r *metalog.Record, typeName string, f Finding) {
	if skipsUndecodableBatch.Contains(s.rel) && !s.isBootstrapFile {
		f.Effect = Hides
		f.Evidence = []string{"Kafka will log a fault and skip the whole batch"}

		// The feature levels in a skipped batch are never applied, so they cannot fail.
		s.batchSkipped = true
		s.findings = slices.DeleteFunc(s.findings, func(earlier Finding) bool {
			return earlier.isAboutLevel() && earlier.batchNumber == s.batchNumber
		})
	}
	s.addFinding(r, typeName, f)
}

// checkNewerVersion adds a finding for a record whose version exceeds highest, and reports
// whether the release decodes the record anyway.
func (s *scanner) checkNewerVersion(r *metalog.Record, typeName string, highest int16) bool {
	f := recordVersion.at("", "%s has version %d, but Kafka %s supports at most version %d",
		typeName, r.Version, s.rel, highest)
	f.RecordVersion = new(r.Version)

	if message, ok := newerVersionErrors[typeName]; ok {
		f.Log = []string{strings.Replace(message, "VERSION", fmt.Sprint(r.Version), 1)}
	} else if fields, ok := ignoredTaggedFields[typeName]; ok {
		f.Effect = Hides
		f.Evidence = []string{"Kafka will read the record but ignore " + fields}
	}
	s.addFinding(r, typeName, f)
	return f.Effect == Hides
}

// checkFeatureLevel records and checks a feature level. Kafka applies the levels in order,
// so an unsupported level fails even if a later record replaces it.
func (s *scanner) checkFeatureLevel(r *metalog.Record, record *metadata.FeatureLevelRecord) {
	name := strings.Clone(record.Name) // the reader reuses the record's buffer
	level := record.FeatureLevel
	supported := supportedLevels(s.rel, name, s.allowsUnstable)
	report := func(f Finding) {
		f.Feature = name
		f.Level = &level
		s.addFinding(r, "FeatureLevelRecord", f)
	}

	// Kafka 3.9 and 4.0 write this record for an upgrade of kraft.version, but later releases
	// still use level 0 (written by 3.9.2 and 4.0.2, then loaded by 4.1.2 and 4.4.0).
	if name == release.KRaftVersionFeature && supported.Has(level) {
		report(kraftVersionRecord.at("",
			"an upgrade to kraft.version %d on Kafka 3.9 or 4.0 had no effect; the quorum is still static", level))
		return
	}

	if level == 0 {
		delete(s.levels, name)
	} else {
		s.levels[name] = level
	}
	if supported.Has(level) || s.batchSkipped {
		return
	}
	if f, fails := s.unsupportedLevelFinding(name, level, supported); fails {
		report(f)
	}
}

// unsupportedLevelFinding describes a level outside the supported range. It returns false
// if the release would never evaluate the level.
func (s *scanner) unsupportedLevelFinding(name string, level int16, supported image.Range) (Finding, bool) {
	isKnown := true
	if name == release.MetadataVersionFeature {
		_, isKnown = s.rel.MetadataVersionAt(level)
	}

	// If a bootstrap file is not applied, at most its metadata.version is looked up.
	isOnlyDecoded := s.isBootstrapFile && !s.initializesLog
	lookupFails := !isKnown && validatesCheckpointLevel.Contains(s.rel)
	if isOnlyDecoded && !lookupFails {
		return Finding{}, false
	}

	levelRule := featureLevel
	if s.initializesLog {
		levelRule = bootstrapLevel
	}
	f := levelRule.at("", "%s is set to %s, but Kafka %s supports %s",
		name, formatLevel(name, level), s.rel, formatLevelRange(supported))

	unknownMessage := fmt.Sprintf(unknownLevelMessage.forRelease(s.rel), level, s.rel.LatestMetadataVersion().Level)
	refusalMessage := fmt.Sprintf(
		"Tried to apply FeatureLevelRecord FeatureLevelRecord(name='%s', featureLevel=%d), "+
			"but this controller only supports versions %s",
		name, level, supported)
	switch {
	case isOnlyDecoded:
		f.Role = AnyRole
		f.Log = []string{unknownMessage}
	case isKnown:
		f.Log = []string{refusalMessage}
	default:
		f.Log = []string{refusalMessage, unknownMessage}
	}
	return f, true
}

// checkControlRecord checks the control records of dynamic quorums (KIP-853). All releases
// handle the other control records in the same way.
func (s *scanner) checkControlRecord(r *metalog.Record) {
	var typeName string
	switch record := r.Control.(type) {
	case *metadata.KRaftVersionRecord:
		if record.KRaftVersion == 0 {
			delete(s.levels, release.KRaftVersionFeature)
			return
		}
		typeName = "KRaftVersionRecord"
		s.levels[release.KRaftVersionFeature] = record.KRaftVersion
	case *metadata.VotersRecord:
		typeName = "VotersRecord"
		s.voters = nil
		for _, voter := range record.Voters {
			s.voters = append(s.voters, voter.VoterId)
		}
	default:
		return
	}
	if supportsDynamicQuorum.Contains(s.rel) {
		return
	}

	f := dynamicQuorum.at("",
		"the quorum is dynamic (kraft.version 1), but Kafka %s supports only static quorums", s.rel)
	f.Feature = release.KRaftVersionFeature
	f.Level = new(int16(1))
	f.Log = []string{noVotersMessage}
	if decodesBeforeReplay.Contains(s.rel) {
		f.Log = []string{"Next offset -1 must be greater than or equal to 0", noVotersMessage}
	}
	f.Fix = "Use Kafka 3.9 or later for this quorum, because kraft.version cannot be downgraded."
	s.addFinding(r, typeName, f)
}

// The states of an unfinished migration from ZooKeeper
// (org.apache.kafka.metadata.migration.ZkMigrationState).
const (
	stateMigration    int8 = 1
	statePreMigration int8 = 2
)

// checkMigrationState reports an unfinished ZooKeeper migration, which Kafka 4.0 and later
// ignores. Each state replaces the previous one.
func (s *scanner) checkMigrationState(r *metalog.Record, state int8) {
	s.findings = slices.DeleteFunc(s.findings, func(f Finding) bool { return f.rule == zkMigration })

	isUnfinished := state == stateMigration || state == statePreMigration
	if !isUnfinished || release.Migrating.Contains(s.rel) {
		return
	}

	f := zkMigration.at("", "the ZooKeeper migration is not finished (state %s)",
		image.EnumName(image.MigrationStates, state))
	f.Evidence = []string{
		fmt.Sprintf("Kafka %s will ignore the migration and continue in KRaft mode", s.rel),
		"the cluster will lose the brokers that are still in ZooKeeper mode, and you cannot roll back to ZooKeeper",
	}
	f.Fix = "Finish the ZooKeeper migration on Kafka 3.9 first. Run 'kraftctl migrate DIR' to see the remaining steps."
	s.addFinding(r, "ZkMigrationStateRecord", f)
}
