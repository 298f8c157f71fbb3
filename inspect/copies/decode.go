// This file extracts the evidence about elections, voters and node progress from batches.

package copies

import (
	"hash/maphash"
	"slices"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// An election is the content of a LeaderChange record.
type election struct {
	offset  int64
	epoch   int32
	leader  int32
	voters  []int32 // sorted
	granted []int32 // voters that voted for the leader, sorted
}

// A voterSet is the content of a VotersRecord.
type voterSet struct {
	offset       int64
	ids          []int32 // sorted
	record       *metadata.VotersRecord
	isInSnapshot bool
}

// newVoterSet returns the voter set of a record at the given offset. It retains the record.
func newVoterSet(offset int64, record *metadata.VotersRecord) voterSet {
	ids := sliceutil.Map(record.Voters, func(v metadata.Voter) int32 { return v.VoterId })
	return voterSet{offset: offset, ids: sortedSet(ids), record: record}
}

// A progressProof is a record that proves how far a node had followed the log.
//
// Kafka unfences a broker only after the broker has read its own registration, whose
// offset is the broker epoch (org.apache.kafka.controller.BrokerHeartbeatManager). A
// controller that registers has found the leader of the current epoch.
type progressProof struct {
	offset     int64 // offset of the record
	node       int32
	readOffset int64 // offset that a broker had read; unknownOffset for a controller
	epoch      int32 // epoch that a controller had reached; 0 for a broker
}

// progressRecordTypes lists the types of the records that can yield a progressProof.
var progressRecordTypes = []byte{
	byte((&metadata.UnfenceBrokerRecord{}).APIKey()),
	byte((&metadata.BrokerRegistrationChangeRecord{}).APIKey()),
	byte((&metadata.RegisterControllerRecord{}).APIKey()),
}

// A batchDecoder decodes selected records of batches and skips records that it cannot
// decode. The zero value is ready to use.
type batchDecoder struct {
	records record.Iterator
	decoder metadata.Decoder

	// These fields cover all batches so far. They tell whether the log is worth a second read.
	sawVoters              bool
	sawDistributionFeature bool
}

// decodeControl returns the elections and voter sets in b.
func (d *batchDecoder) decodeControl(b *metalog.Batch) (elections []election, sets []voterSet) {
	if !b.Control() {
		return nil, nil
	}

	d.records.Start(&b.Batch, b.Data)
	for d.records.Next() {
		rec := d.records.Record()
		body, err := d.decoder.DecodeControl(rec.ControlType(), rec.Value)
		if err != nil {
			continue
		}

		switch body := body.(type) {
		case *metadata.LeaderChangeMessage:
			elections = append(elections, election{
				offset:  b.Offset(rec),
				epoch:   b.LeaderEpoch,
				leader:  body.LeaderId,
				voters:  voterIDs(body.Voters),
				granted: voterIDs(body.GrantingVoters),
			})
		case *metadata.VotersRecord:
			d.sawVoters = true
			sets = append(sets, newVoterSet(b.Offset(rec), b.Voters()))
		}
	}
	return elections, sets
}

// appendProgress appends a proof for each unfenced broker and registered controller in b.
func (d *batchDecoder) appendProgress(proofs []progressProof, b *metalog.Batch) []progressProof {
	if b.Control() {
		return proofs
	}

	d.records.Start(&b.Batch, b.Data)
	for d.records.Next() {
		rec := d.records.Record()
		if hasType(rec.Value, featureLevelType) {
			d.noteFeature(rec.Value)
		}
		if !hasProgressType(rec.Value) {
			continue
		}
		body, _, err := d.decoder.Decode(rec.Value)
		if err != nil {
			continue
		}

		if proof, ok := newProgressProof(body, b.Offset(rec), b.LeaderEpoch); ok {
			proofs = append(proofs, proof)
		}
	}
	return proofs
}

// hashSeed is shared by all decoders, so that their hashes are comparable.
var hashSeed = maphash.MakeSeed()

// hashRecords returns the sum of the hashes of the records in b, and reports whether it could read all.
func (d *batchDecoder) hashRecords(b *metalog.Batch) (sum uint64, isComplete bool) {
	d.records.Start(&b.Batch, b.Data)
	for d.records.Next() {
		value := d.records.Record().Value
		sum += maphash.Bytes(hashSeed, value)
		if !b.Control() && hasType(value, featureLevelType) {
			d.noteFeature(value)
		}
	}
	return sum, d.records.Err() == nil
}

// noteFeature sets d.sawDistributionFeature if an encoded record enables another distribution's feature.
func (d *batchDecoder) noteFeature(value []byte) {
	body, _, err := d.decoder.Decode(value)
	feature, isFeature := body.(*metadata.FeatureLevelRecord)
	if err != nil || !isFeature {
		return
	}
	if _, found := metalog.DistributionOf(map[string]int16{feature.Name: feature.FeatureLevel}); found {
		d.sawDistributionFeature = true
	}
}

// typeIndex is the position of the type in an encoded record. The type follows the frame version.
const typeIndex = 1

// featureLevelType is the type of a FeatureLevelRecord.
var featureLevelType = byte((&metadata.FeatureLevelRecord{}).APIKey())

// hasType reports whether an encoded record has the given type.
func hasType(value []byte, recordType byte) bool {
	return len(value) > typeIndex && value[typeIndex] == recordType
}

// hasProgressType reports whether an encoded record has one of the progressRecordTypes.
// This check avoids decoding most records.
func hasProgressType(value []byte) bool {
	return len(value) > typeIndex && slices.Contains(progressRecordTypes, value[typeIndex])
}

// newProgressProof returns what a record at the given offset and leader epoch proves. It
// returns false if the record neither unfences a broker nor registers a controller.
func newProgressProof(rec metadata.Record, offset int64, epoch int32) (progressProof, bool) {
	switch rec := rec.(type) {
	case *metadata.UnfenceBrokerRecord:
		return progressProof{offset: offset, node: rec.Id, readOffset: rec.Epoch}, true
	case *metadata.RegisterControllerRecord:
		return progressProof{offset: offset, node: rec.ControllerId, readOffset: unknownOffset, epoch: epoch}, true
	case *metadata.BrokerRegistrationChangeRecord:
		// Fenced is 1 to fence the broker, -1 to unfence it, and 0 for no change.
		if rec.Fenced < 0 {
			return progressProof{offset: offset, node: rec.BrokerId, readOffset: rec.BrokerEpoch}, true
		}
	}
	return progressProof{}, false
}

// voterIDs returns the IDs of voters in ascending order.
func voterIDs(voters []metadata.LeaderChangeVoter) []int32 {
	return sortedSet(sliceutil.Map(voters, func(v metadata.LeaderChangeVoter) int32 { return v.VoterId }))
}
