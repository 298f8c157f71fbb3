package collect

import (
	"errors"
	"io/fs"
	"path"
	"path/filepath"
	"strconv"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/inspect/preflight"
	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// MetadataLog is a node's own copy of the metadata log, as the node will load it at
// startup. A node that has never run has an empty log.
type MetadataLog struct {
	// EndOffset is the offset at which the log continues after Kafka has truncated any
	// corrupt batches. EndEpoch is the epoch of the last batch, or -1 if there is none.
	EndOffset int64 `json:"endOffset"`
	EndEpoch  int32 `json:"endEpoch"`

	// LastEpochStart is the offset at which the last epoch in leader-epoch-checkpoint begins.
	LastEpochStart int64 `json:"lastEpochStart,omitempty"`

	// State is the cluster metadata at EndOffset. It is never nil.
	State *Metadata `json:"state"`

	// SnapshotConfigs are the node's dynamic configs in its newest snapshot.
	SnapshotConfigs config.Dynamic `json:"snapshotConfigs,omitzero"`

	// QuorumState is nil if the quorum-state file is missing or corrupt.
	QuorumState *metalog.Quorum `json:"quorumState,omitempty"`

	// Failures are the reasons why the node will fail to load the log, in the order in
	// which Kafka encounters them.
	Failures []LoadFailure `json:"failures,omitempty"`

	// ForeignFiles are the paths of the files in the log's directory whose names Kafka
	// will fail to parse.
	ForeignFiles []string `json:"foreignFiles,omitempty"`

	// Corruption lists the corrupt files that do not keep the node from starting.
	Corruption []finding.Finding `json:"corruption,omitempty"`

	// Discarded is set if the node will delete valid records because of an older corrupt batch.
	Discarded *DiscardedLog `json:"discarded,omitempty"`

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
}

// End returns the position by which voters compare their logs.
func (l *MetadataLog) End() metalog.OffsetAndEpoch {
	return metalog.OffsetAndEpoch{Offset: l.EndOffset, Epoch: l.EndEpoch}
}

// LoadFailure is a reason why a node will exit while it loads its metadata log.
type LoadFailure struct {
	Finding      finding.Finding `json:"finding"`
	KafkaMessage string          `json:"kafkaMessage,omitempty"`

	// Corrupt is true if a file is corrupt. Otherwise, the files are intact, but the
	// Kafka version does not support their content.
	Corrupt bool `json:"corrupt,omitempty"`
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

// verifyOnlyIfCorrupt is a value for the verifyAllSegments argument of [readMetadataLog].
const verifyOnlyIfCorrupt = false

// readMetadataLog loads a log as the node will at startup. A nil log counts as empty. Unless
// verifyAllSegments is true, it verifies the whole log only if there is a sign of damage.
func readMetadataLog(node *Node, log *metalog.Log, verifyAllSegments bool) (*MetadataLog, error) {
	if log == nil {
		return &MetadataLog{EndEpoch: noEpoch, State: &Metadata{image.New()}}, nil
	}

	end, err := log.End()
	if err != nil {
		return nil, err
	}
	result := &MetadataLog{
		EndOffset:    end.Offset,
		EndEpoch:     end.Epoch,
		ForeignFiles: findForeignFiles(log),
	}
	if epoch, ok := lastEpoch(log); ok {
		result.LastEpochStart = epoch.Offset
	}

	quorumState, quorumErr := log.Quorum()
	if quorumErr == nil {
		result.QuorumState = &quorumState
	}
	isQuorumFileValid := quorumErr == nil || errors.Is(quorumErr, fs.ErrNotExist)
	areSmallFilesValid := isQuorumFileValid && hasValidTopicIDAndEpochs(log)

	// Verifying a log decodes all of its segments and snapshots. That is avoided if the files
	// that Kafka reads at startup are intact.
	isLoaded := false
	if areSmallFilesValid && !verifyAllSegments && !hasHiddenDamage(log, end.Offset) {
		isLoaded = result.loadIntact(node, log)
	}
	if !isLoaded {
		if err := result.verifyAndLoad(node, log); err != nil {
			return nil, err
		}
	}

	if result.EndOffset == 0 {
		result.EarlierRecords = describeEarlierRecords(log)
	}
	if err := result.addDeletedTopics(log, node.Directories); err != nil {
		return nil, err
	}
	return result, nil
}

// findForeignFiles returns the paths of the log's files whose names Kafka cannot parse.
func findForeignFiles(log *metalog.Log) []string {
	if log.Dir != metalog.PartitionDir {
		return nil // the node has never run, and log is the log directory itself
	}

	var paths []string
	for _, file := range log.Files {
		if hasInvalidOffset(file.Base) || hasInvalidSnapshotID(file.Base) {
			paths = append(paths, log.Path(file.Base))
		}
	}
	return paths
}

// hasValidTopicIDAndEpochs reports whether partition.metadata and leader-epoch-checkpoint
// are valid or absent. A power failure can leave them empty or filled with zeros.
func hasValidTopicIDAndEpochs(log *metalog.Log) bool {
	topicID, err := log.ReadFile(topicIDFile)
	if err == nil {
		_, err = metalog.ParsePartitionMetadata(topicID)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return false
	}

	epochs, err := log.ReadFile(LeaderEpochFile)
	if err == nil {
		_, err = metalog.ParseEpochs(epochs)
	}
	return err == nil || errors.Is(err, fs.ErrNotExist)
}

// lastEpoch returns the last entry of leader-epoch-checkpoint. It returns false if the file is
// missing, empty or corrupt.
func lastEpoch(log *metalog.Log) (metalog.EpochStart, bool) {
	data, err := log.ReadFile(LeaderEpochFile)
	if err != nil {
		return metalog.EpochStart{}, false
	}
	epochs, err := metalog.ParseEpochs(data)
	if err != nil || len(epochs) == 0 {
		return metalog.EpochStart{}, false
	}
	return epochs[len(epochs)-1], true
}

// loadIntact sets State and the load problems without verifying the log. It returns false
// and changes nothing if loading the log reveals corruption or fails.
func (l *MetadataLog) loadIntact(node *Node, log *metalog.Log) bool {
	assumedValid := &verify.Report{Valid: true}
	report, state, err := preflight.CheckAndLoad(log, preflightOptions(node, assumedValid))
	if err != nil {
		return false
	}
	if state == nil {
		// The check yields no state if a record is corrupt or missing, or if the check and
		// image.Load start from different files. Loading the log again shows any corruption.
		isCorrupt := false
		state, err = image.Load(log, image.End, func(*metalog.Damage) { isCorrupt = true })
		if err != nil || isCorrupt {
			return false
		}
	}

	l.State = &Metadata{state}
	const corruptionIsFatal = false // the log has just been loaded to its end
	l.addLoadProblems(node, report, corruptionIsFatal)
	return true
}

// verifyAndLoad sets State, EndOffset and the load problems of a log that may be corrupt.
func (l *MetadataLog) verifyAndLoad(node *Node, log *metalog.Log) error {
	verified := verify.Log(log)
	startup, err := verify.Forecast(log, verified.Files)
	if err != nil {
		return err
	}
	report, err := preflight.Check(log, preflightOptions(node, verified))
	if err != nil {
		return err
	}

	state := startup.State
	if state == nil {
		state = image.New()
	}
	l.State = &Metadata{state}
	l.EndOffset = startup.End
	l.Discarded = findDiscardedLog(log, startup)

	corruptionIsFatal := startup.Failure != ""
	l.addLoadProblems(node, report, corruptionIsFatal)
	return nil
}

// preflightOptions returns the options for checking whether a node can load its log.
func preflightOptions(node *Node, verified *verify.Report) preflight.Options {
	return preflight.Options{
		Release:      node.Settings().Release,
		Config:       node.Config.Value.Verdict,
		Verified:     verified,
		LogFilesOnly: true,
	}
}

// addLoadProblems sets Failures, Corruption and SnapshotConfigs for the node's Kafka version.
// corruptionIsFatal is true if Kafka will exit because of the corruption in report.
func (l *MetadataLog) addLoadProblems(node *Node, report *preflight.Report, corruptionIsFatal bool) {
	l.SnapshotConfigs = config.Dynamic{
		Default: report.SnapshotConfigs(""), // the cluster-wide default has no name
		Broker:  report.SnapshotConfigs(strconv.Itoa(int(node.Settings().NodeID))),
	}

	for _, found := range report.Findings {
		f := found.WithLocation()
		isCorrupt := found.Effect == preflight.Breaks
		switch {
		case isCorrupt && !corruptionIsFatal:
			f.Severity = finding.Warning
			l.Corruption = append(l.Corruption, f.WithEvidence(found.Details...))
		case isCorrupt || found.Effect == preflight.Stops:
			f.Severity = finding.Error
			failure := LoadFailure{Finding: f, Corrupt: isCorrupt}
			failure.KafkaMessage, _ = sliceutil.Find(found.Log, func(message string) bool { return message != "" })
			l.Failures = append(l.Failures, failure)
		}
	}
}
