package migration

import (
	"github.com/kraftctl/kraftctl/inspect/compare"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// Input holds the files that [Examine] reads. All of the lists may be empty.
type Input struct {
	Logs        []*metalog.Log        // metadata logs of nodes of one cluster
	Directories []metaprops.Directory // log directories without a metadata log
	Configs     []*Config             // configuration files of the nodes
	Release     release.Release       // Kafka version that the nodes run
	Backup      []*metalog.Log        // earlier metadata logs to compare with
}

// Origin is the mode in which a cluster was created.
type Origin string

// The origins of a cluster.
const (
	FromKRaft     Origin = "kraft"
	FromZooKeeper Origin = "zookeeper"
	FromUnknown   Origin = "unknown" // the input does not show how the cluster was created
)

// reportVersion is the version of the JSON form of [Report].
const reportVersion = 1

// Report describes the state of a migration. Its JSON form is stable.
type Report struct {
	Version   int    `json:"version"`
	ClusterID string `json:"clusterId,omitempty"`
	Release   string `json:"kafkaVersion"` // the Kafka version that the checks assume
	// MetadataVersion is the name of the finalized metadata.version, if a log has one.
	MetadataVersion string `json:"metadataVersion,omitempty"`

	Stage Stage `json:"stage"`
	// Hybrid is set in the dual-write stage while any broker runs in ZooKeeper mode.
	Hybrid bool   `json:"hybrid"`
	Origin Origin `json:"origin"`
	// Why explains the stage in one sentence.
	Why string `json:"why"`
	// State is the name of the state in the last ZkMigrationStateRecord, if there is one.
	State string `json:"migrationState,omitempty"`

	// Log is the most recent metadata log, on which the report is based. It is nil if no
	// log was given. Copies compares every given log with it.
	Log    *LogRead   `json:"log,omitempty"`
	Copies []CopyRead `json:"copies"`
	// Stages lists the start of each stage that the log shows, oldest first.
	Stages []Transition `json:"stages"`
	// Transfer is the copying of the metadata from ZooKeeper, or nil if the log shows none.
	// Aborted lists the attempts that were aborted.
	Transfer *Transfer `json:"transfer,omitempty"`
	Aborted  []Aborted `json:"aborted"`
	// Nodes lists the nodes that any log, directory or configuration file shows.
	Nodes []Node `json:"nodes"`

	// Blockers must be fixed before the next stage. Warnings do not block it.
	Blockers []finding.Finding `json:"blockers"`
	Warnings []finding.Finding `json:"findings"`
	// Next leads to the next stage, and Back is the rollback to ZooKeeper.
	Next Step `json:"nextStage"`
	Back Step `json:"previousStage"`
	// Done is set if the cluster was created in KRaft mode or already runs Kafka 4.
	Done bool `json:"done"`
	// Kafka4 is whether the cluster can be upgraded to Kafka 4.
	Kafka4 Readiness `json:"kafka4"`
	// Compared lists the changes since the backup. It is nil if no backup was given.
	Compared *Comparison `json:"comparison,omitempty"`
}

// LogRead describes the end of the metadata log on which a report is based.
type LogRead struct {
	Name       string `json:"name"`       // path of the log directory
	LastOffset int64  `json:"lastOffset"` // negative if the log has no records
	LastEpoch  int32  `json:"lastEpoch"`
	Time       string `json:"time,omitempty"` // RFC 3339 in UTC
}

// CopyRead describes how one node's metadata log relates to [Report.Log].
type CopyRead struct {
	Name      string           `json:"name"`
	EndOffset int64            `json:"endOffset"` // offset after the last record
	LastEpoch int32            `json:"lastEpoch"`
	Relation  compare.Relation `json:"relation"`
}

// Valid reports whether there are no blockers and no metadata was lost since the backup.
func (r *Report) Valid() bool {
	hasLostMetadata := r.Compared != nil && len(r.Compared.Lost) > 0
	return len(r.Blockers) == 0 && !hasLostMetadata
}

// Examine determines the state of the migration. It returns an error if a log cannot be
// read, and wraps [copies.ErrDifferentClusters] if the logs belong to different clusters.
// If the error occurs during the Kafka 4 check or the comparison with the backup, the
// incomplete report is returned with it.
func Examine(input Input) (*Report, error) {
	f, err := gatherFacts(input)
	if err != nil {
		return nil, err
	}

	report := &Report{
		Version:   reportVersion,
		ClusterID: f.clusterID,
		Release:   input.Release.String(),
		Stage:     f.stage,
		Hybrid:    f.isHybrid(),
		Origin:    f.origin,
		Why:       f.explanation,
		Log:       f.describeLog(),
		Copies:    f.copies,
		Stages:    append([]Transition{}, f.transitions...), // never null in JSON
		Transfer:  f.transfer,
		Aborted:   append([]Aborted{}, f.aborted...),
		Nodes:     f.listNodes(),
		Next:      f.nextStep(),
		Back:      f.rollbackStep(),
		Done:      f.isDone(),
	}
	if f.img.Migration != nil {
		report.State = image.MigrationStates[*f.img.Migration]
	}
	if f.hasMetadataVersion() {
		report.MetadataVersion = f.metadataVersionName()
	}

	report.Blockers, report.Warnings = f.checkRules()
	report.Kafka4, err = f.checkKafka4Readiness(len(report.Blockers))
	if err != nil {
		return report, err
	}

	if len(input.Backup) > 0 {
		report.Compared, err = f.compareWithBackup(input.Backup)
		if err != nil {
			return report, err
		}
	}
	return report, nil
}

// describeLog returns the end of the metadata log, or nil if no log was given.
func (h *logHistory) describeLog() *LogRead {
	if h.log == nil {
		return nil
	}

	end := h.img.Provenance
	if !h.hasRecords() {
		// A node that was only formatted has no position in the log, like an empty image.
		end = image.New().Provenance
	}
	return &LogRead{
		Name:       h.log.LogDir().Path,
		LastOffset: end.Offset,
		LastEpoch:  end.Epoch,
		Time:       image.FormatTime(end.Timestamp),
	}
}
