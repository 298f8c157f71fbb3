// This file records how Kafka releases differ on startup. The facts were observed on 3.3.2,
// 3.4.1, 3.5.2, 3.6.2, 3.7.2, 3.8.1, 3.9.2, 4.0.2, 4.1.2, 4.2.1, 4.3.1 and 4.4.0.

package survey

import "github.com/kraftctl/kraftctl/kraft/release"

// Each of these variables is the range of releases that has a behavior.
var (
	// skipsUndecodableBatch releases log a fault for a record that they cannot decode, and
	// continue without its batch.
	skipsUndecodableBatch = release.Until(release.V3_3)

	// decodesBeforeReplay releases decode all records before they apply the first one
	// (org.apache.kafka.raft.internals.KRaftControlRecordStateMachine).
	decodesBeforeReplay = release.Since(release.V3_8)

	// validatesCheckpointLevel releases require a known metadata.version in
	// bootstrap.checkpoint, even if the log is not empty.
	validatesCheckpointLevel = release.Until(release.V3_9)

	// loadsBootstrapSnapshot releases load the metadata records of the snapshot at offset 0
	// and epoch 0 like those of any snapshot, and never write them to the log.
	loadsBootstrapSnapshot = release.Range{Since: release.V3_6, Until: release.V4_2}

	// initializesFromSnapshot releases write the records of that snapshot to an empty log.
	initializesFromSnapshot = release.Since(release.V4_4)

	// comparesVoters releases require controller.quorum.voters to match quorum-state.
	comparesVoters = release.Until(release.V3_7)

	// supportsDynamicQuorum releases can read the voters from the log (KIP-853).
	supportsDynamicQuorum = release.Since(release.V3_9)

	// rejectsZkMetaProperties releases reject version 0 (ZooKeeper mode) of meta.properties.
	rejectsZkMetaProperties = release.Until(release.V3_3)

	// requiresMetadataVersion releases require a metadata.version record of level 7 or
	// higher. Earlier releases assume 3.0-IV1 if there is no record.
	requiresMetadataVersion = release.Since(release.V4_0)
)

// A kafkaMessage lists the wordings of one of Kafka's log messages, oldest first.
type kafkaMessage []struct {
	until release.Release // last release with this wording
	text  string
}

// forRelease returns the wording that r uses.
func (m kafkaMessage) forRelease(r release.Release) string {
	for _, wording := range m {
		if r.Known() <= wording.until {
			return wording.text
		}
	}
	return ""
}

// unknownLevelMessage is a format for the metadata.version level and the highest known level.
var unknownLevelMessage = kafkaMessage{
	{release.V3_7, "No MetadataVersion with metadata version %[1]d"},
	{release.V3_9, "No MetadataVersion with feature level %[1]d"},
	{release.Newest(), "No MetadataVersion with feature level %[1]d. Valid feature levels are from 7 to %[2]d."},
}

// noMetaPropertiesMessage is logged for an unformatted directory.
var noMetaPropertiesMessage = kafkaMessage{
	{release.V3_6, "No `meta.properties` found in"},
	{release.Newest(), "No readable meta.properties files found."},
}

// quorumVersionMessage is a format for the unsupported data_version of quorum-state.
var quorumVersionMessage = kafkaMessage{
	{release.V3_6, "QuorumStateData: unable to locate field 'clusterId', which is mandatory in version %d"},
	{release.V3_7, "Unknown data version of %d"},
	{release.Newest(), "data_version (%d) is not within the min (0) and max (1) supported version"},
}

// These messages are the same in all releases that log them.
const (
	noVersionMessage = "Unknown metadata version for FeaturesImage: metadataVersion(Optional.empty)"
	noVotersMessage  = "controller.quorum.voters must contain a parseable set of voters"
)
