// This file checks each record against the record types and versions that a release
// supports. The findings are created without a file, which addFinding fills in.

package preflight

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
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

// addUndecodable adds f for a record that the release cannot decode. If the release skips
// the batch instead of failing, f becomes a warning and replaces the findings about the
// feature levels in that batch.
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

// checkControlRecord checks the control records of dynamic quorums (KIP-853). All releases
// handle the other control records in the same way.
func (s *scanner) checkControlRecord(r *metalog.Record) {
	switch record := r.Control.(type) {
	case *metadata.KRaftVersionRecord:
		s.setLevel(release.KRaftVersionFeature, record.KRaftVersion)
		if record.KRaftVersion != 0 {
			s.checkDynamicQuorum(r, "KRaftVersionRecord")
		}
	case *metadata.VotersRecord:
		s.voters = nil
		for _, voter := range record.Voters {
			s.voters = append(s.voters, voter.VoterId)
		}
		s.checkDynamicQuorum(r, "VotersRecord")
	}
}

// checkDynamicQuorum adds a finding for r, which shows that the quorum is dynamic, if the
// release supports only static quorums.
func (s *scanner) checkDynamicQuorum(r *metalog.Record, typeName string) {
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
	f.Fix = finding.Advice("Use Kafka 3.9 or later for this quorum, because kraft.version cannot be downgraded.")
	s.addFinding(r, typeName, f)
}
