package recovery

import (
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/internal/recoveryepoch"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/recovery/reconcile"
)

// EpochStep is the distance between the Raft epochs of successive seeds (recovered metadata
// logs). It is large because the lost voters may have reached epochs that no surviving log
// shows, and their records must not be mistaken for the seed's. Up to Kafka 3.9, a voter
// without a majority starts a new epoch every second.
const EpochStep = recoveryepoch.Step

// metadataFolder is the prefix of the paths of the metadata log's files in a log directory.
const metadataFolder = metalog.PartitionDir + "/"

// recoveredLog holds the data that the seed adds to the files of the source log.
type recoveredLog struct {
	// seed lacks EndOffset and CRC, which are known only after the tail has been encoded.
	seed Seed
	tail *Tail

	// smallFiles are the files other than segments and snapshots. They end with
	// meta.properties, which must be written last.
	smallFiles []stage.File
	// uncleanDisabled is the value of [Replicas.Unclean].
	uncleanDisabled []string
}

// buildRecoveredLog decides the content of the seed. The batches that it appends to the
// source log (the tail) elect the seed node in a new epoch, replace the voters of a dynamic
// quorum, and give the partitions the state in reconciled.
func buildRecoveredLog(
	e *evidence, quorum newQuorum, reconciled *reconcile.Result, retention *Retention, existing nodeFiles,
) (*recoveredLog, error) {
	earlier, err := findEarlierRecoveries(e.state, e.opts.Inventories)
	if err != nil {
		return nil, err
	}
	epoch, err := chooseSeedEpoch(e, earlier)
	if err != nil {
		return nil, err
	}
	seed, properties, err := describeSeed(e, quorum, epoch, existing)
	if err != nil {
		return nil, err
	}

	tail := &Tail{
		Offset:     e.source.End,
		Epoch:      epoch,
		time:       max(e.source.LastTime, 0),
		control:    electionRecords(&seed, quorum.mode, e.state),
		base:       e.replayed,
		topics:     reconciled.TopicRecords(),
		partitions: reconciled.Partitions(),
		changes:    brokerRecords(e.state, reconciled, &e.opts),
		retention:  *retention,
	}
	tail.Advance = planAdvance(e.state, reconciled, e.source.LastEpoch, epoch)
	tail.Advance.skipProducerID(earlier.highestProducerID)

	records, entities := disableUncleanElections(e.state, reconciled.Adoptions)
	tail.changes = append(tail.changes, records...)

	log := &recoveredLog{seed: seed, tail: tail, uncleanDisabled: entities}
	log.smallFiles = slices.Concat(
		raftStateFiles(e.source, epoch, quorum.mode),
		existing.bootstrap,
		[]stage.File{stage.Bytes(metaprops.Name, stage.Secret, properties)},
	)
	return log, nil
}

// chooseSeedEpoch returns a Raft epoch for the seed that no node can have used.
func chooseSeedEpoch(e *evidence, earlier earlierRecoveries) (int32, error) {
	latest := max(e.logs.CurrentEpoch(), e.source.LastEpoch, e.opts.latestAbandonedEpoch())

	// The epoch of a generated log already accounts for the earlier recoveries.
	if e.opts.rebuild == nil {
		latest = max(latest, earlier.latestRaftEpoch(e.source.LastEpoch))
	}
	return nextSeedEpoch(latest)
}

// describeSeed returns the identity and the voters of a seed that starts in epoch, and the
// content of its meta.properties. The existing file is reused if there is one.
func describeSeed(
	e *evidence, quorum newQuorum, epoch int32, existing nodeFiles,
) (seed Seed, properties []byte, err error) {
	seed = Seed{NodeID: quorum.seedNode, StartOffset: e.source.Start, Epoch: epoch}

	// A dynamic quorum identifies its voter by directory ID, so the disk takes precedence over a backup.
	var current *clusterid.ID
	if quorum.mode == Standalone {
		current = currentDirectoryID(e, seed.NodeID)
	}
	if existing.properties != nil && (current == nil || current.String() == quorum.seedNodeLog.DirectoryID) {
		properties = existing.properties
		seed.DirectoryID = quorum.seedNodeLog.DirectoryID
	} else {
		seed.NewDirectoryID = current == nil
		properties, seed.DirectoryID, err = generateProperties(e, &seed, current)
		if err != nil {
			return Seed{}, nil, err
		}
	}

	seed.Voters, err = decideVoters(e, quorum, seed.DirectoryID)
	if err != nil {
		return Seed{}, nil, err
	}
	return seed, properties, nil
}

// currentDirectoryID returns the ID of a node's metadata.log.dir. It returns nil unless that
// directory was seen to be formatted for the recovered cluster.
func currentDirectoryID(e *evidence, nodeID int32) *clusterid.ID {
	for _, meta := range e.opts.MetadataDisks {
		if identity.Compare(meta.Owner(), identity.Node(e.logs.ClusterID, nodeID)).IsConfirmed {
			return meta.DirectoryID
		}
	}
	return nil
}

// generateProperties returns a new meta.properties for the seed node. If current is nil, the directory
// ID is derived from the source log, so that recover apply computes the same plan as the review did.
func generateProperties(e *evidence, seed *Seed, current *clusterid.ID) (data []byte, directoryID string, err error) {
	nodeID, epoch := seed.NodeID, seed.Epoch
	clusterID := e.logs.ClusterID
	if clusterID == "" {
		return nil, "", usageError("pass a log directory that includes its meta.properties file, or pass the original "+
			"ID with --cluster-id; you can find that ID at the start of a broker's server.log",
			"cannot create meta.properties because none of the given paths contains the cluster ID")
	}
	properties := metaprops.Properties{Version: 1, ClusterID: clusterID, NodeID: nodeID}
	written := time.UnixMilli(max(e.source.LastTime, 0)).UTC()
	if current != nil {
		properties.DirectoryID = current
		return properties.Marshal(release.Newest(), written), current.String(), nil
	}

	// Kafka writes directory IDs since 3.7.
	hasDirectoryID := func(log *copies.Copy) bool { return log.DirectoryID != "" }
	isStatic := e.state.KRaftVersion == 0
	if isStatic && !slices.ContainsFunc(e.logs.Ranked, hasDirectoryID) {
		return properties.Marshal(release.V3_6, written), "", nil
	}

	sum := sha256.Sum256(fmt.Appendf(nil, "%s %d %d %d %d", clusterID, nodeID, epoch, e.source.End, e.source.LastTime))
	id, err := clusterid.NewDirectory(rand.NewChaCha8(sum)) //nolint:gosec // the ID must be unique, not secret
	if err != nil {
		return nil, "", err
	}
	properties.DirectoryID = &id
	return properties.Marshal(release.Newest(), written), id.String(), nil
}

// electionRecords returns the control records that start the seed's epoch.
func electionRecords(seed *Seed, mode Mode, state *image.Image) []metadata.Control {
	var ids []int32
	voterSet := &metadata.VotersRecord{}
	for _, voter := range seed.Voters {
		ids = append(ids, voter.ID)
		voterSet.Voters = append(voterSet.Voters, voterRecord(voter, state))
	}

	records := []metadata.Control{leaderChange(seed.NodeID, ids)}
	if mode != Static {
		records = append(records, voterSet)
	}
	return records
}

// voterRecord converts voter to its entry in a VotersRecord. It keeps the supported
// kraft.version range from state, if there is one.
func voterRecord(voter Voter, state *image.Image) metadata.Voter {
	entry := metadata.Voter{
		VoterId:             voter.ID,
		KRaftVersionFeature: metadata.KRaftVersionFeature{MaxSupportedVersion: 1},
	}
	if id, err := clusterid.Parse(voter.DirectoryID); err == nil { // a voter may have no directory ID
		entry.VoterDirectoryId = id
	}
	if old := state.Voters[voter.ID]; old != nil {
		entry.KRaftVersionFeature = metadata.KRaftVersionFeature{
			MinSupportedVersion: old.Versions.Min,
			MaxSupportedVersion: old.Versions.Max,
		}
	}

	for _, endpoint := range voter.Endpoints {
		entry.Endpoints = append(entry.Endpoints,
			metadata.VoterEndpoint{Name: endpoint.Listener, Host: endpoint.Host, Port: endpoint.Port})
	}
	return entry
}

// raftStateFiles returns the files in __cluster_metadata-0 other than segments and snapshots.
func raftStateFiles(source *copies.Copy, epoch int32, mode Mode) []stage.File {
	epochs := append(source.EpochStarts(), metalog.EpochStart{Epoch: epoch, Offset: source.End})

	// quorum-state lists no voters, because Kafka up to 3.7 compares them with its configuration.
	quorumState := metalog.Quorum{LeaderID: -1, LeaderEpoch: epoch, VotedID: -1}
	if mode != Static {
		quorumState.DataVersion = 1 // the format of a dynamic quorum
	}

	partitionMetadata := []byte("version: 0\ntopic_id: " + clusterid.One.String())
	return []stage.File{
		stage.Bytes(metadataFolder+"leader-epoch-checkpoint", stage.Secret, metalog.MarshalEpochs(epochs)),
		stage.Bytes(metadataFolder+"quorum-state", stage.Secret, quorumState.Marshal()),
		stage.Bytes(metadataFolder+"partition.metadata", stage.Secret, partitionMetadata),
	}
}

// brokerRecords returns the records that fence the brokers that are not running, and that
// remove the lost log directories from the registrations.
func brokerRecords(state *image.Image, result *reconcile.Result, opts *Options) [][]byte {
	// Version 2 of the record adds the log directories (KIP-858).
	const versionWithDirectories = 2
	const fence = 1 // the value of the Fenced field that fences a broker

	var records [][]byte
	for _, id := range sliceutil.SortedKeys(state.Brokers) {
		broker := state.Brokers[id]
		change := metadata.NewBrokerRegistrationChangeRecord()
		change.BrokerId = id
		change.BrokerEpoch = broker.Epoch
		if !broker.Fenced && result.MustFence(id) {
			change.Fenced = fence
		}

		remaining := slices.DeleteFunc(slices.Clone(broker.Directories), func(dir clusterid.ID) bool {
			return slices.Contains(opts.DeadDirectories, dir)
		})
		losesOnlySomeDirs := len(remaining) > 0 && len(remaining) < len(broker.Directories)
		switch {
		case losesOnlySomeDirs && !slices.Contains(opts.Dead, id):
			change.LogDirs = remaining
			records = append(records, metadata.AppendFramed(nil, change, versionWithDirectories))
		case change.Fenced == fence:
			records = append(records, metadata.AppendFramed(nil, change, 0))
		}
	}
	return records
}
