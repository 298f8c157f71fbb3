// This file checks each record against the record types and versions that a release
// supports. The obstacles are created without a file, which addObstacle fills in.

package survey

import (
	"fmt"
	"slices"
	"strings"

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

// checkDecodable reports whether the release can decode r. It adds an obstacle if the release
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
		o := RecordLayout.in("")
		o.Log = []string{"Failed to deserialize record with type 11"}
		s.addUndecodable(r, t.Name, o)
		return false
	case r.Version > highest:
		return s.checkNewerVersion(r, t.Name, highest)
	default:
		return true
	}
}

// rejectType adds an obstacle for a record whose type the release does not support.
func (s *scanner) rejectType(r *metalog.Record, typeName string) {
	o := RecordType.in("")
	o.RecordVersion = new(r.Version)
	o.Log = []string{fmt.Sprintf("Unknown metadata id %d", r.Record.APIKey())}
	s.addUndecodable(r, typeName, o)
}

// addUndecodable adds o for a record that the release cannot decode. If the release skips
// the batch instead of failing, o is not fatal, and replaces the obstacles about the
// feature levels in that batch.
func (s *scanner) addUndecodable(r *metalog.Record, typeName string, o Obstacle) {
	if skipsUndecodableBatch.Contains(s.rel) && !s.isBootstrapFile {
		o.Effect = Hides

		// The feature levels in a skipped batch are never applied, so they cannot fail.
		s.batchSkipped = true
		s.obstacles = slices.DeleteFunc(s.obstacles, func(earlier Obstacle) bool {
			return earlier.isAboutLevel() && earlier.batchNumber == s.batchNumber
		})
	}
	s.addObstacle(r, typeName, o)
}

// checkNewerVersion adds an obstacle for a record whose version exceeds highest, and reports
// whether the release decodes the record anyway.
func (s *scanner) checkNewerVersion(r *metalog.Record, typeName string, highest int16) bool {
	o := RecordVersion.in("")
	o.Highest = highest
	o.RecordVersion = new(r.Version)

	if readsUnknownVersion(r, highest) {
		o.Effect = Hides
		o.Cause = "what is new in that version"
	} else if message, ok := newerVersionErrors[typeName]; ok {
		o.Log = []string{strings.Replace(message, "VERSION", fmt.Sprint(r.Version), 1)}
	} else if fields, ok := ignoredTaggedFields[typeName]; ok {
		o.Effect = Hides
		o.Cause = fields
	}
	s.addObstacle(r, typeName, o)
	return o.Effect == Hides
}

// readsUnknownVersion reports whether r has a version that kraftctl does not know, but a layout that
// the release can decode. highest is the newest version of the record's type in that release.
func readsUnknownVersion(r *metalog.Record, highest int16) bool {
	t, _ := metadata.TypeOf(r.Record.APIKey())
	if !r.HasNewerVersion() || highest != t.Highest() {
		return false // kraftctl can imitate only the decoder for the newest schema
	}
	decoder := metadata.Decoder{AnyVersion: true}
	_, _, err := decoder.Decode(metadata.AppendFramed(nil, r.Record, r.Version))
	return err == nil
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

// checkDynamicQuorum adds an obstacle for r, which shows that the quorum is dynamic, if the
// release supports only static quorums.
func (s *scanner) checkDynamicQuorum(r *metalog.Record, typeName string) {
	if supportsDynamicQuorum.Contains(s.rel) {
		return
	}

	o := DynamicQuorum.in("")
	o.Feature = release.KRaftVersionFeature
	o.Level = new(int16(1))
	o.Log = []string{noVotersMessage}
	if decodesBeforeReplay.Contains(s.rel) {
		o.Log = []string{"Next offset -1 must be greater than or equal to 0", noVotersMessage}
	}
	s.addObstacle(r, typeName, o)
}
