package progress

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/inspect/zkmigration"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// Comparison lists the changes to the metadata since a backup. The changes are sorted by
// path, and secret values are masked.
type Comparison struct {
	// Backup is the path of the backup. LastOffset, Time (RFC 3339) and Stage describe
	// the end of its metadata log.
	Backup     string            `json:"backupName"`
	LastOffset int64             `json:"lastOffset"`
	Time       string            `json:"time,omitempty"`
	Stage      zkmigration.Stage `json:"stage"`
	Younger    bool              `json:"younger"` // the backup is newer than the current log

	// Lost lists the objects that should have survived, but are missing or different.
	Lost []tree.Change `json:"lostChanges"`
	// New lists the objects that are not in the backup.
	New []tree.Change `json:"newChanges"`
	// Usual counts the changes from normal operation, such as those of leaders, ISRs,
	// epochs and registrations.
	Usual int `json:"usualChangeCount"`
}

// compareWithBackup compares the current metadata with s.Backup, which must not be nil.
func compareWithBackup(s *zkmigration.State) *Comparison {
	lost, added, routineCount := classifyChanges(tree.Diff(s.Backup.Image, s.Image))

	end := s.Backup.Image.Provenance
	return &Comparison{
		Backup:     s.Backup.Log.LogDir().Path,
		LastOffset: end.Offset,
		Time:       text.FormatTime(end.Timestamp),
		Stage:      s.Backup.CurrentStage(),
		Younger:    end.Timestamp > s.Image.Provenance.Timestamp,
		Lost:       sliceutil.Map(lost, tree.Change.Masked),
		New:        sliceutil.Map(added, tree.Change.Masked),
		Usual:      routineCount,
	}
}

// classifyChanges separates the losses from the additions, and counts the changes that are
// part of normal operation.
func classifyChanges(changes []tree.Change) (lost, added []tree.Change, routineCount int) {
	for _, change := range changes {
		isTopicName := strings.HasPrefix(change.Path, "/topics/") && strings.HasSuffix(change.Path, "/name")
		switch {
		case isTopicName:
			// The change of the topic's ID already shows what happened to the topic.
		case change.Operation == tree.Added:
			added = append(added, change)
		case isRoutineChange(change):
			routineCount++
		default:
			lost = append(lost, change)
		}
	}
	return lost, added, routineCount
}

// isRoutineChange reports whether a removal or modification is part of normal operation.
func isRoutineChange(change tree.Change) bool {
	// A path starts with its section, as in /topics/byName/orders/0.
	section, _, _ := strings.Cut(strings.TrimPrefix(change.Path, "/"), "/")
	isModification := change.Operation == tree.Changed

	switch section {
	case "topics":
		// Leaders, ISRs and epochs change all the time. Replicas do not.
		isReassigned := slices.ContainsFunc(change.Fields, func(field tree.FieldChange) bool {
			return field.Name == "replicas"
		})
		return isModification && !isReassigned
	case "brokers", "features":
		// Brokers register again and features are upgraded, but neither should disappear.
		return isModification
	case "configs", "quotas", "users", "acls":
		// These were set deliberately, so any difference is reported.
		return false
	default:
		return true
	}
}
