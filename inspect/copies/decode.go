// This file extracts the evidence about elections, voters and node progress from batches.

package copies

import (
	"maps"
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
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
	offset      int64
	ids         []int32                // sorted
	directories map[int32]clusterid.ID // directory IDs by voter ID
}

// A progressProof is a record that proves how far a node had followed the log.
//
// Kafka unfences a broker only after the broker has read its own registration, whose
// offset is the broker epoch (org.apache.kafka.controller.BrokerHeartbeatManager). A
// controller that registers has found the leader of the current epoch.
type progressProof struct {
	offset     int64 // offset of the record
	node       int32
	readOffset int64 // offset that a broker had read; -1 for a controller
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
			set := voterSet{offset: b.Offset(rec), directories: map[int32]clusterid.ID{}}
			for _, v := range body.Voters {
				set.directories[v.VoterId] = v.VoterDirectoryId
			}
			set.ids = sortedSet(slices.Collect(maps.Keys(set.directories)))
			sets = append(sets, set)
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
		// The second byte of the value is the record type. Checking it first avoids decoding
		// most records.
		rec := d.records.Record()
		if len(rec.Value) < 2 || !slices.Contains(progressRecordTypes, rec.Value[1]) {
			continue
		}
		body, _, err := d.decoder.Decode(rec.Value)
		if err != nil {
			continue
		}

		offset := b.Offset(rec)
		switch body := body.(type) {
		case *metadata.UnfenceBrokerRecord:
			proofs = append(proofs, progressProof{offset: offset, node: body.Id, readOffset: body.Epoch})
		case *metadata.RegisterControllerRecord:
			proof := progressProof{offset: offset, node: body.ControllerId, readOffset: -1, epoch: b.LeaderEpoch}
			proofs = append(proofs, proof)
		case *metadata.BrokerRegistrationChangeRecord:
			isUnfenced := body.Fenced < 0
			if isUnfenced {
				proof := progressProof{offset: offset, node: body.BrokerId, readOffset: body.BrokerEpoch}
				proofs = append(proofs, proof)
			}
		}
	}
	return proofs
}

// voterIDs returns the IDs of voters in ascending order.
func voterIDs(voters []metadata.LeaderChangeVoter) []int32 {
	var ids []int32
	for _, v := range voters {
		ids = append(ids, v.VoterId)
	}
	return sortedSet(ids)
}
