package progress

import (
	"bytes"
	"fmt"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/migration"
	"github.com/kraftctl/kraftctl/inspect/zkmigration"
	"github.com/kraftctl/kraftctl/internal/encode"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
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

	Stage zkmigration.Stage `json:"stage"`
	// Hybrid is set in the dual-write stage while any broker runs in ZooKeeper mode.
	Hybrid bool               `json:"hybrid"`
	Origin zkmigration.Origin `json:"origin"`
	// Why explains the stage in one sentence.
	Why string `json:"why"`
	// State is the name of the state in the last ZkMigrationStateRecord, if there is one.
	State string `json:"migrationState,omitempty"`

	// Log is the most recent metadata log, on which the report is based. It is nil if no
	// log was given. Copies compares every given log with it.
	Log    *LogRead               `json:"log,omitempty"`
	Copies []zkmigration.CopyRead `json:"copies"`
	// Stages lists the start of each stage that the log shows, oldest first.
	Stages []zkmigration.Transition `json:"stages"`
	// Transfer is the copying of the metadata from ZooKeeper, or nil if the log shows none.
	// Aborted lists the attempts that were aborted.
	Transfer *zkmigration.Transfer `json:"transfer,omitempty"`
	Aborted  []zkmigration.Aborted `json:"aborted"`
	// Nodes lists the nodes that any log, directory or configuration file shows.
	Nodes []zkmigration.Node `json:"nodes"`

	// The errors among the findings block the next stage; see [Report.Blockers].
	finding.Report

	// Next leads to the next stage, and Back is the rollback to ZooKeeper.
	Next Step `json:"nextStage"`
	Back Step `json:"previousStage"`
	// Done is set if the cluster was created in KRaft mode or already runs Kafka 4.
	Done bool `json:"done"`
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

// Blockers returns the findings that must be fixed before the next stage. It never returns nil.
func (r *Report) Blockers() []finding.Finding {
	return append([]finding.Finding{}, sliceutil.Filter(r.Findings, isBlocker)...)
}

// Warnings returns the findings that do not block the next stage. It never returns nil.
func (r *Report) Warnings() []finding.Finding {
	return append([]finding.Finding{}, sliceutil.Reject(r.Findings, isBlocker)...)
}

func isBlocker(f finding.Finding) bool { return f.Severity == finding.Error }

// MarshalJSON lists the blockers under their own key, and only the warnings as "findings".
func (r *Report) MarshalJSON() ([]byte, error) {
	type fields Report // has no MarshalJSON method
	var encoded bytes.Buffer
	err := encode.JSON(&encoded, "").Encode(struct {
		*fields
		Blockers []finding.Finding `json:"blockers"`
		Warnings []finding.Finding `json:"findings"`
	}{fields: (*fields)(r), Blockers: r.Blockers(), Warnings: r.Warnings()})
	return encoded.Bytes(), err
}

// Valid reports whether there are no blockers and no metadata was lost since the backup.
func (r *Report) Valid() bool {
	hasLostMetadata := r.Compared != nil && len(r.Compared.Lost) > 0
	return !r.Reaches(finding.Error) && !hasLostMetadata
}

// Examine reports on cluster.Migration, which must be known. It returns an error if a check cannot run.
func Examine(cluster *facts.Cluster) (*Report, error) {
	s := cluster.Migration.Value
	input := s.Input

	report := &Report{
		Version:   reportVersion,
		ClusterID: s.ClusterID,
		Release:   input.Release.String(),
		Stage:     s.Stage,
		Hybrid:    s.IsHybrid(),
		Origin:    s.Origin,
		Why:       s.Explanation,
		Log:       describeLog(s.History),
		Copies:    s.Copies,
		Stages:    append([]zkmigration.Transition{}, s.Transitions...), // never null in JSON
		Transfer:  s.Transfer,
		Aborted:   append([]zkmigration.Aborted{}, s.Aborted...),
		Nodes:     s.ListNodes(),
		Next:      nextStep(s),
		Back:      rollbackStep(s),
		Done:      s.IsDone(),
	}
	if s.Image.Migration != nil {
		report.State = image.MigrationStates[*s.Image.Migration]
	}
	if s.HasMetadataVersion() {
		report.MetadataVersion = s.MetadataVersionName()
	}

	var err error
	report.Report, err = runChecks(cluster)
	if err != nil {
		return nil, err
	}
	report.NotChecked = listNotChecked(s)
	if s.Backup != nil {
		report.Compared = compareWithBackup(s)
	}
	return report, nil
}

// runChecks runs the checks of the current stage.
func runChecks(cluster *facts.Cluster) (finding.Report, error) {
	result := check.Run(cluster, migration.Checks(cluster.Migration.Value.Stage))

	// All facts are known, so a check is skipped only if it panics. It has then not passed.
	if len(result.NotChecked) > 0 {
		skipped := result.NotChecked[0]
		return finding.Report{}, fmt.Errorf("cannot check %s: %s", skipped.What, skipped.Because)
	}
	return finding.Report{Findings: result.Findings}, nil
}

// listNotChecked returns what the running brokers have not reported.
func listNotChecked(s *zkmigration.State) []finding.Skipped {
	var skipped []finding.Skipped
	if s.Stage == zkmigration.Unknown {
		skipped = append(skipped, finding.Skipped{
			What:    "the stage and its blockers",
			Because: "only a KRaft controller's metadata log shows the stage; also pass its address or log directory",
		})
	}
	for _, broker := range s.Input.Brokers {
		if broker.Err != nil {
			what := fmt.Sprintf("the settings of broker %d", broker.ID)
			skipped = append(skipped, finding.Skipped{What: what, Because: broker.Err.Error()})
		}
	}
	return skipped
}

// describeLog returns the end of the metadata log, or nil if no log was given.
func describeLog(h *zkmigration.History) *LogRead {
	if h.Log == nil {
		return nil
	}

	end := h.Image.Provenance
	if !h.HasRecords() {
		// A node that was only formatted has no position in the log, like an empty image.
		end = image.New().Provenance
	}
	return &LogRead{
		Name:       h.Log.LogDir().Path,
		LastOffset: end.Offset,
		LastEpoch:  end.Epoch,
		Time:       text.FormatTime(end.Timestamp),
	}
}
