package ondisk

import (
	"errors"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/inspect/distribution"
	"github.com/kraftctl/kraftctl/inspect/load"
	"github.com/kraftctl/kraftctl/inspect/load/survey"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/recoveryepoch"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// OpenMetadataLog opens a node's metadata log. It returns nil without an error if the
// metadata log directory does not exist, or if the node is a ZooKeeper broker outside a migration.
func OpenMetadataLog(node *facts.Node) (*metalog.Log, error) {
	settings := node.Settings()

	// Kafka leaves the log of a migration that was rolled back on the disk, and never reads it again.
	if settings.IsPlainZooKeeperBroker() {
		return nil, nil //nolint:nilnil // documented above
	}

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

// noEpoch is the [facts.MetadataLog.EndEpoch] of a log without batches.
const noEpoch = -1

// readMetadataLog loads a log as the node will at startup. A nil log counts as empty. copied is the
// node's [source.Node.CopiedConfig], if it has one.
func readMetadataLog(
	node *facts.Node, log *metalog.Log, copied *source.ConfigFile, opts Options,
) (*facts.MetadataLog, error) {
	if log == nil {
		return &facts.MetadataLog{EndEpoch: noEpoch, State: &facts.Metadata{Image: image.New()}}, nil
	}

	options := survey.Options{
		Release:             node.Settings().Release,
		IsTarget:            opts.IsVersionTarget,
		Config:              settingsForSurvey(node, copied, opts),
		VerifyOnlyIfDamaged: !opts.VerifyAllSegments,
		LogFilesOnly:        true,
	}
	surveyed, prediction, err := survey.Take(log, options)
	if err != nil {
		return nil, err
	}

	result := &facts.MetadataLog{
		EndOffset:      prediction.EndOffset,
		EndEpoch:       prediction.EndEpoch,
		LastEpochStart: prediction.LastEpochStart,
		State:          &facts.Metadata{Image: prediction.State},
		IsCutShort:     prediction.IsCutShort,
		HasTornTail:    prediction.HasTornTail,
		SnapshotFault:  prediction.SnapshotFault,
		QuorumState:    prediction.Quorum,
		ForeignFiles:   load.ForeignFiles(log),
		Loss:           prediction.Loss,
		EarlierRecords: prediction.EarlierRecords,
	}
	result.NewestSnapshot, _ = log.SnapshotBefore(metalog.End)
	result.HasOnlySnapshots = prediction.EndOffset > 0 && len(log.Segments) == 0
	if failure := prediction.Failure; failure != nil && failure.Cause == load.Inconsistent {
		result.InconsistentOffset = failure.Offset
	}
	setSurvey(result, node, *surveyed)
	if !node.HasConfigFile() && copied == nil {
		result.Survey.ConfigFile = "" // the layout of the directories is not a file
	}
	if surveyed.Has(survey.Obstacle.DamagesRecords) {
		if result.RedundantSnapshots, err = findRedundantSnapshots(log); err != nil {
			return nil, err
		}
	}
	if err := checkDistribution(result, log); err != nil {
		return nil, err
	}
	if err := addHistoryOfDirectories(result, log, node); err != nil {
		return nil, err
	}
	return result, nil
}

// findRedundantSnapshots returns the value of [facts.MetadataLog.RedundantSnapshots].
func findRedundantSnapshots(log *metalog.Log) ([]string, error) {
	if len(log.Snapshots) == 0 {
		return nil, nil
	}
	read, err := copies.Read([]*metalog.Log{log})
	if err != nil {
		return nil, err
	}
	return read[0].RedundantSnapshots(), nil
}

// settingsForSurvey returns the configuration with which the log of node is loaded, or nil.
func settingsForSurvey(node *facts.Node, copied *source.ConfigFile, opts Options) *config.Verdict {
	if copied != nil {
		verdict := copied.Check(node.Settings().Release, opts.Overrides...)
		if verdict.Refusal != nil && opts.Kinds.Has(facts.KindLint) {
			return nil // the linter reports the rejection, often under a more specific rule
		}
		return verdict
	}

	// The directories alone do not show a node's roles reliably enough to excuse a fault.
	if node.MayHaveOtherDirectories {
		return nil
	}

	// If Kafka rejects a node's own configuration, the checks of the configuration report that.
	if verdict := node.KnownSettings().Verdict; verdict != nil && verdict.Refusal == nil {
		return verdict
	}
	return nil
}

// addHistoryOfDirectories sets the fields that depend on both the log and node.Directories.
func addHistoryOfDirectories(l *facts.MetadataLog, log *metalog.Log, node *facts.Node) error {
	if err := addSuccession(l, log, node); err != nil {
		return err
	}
	if err := addVoterDirectories(l, log, node); err != nil {
		return err
	}
	deleted, err := FindDeletedTopics(log, unknownTopicIDs(node.Directories, l.State.Image))
	l.DeletedTopics = deleted
	return err
}

// checkDistribution returns a [*distribution.Error] if l was read from the log of another
// distribution. It reads log again only if a fault may have kept the features from being loaded.
func checkDistribution(l *facts.MetadataLog, log *metalog.Log) error {
	if l.Survey.HasFault() || l.EndOffset == 0 {
		return distribution.CheckLogs(log)
	}
	return distribution.CheckFeatures(log.LogDir().Path, l.State.Features)
}

// setSurvey sets Survey, SnapshotConfigs and RevivedTopicConfigs.
func setSurvey(l *facts.MetadataLog, node *facts.Node, result survey.Result) {
	l.SnapshotConfigs = config.Dynamic{
		Default: result.SnapshotConfigs[""], // the cluster-wide default has no name
		Broker:  result.SnapshotConfigs[strconv.Itoa(int(node.Settings().NodeID))],
	}
	result.SnapshotConfigs = nil // those of the other brokers are not needed
	l.RevivedTopicConfigs = result.TopicConfigs.Revived()

	// The survey has seen only one of the node's directories.
	if slices.ContainsFunc(node.Directories, func(dir *facts.Directory) bool { return dir.UsedByBroker }) {
		result.IsUnused = false
	}
	l.Survey = result
}

// addVoterDirectories sets VoterDirectories. It skips damage, which the survey of the log reports.
func addVoterDirectories(l *facts.MetadataLog, log *metalog.Log, node *facts.Node) error {
	if !recoveryepoch.IsBetween(0, l.EndEpoch) || !node.LacksVoterDisk(l.State.Image) {
		return nil
	}
	add := func(voters *metadata.VotersRecord) {
		for _, key := range metalog.VoterKeys(voters) {
			if key.ID == node.Settings().NodeID && !slices.Contains(l.VoterDirectories, key.Directory) {
				l.VoterDirectories = append(l.VoterDirectories, key.Directory)
			}
		}
	}

	for _, snapshot := range log.Snapshots {
		if snapshot.Offset == 0 {
			continue // the quorum may never have had the voters with which a disk was formatted
		}
		voters, _, err := log.SnapshotVoters(snapshot)
		if err != nil {
			return err
		}
		add(voters)
	}
	for item, err := range log.Items(0) {
		if _, isDamage := errors.AsType[*metalog.Damage](err); err != nil && !isDamage {
			return err
		}
		if batch := item.First(); err == nil && batch.Control() { // A run has no control batch.
			add(batch.Voters())
		}
	}
	return nil
}

// AddSnapshotFault records a fault that another node's log has revealed, unless the node's own log
// has revealed one. fault may be nil.
func AddSnapshotFault(l *facts.MetadataLog, fault *metalog.SnapshotFault) {
	if fault == nil || l.SnapshotFault != nil {
		return
	}
	l.SnapshotFault = fault
	l.State.CorrectVoters(fault)
}
