package collect

import (
	"errors"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/inspect/distribution"
	"github.com/kraftctl/kraftctl/inspect/load"
	"github.com/kraftctl/kraftctl/inspect/load/survey"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// MetadataLog is a node's own copy of the metadata log, as the node will load it at
// startup. A node that has never run has an empty log.
type MetadataLog struct {
	// EndOffset is the offset at which the log continues after Kafka has truncated any
	// corrupt batches. EndEpoch is the epoch at that offset, or -1 if there is none.
	EndOffset int64 `json:"endOffset"`
	EndEpoch  int32 `json:"endEpoch"`

	// LastEpochStart is the offset at which the last epoch in leader-epoch-checkpoint begins.
	LastEpochStart int64 `json:"lastEpochStart,omitempty"`

	// State is the cluster metadata at EndOffset. It is never nil.
	State *Metadata `json:"-"`

	// IsCutShort is true if corruption hides later records, so that State is known to be stale.
	IsCutShort bool `json:"cutShort,omitempty"`
	// HasTornTail is true if only the end of the log is damaged, as after an unfinished write.
	HasTornTail bool `json:"tornTail,omitempty"`
	// HasOnlySnapshots is true if the log has a snapshot but no segment file, not even an empty one.
	HasOnlySnapshots bool `json:"onlySnapshots,omitempty"`

	// SnapshotConfigs are the node's dynamic configs in its newest snapshot.
	SnapshotConfigs config.Dynamic `json:"snapshotConfigs,omitzero"`

	// SnapshotFault is set if the newest snapshot contradicts the log. State then follows the log.
	SnapshotFault *metalog.SnapshotFault `json:"snapshotFault,omitempty"`

	// QuorumState is nil if the quorum-state file is missing or corrupt.
	QuorumState *metalog.Quorum `json:"quorumState,omitempty"`

	// Survey has the obstacles that the node's Kafka version will encounter in the log.
	Survey survey.Result `json:"survey,omitzero"`

	// InconsistentOffset is the offset of the first record that contradicts the records before
	// it, or nil. A controller exits there, whereas a broker-only node skips the record.
	InconsistentOffset *int64 `json:"inconsistentOffset,omitempty"`

	// ForeignFiles are the paths of the files in the log's directory whose names Kafka
	// will fail to parse.
	ForeignFiles []string `json:"foreignFiles,omitempty"`

	// Loss is set if the node will lack records that the log proves to have been written.
	Loss *load.Loss `json:"loss,omitempty"`

	// EarlierRecords is set if the log has no records, although its other files show that it
	// once had some. It is a clause that names the evidence.
	EarlierRecords string `json:"earlierRecords,omitempty"`

	// DeletedTopics are the topics that the log shows to have been deleted. The list is
	// limited to topics that still have a replica in one of the node's log directories.
	DeletedTopics []clusterid.ID `json:"deletedTopics,omitempty"`

	// EarlierTopics lists the topics that existed at earlier offsets, keyed by offset. It
	// covers the offsets at which the logs of other nodes end with a topic that State
	// lacks, as far as this log reaches back. It is part of [KindLogComparison].
	EarlierTopics map[int64][]clusterid.ID `json:"earlierTopics,omitempty"`

	// Succession is set if the log has been recovered, and still reaches back to that recovery.
	Succession Succession `json:"succession,omitzero"`

	// VoterDirectories are all directory IDs with which the log lists the node as a voter. They are read
	// only after a recovery, and if [Node.LacksVoterDisk] is true for State.
	VoterDirectories []clusterid.ID `json:"voterDirectories,omitempty"`

	// snapshot is the newest snapshot. Its offset is 0 if there is none.
	snapshot metalog.Name

	// recent has the recent changes, if they were found while the log was loaded.
	recent *timeline.Recent
}

// End returns the position by which voters compare their logs.
func (l *MetadataLog) End() metalog.OffsetAndEpoch {
	return metalog.OffsetAndEpoch{Offset: l.EndOffset, Epoch: l.EndEpoch}
}

// openMetadataLog opens a node's metadata log. It returns nil without an error if the
// metadata log directory does not exist.
func openMetadataLog(node *Node) (*metalog.Log, error) {
	settings := node.Settings()
	files := fsx.Dir(settings.Disk, settings.MetadataLogDir)

	// A node that has never run may have only bootstrap.checkpoint, in the directory itself.
	for _, name := range []string{metalog.PartitionDir, "."} {
		displayPath := path.Join(filepath.ToSlash(settings.MetadataLogDir), name)
		log, err := metalog.OpenLog(files, name, displayPath)
		if !errors.Is(err, fs.ErrNotExist) {
			return log, err
		}
	}
	return nil, nil //nolint:nilnil // documented above
}

// noEpoch is the [MetadataLog.EndEpoch] of a log without batches.
const noEpoch = -1

// readMetadataLog loads a log as the node will at startup. A nil log counts as empty.
func readMetadataLog(node *Node, log *metalog.Log, opts *readOptions) (*MetadataLog, error) {
	if log == nil {
		return &MetadataLog{EndEpoch: noEpoch, State: &Metadata{image.New()}}, nil
	}

	options := survey.Options{
		Release:             node.Settings().Release,
		IsTarget:            opts.IsVersionTarget,
		Config:              settingsForSurvey(node, opts),
		VerifyOnlyIfDamaged: !opts.VerifyAllSegments,
		LogFilesOnly:        true,
	}
	if opts.changes != nil {
		options.NewBuilder = opts.changes.newBuilder
	}
	surveyed, prediction, err := survey.Take(log, options)
	if err != nil {
		return nil, err
	}

	result := &MetadataLog{
		EndOffset:      prediction.EndOffset,
		EndEpoch:       prediction.EndEpoch,
		LastEpochStart: prediction.LastEpochStart,
		State:          &Metadata{prediction.State},
		IsCutShort:     prediction.IsCutShort,
		HasTornTail:    prediction.HasTornTail,
		SnapshotFault:  prediction.SnapshotFault,
		QuorumState:    prediction.Quorum,
		ForeignFiles:   load.ForeignFiles(log),
		Loss:           prediction.Loss,
		EarlierRecords: prediction.EarlierRecords,
	}
	result.snapshot, _ = log.SnapshotBefore(metalog.End)
	result.HasOnlySnapshots = prediction.EndOffset > 0 && len(log.Segments) == 0
	if opts.changes != nil {
		result.recent = opts.changes.finishLog(prediction)
	}
	if failure := prediction.Failure; failure != nil && failure.Cause == load.Inconsistent {
		result.InconsistentOffset = failure.Offset
	}
	result.setSurvey(node, *surveyed)
	if !node.HasConfigFile() && opts.ConfigOfCopies == nil {
		result.Survey.ConfigFile = "" // the layout of the directories is not a file
	}
	if err := result.checkDistribution(log); err != nil {
		return nil, err
	}
	if err := result.addHistoryOfDirectories(log, node); err != nil {
		return nil, err
	}
	return result, nil
}

// settingsForSurvey returns the configuration with which the log of node is loaded, or nil.
func settingsForSurvey(node *Node, opts *readOptions) *config.Verdict {
	if !node.HasConfigFile() && opts.ConfigOfCopies != nil {
		return opts.ConfigOfCopies.Check(node.Settings().Release, opts.Overrides...)
	}

	// The directories alone do not show a node's roles reliably enough to excuse a fault.
	if node.MayHaveOtherDirectories {
		return nil
	}

	// If Kafka rejects a node's own configuration, the checks of the configuration report that.
	if verdict := node.knownSettings().Verdict; verdict != nil && verdict.Refusal == nil {
		return verdict
	}
	return nil
}

// addHistoryOfDirectories sets the fields that depend on both the log and node.Directories.
func (l *MetadataLog) addHistoryOfDirectories(log *metalog.Log, node *Node) error {
	if err := l.addSuccession(log, node); err != nil {
		return err
	}
	if err := l.addVoterDirectories(log, node); err != nil {
		return err
	}
	return l.addDeletedTopics(log, node.Directories)
}

// checkDistribution returns a [*distribution.Error] if l was read from the log of another
// distribution. It reads log again only if a fault may have kept the features from being loaded.
func (l *MetadataLog) checkDistribution(log *metalog.Log) error {
	if l.Survey.HasFault() || l.EndOffset == 0 {
		return distribution.CheckLogs(log)
	}
	return distribution.CheckFeatures(log.LogDir().Path, l.State.Features)
}

// forgetReplicasOfOtherDistribution makes the node's replicas unknown if its metadata log is from
// another distribution, which may keep topic records elsewhere or in another layout.
func (n *Node) forgetReplicasOfOtherDistribution() {
	if reason := n.MetadataLog.Reason; reason.Cause == OtherDistribution {
		n.forgetReplicas(reason)
	}
}

// setSurvey sets Survey and SnapshotConfigs.
func (l *MetadataLog) setSurvey(node *Node, result survey.Result) {
	l.SnapshotConfigs = config.Dynamic{
		Default: result.SnapshotConfigs[""], // the cluster-wide default has no name
		Broker:  result.SnapshotConfigs[strconv.Itoa(int(node.Settings().NodeID))],
	}
	result.SnapshotConfigs = nil // those of the other brokers are not needed

	// The survey has seen only one of the node's directories.
	if slices.ContainsFunc(node.Directories, func(dir *Directory) bool { return dir.UsedByBroker }) {
		result.IsUnused = false
	}
	l.Survey = result
}
