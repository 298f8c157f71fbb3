package ondisk

import (
	"cmp"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/inspect/distribution"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// LoadNewestState replays only the most up-to-date of the metadata logs on the disks. The fact is
// unknown if one of the logs cannot be opened, because that log may be the newest.
func LoadNewestState(all []*Disks) facts.Fact[facts.StoredMetadata] {
	var candidates []*Disks
	var ends []*facts.MetadataLog
	for _, disks := range all {
		if !disks.log.Known() {
			return facts.NotKnown[facts.StoredMetadata](disks.log.Reason)
		}
		log := disks.log.Value
		if log == nil || log.IsTopic {
			continue
		}

		end := facts.Gather(log.End)
		if !end.Known() {
			return facts.NotKnown[facts.StoredMetadata](end.Reason)
		}
		// A log that ends at offset 0 can still have a corrupt segment, which loadState reports.
		if end.Value.Offset > 0 || len(log.Segments) > 0 {
			candidates = append(candidates, disks)
			ends = append(ends, &facts.MetadataLog{EndOffset: end.Value.Offset, EndEpoch: end.Value.Epoch})
		}
	}
	if len(candidates) == 0 {
		return facts.NotKnown[facts.StoredMetadata](facts.NoStoredRecords)
	}
	return loadState(candidates[facts.NewestLog(ends)])
}

// loadState replays the metadata log on a node's disks. The fact is unknown if the replay meets
// corrupt data.
func loadState(disks *Disks) facts.Fact[facts.StoredMetadata] {
	log := disks.log.Value

	var damage *metalog.Damage
	states := image.States{Log: log}
	states.Damaged = func(found *metalog.Damage) {
		if !found.Tail { // an incomplete last batch is normal while the node is writing
			damage = cmp.Or(damage, found)
		}
	}
	state := facts.Gather(func() (*image.Image, error) { return states.Before(image.End) })

	// Damage can hide the features from the replay.
	var unsupported error
	if damage != nil {
		unsupported = distribution.CheckLogs(log)
	} else if state.Known() {
		unsupported = distribution.CheckFeatures(log.LogDir().Path, state.Value.Features)
	}

	switch {
	case unsupported != nil:
		return facts.NotKnown[facts.StoredMetadata](facts.FileErrorReason(unsupported))
	case damage != nil:
		return facts.NotKnown[facts.StoredMetadata](facts.Reason{Cause: facts.LocalError, Message: damage.Describe()})
	case !state.Known():
		return facts.NotKnown[facts.StoredMetadata](state.Reason)
	case len(state.Value.HiddenChanges()) > 0:
		return facts.NotKnown[facts.StoredMetadata](facts.UnreadRecordsReason(state.Value.HiddenChanges()))
	case state.Value.Provenance.Timestamp <= 0: // only the records that formatting wrote
		return facts.NotKnown[facts.StoredMetadata](facts.NoStoredRecords)
	}

	stored := facts.StoredMetadata{
		Directory: log.LogDir().Path,
		ClusterID: disks.ClusterID,
		State:     &facts.Metadata{Image: state.Value},
	}
	if quorumState, err := log.Quorum(); err == nil {
		stored.QuorumState = &quorumState
	}
	return facts.Observe(stored)
}
