package recovery

import (
	"maps"
	"path"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file generates the metadata log that a recovery starts from if none survived.

const (
	// rebuiltProducerIDMargins is twice the roughly 2,000 ordinary recoveries that a
	// cluster can go through. Each of them adds one producerIDMargin.
	rebuiltProducerIDMargins = 4000

	// rebuiltProducerIDs is the lowest producer ID of a rebuilt cluster. It is above every
	// producer ID of a cluster that has never lost all of its metadata.
	rebuiltProducerIDs = rebuiltProducerIDMargins * producerIDMargin
)

// generatedTime is the timestamp of all generated records. It is fixed, because recover apply must
// compute the same plan hash later.
const generatedTime = 0

// emptyClusterLog generates the metadata log of a cluster that has no topics or brokers yet.
// features are its feature levels, and unusable are the remains of the lost metadata logs.
func emptyClusterLog(
	quorum *lostQuorum, features map[string]int16, unusable []*copies.Copy, opts *Options,
) (*copies.Copy, error) {
	earlier, err := findEarlierRecoveries(&image.Image{}, opts.Inventories)
	if err != nil {
		return nil, err
	}

	epoch, err := firstRebuiltEpoch(earlier, unusable, opts)
	if err != nil {
		return nil, err
	}

	batches := metalog.BatchBuilder{Epoch: epoch}
	batches.Control(generatedTime, initialControlRecords(quorum)...)
	batches.Values(generatedTime, initialMetadataRecords(features, earlier.count)...)

	files := inputfs.Files(map[string]inputfs.Content{
		metadataFolder + metalog.SegmentName(0): inputfs.Bytes(batches.Data, time.Time{}),
	})
	log, err := metalog.OpenLog(files, metalog.PartitionDir, path.Join("generated", metalog.PartitionDir))
	if err != nil {
		return nil, err
	}
	read, err := copies.Read([]*metalog.Log{log})
	if err != nil {
		return nil, err
	}
	generated := read[0]
	generated.Voters = quorum.voters
	return generated, nil
}

// firstRebuiltEpoch returns the Raft epoch of the generated log. It is later than any epoch
// in a lost log, so that a node that still has part of such a log truncates all of it.
func firstRebuiltEpoch(earlier earlierRecoveries, unusable []*copies.Copy, opts *Options) (int32, error) {
	latest := max(earlier.latestRaftEpoch(0), opts.latestAbandonedEpoch())
	for _, log := range unusable {
		latest = max(latest, log.CurrentEpoch())
	}
	return nextSeedEpoch(latest)
}

// initialControlRecords returns the control records that establish the quorum.
func initialControlRecords(quorum *lostQuorum) []metadata.Control {
	control := []metadata.Control{leaderChange(quorum.first, quorum.voters)}
	if quorum.isDynamic {
		// The recovery replaces this voter set with one that has the directory ID.
		voter := metadata.Voter{
			VoterId:             quorum.first,
			Endpoints:           quorum.endpoints,
			KRaftVersionFeature: metadata.KRaftVersionFeature{MaxSupportedVersion: 1},
		}
		control = append(control,
			&metadata.KRaftVersionRecord{KRaftVersion: 1}, &metadata.VotersRecord{Voters: []metadata.Voter{voter}})
	}
	return control
}

// initialMetadataRecords returns the encoded records that set the feature levels and the
// next producer ID. recoveries is the number of earlier recoveries.
func initialMetadataRecords(features map[string]int16, recoveries int32) [][]byte {
	encodeFeature := func(name string) []byte {
		return metadata.AppendFramed(nil, &metadata.FeatureLevelRecord{Name: name, FeatureLevel: features[name]}, 0)
	}

	// Kafka needs metadata.version before it can apply any other record.
	values := [][]byte{encodeFeature(release.MetadataVersionFeature)}
	for _, name := range slices.Sorted(maps.Keys(features)) {
		if name != release.MetadataVersionFeature {
			values = append(values, encodeFeature(name))
		}
	}
	return append(values, encodeProducerIDs(rebuiltProducerIDs+int64(recoveries)*producerIDMargin))
}
