package image

import (
	"errors"
	"io/fs"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// CheckedSnapshot is the result of comparing a snapshot with the replayed log.
type CheckedSnapshot struct {
	Name     string   `json:"snapshot"`
	Compared bool     `json:"compared"` // false if the log lacks the records that the snapshot covers
	Changes  []Change `json:"changes"`  // from the replayed state to the snapshot
}

// CheckSnapshots replays the whole log and compares each snapshot with the replayed state
// at the same offset. It returns the final image and one result per snapshot. Each
// difference is also reported as [SnapshotDiffers] to opts.OnProblem, which must not be
// nil.
func CheckSnapshots(log *metalog.Log, opts Options) (*Image, []CheckedSnapshot, error) {
	checked := make([]CheckedSnapshot, len(log.Snapshots))
	for i, snapshot := range log.Snapshots {
		checked[i].Name = snapshot.Base
	}

	b := NewBuilder(opts)
	next := 0 // the index of the first snapshot that the replay has not passed
	sawLogRecord := false
	skipsBootstrap := hasUnusedBootstrapSnapshot(log)
	for r, readErr := range log.Records(metalog.Since(0)) {
		if readErr != nil {
			if err := b.reportDamage(readErr); err != nil {
				return nil, nil, err
			}
			continue
		}

		// If the beginning of the log was deleted, the replay starts from a snapshot.
		if r.InSnapshot() {
			if !skipsBootstrap || r.Control != nil {
				b.Apply(r)
			}
			continue
		}

		// Compare the snapshots that end before r.
		for ; next < len(checked) && log.Snapshots[next].Offset <= r.Offset; next++ {
			// A snapshot before the first log record is the start of the replay or is
			// older, so there is no state to compare it with.
			if !sawLogRecord {
				continue
			}
			if err := b.compareSnapshot(log, log.Snapshots[next], &checked[next]); err != nil {
				return nil, nil, err
			}
		}
		sawLogRecord = true
		b.Apply(r)
	}
	b.Finish()

	// The loop does not reach a snapshot that was taken at the very end of the log.
	endOffset := b.img.Provenance.Offset + 1
	hasSnapshotAtEnd := next < len(checked) && log.Snapshots[next].Offset == endOffset
	if sawLogRecord && hasSnapshotAtEnd {
		if err := b.compareSnapshot(log, log.Snapshots[next], &checked[next]); err != nil {
			return b.img, checked, err
		}
	}
	return b.img, checked, nil
}

// hasUnusedBootstrapSnapshot reports whether the replay starts from the snapshot that formatting
// wrote, although the log has its own initial records. Those come from the first leader, which may
// have been formatted with other users or features than this node.
func hasUnusedBootstrapSnapshot(log *metalog.Log) bool {
	if len(log.Snapshots) == 0 || log.Snapshots[0].Offset != 0 {
		return false
	}
	for r, err := range log.Records(metalog.Since(0)) {
		if err != nil || (r.InSnapshot() && r.File.Name.Offset != 0) {
			return false
		}
		feature, isFeature := r.Record.(*metadata.FeatureLevelRecord)
		if isFeature && !r.InSnapshot() && feature.Name == MetadataVersionFeature {
			return true
		}
	}
	return false
}

// compareSnapshot compares a snapshot with the current state and fills in result.
func (b *Builder) compareSnapshot(log *metalog.Log, snapshot metalog.Name, result *CheckedSnapshot) error {
	f, err := log.Open(snapshot)
	if errors.Is(err, fs.ErrNotExist) { // a running node removed the snapshot
		return nil
	}
	if err != nil {
		return err
	}
	defer f.Close()

	img, err := LoadFile(f, End, Options{Damaged: b.opts.Damaged})
	if err != nil {
		return err
	}

	// An unknown record may explain any difference.
	if img.IsIncomplete() || b.img.IsIncomplete() {
		return nil
	}

	// A snapshot does not record the leader, so that must not count as a difference.
	img.Leader = b.img.Leader

	result.Compared = true
	result.Changes = Diff(b.img, img)
	for _, change := range result.Changes {
		b.opts.OnProblem(Problem{
			Offset:  snapshot.Offset - 1, // the last record that the snapshot covers
			Kind:    SnapshotDiffers,
			Path:    change.Path,
			Message: describeSnapshotChange(log.Path(snapshot.Base), change.Operation),
			Consequence: "a node that loads the snapshot will have different metadata " +
				"than a node that replayed the log",
		})
	}
	return nil
}

// describeSnapshotChange explains how one entry of a snapshot differs from the replayed log.
func describeSnapshotChange(snapshot string, operation Operation) string {
	switch operation {
	case Added:
		return "snapshot " + snapshot + " contains an entry that is not in the log"
	case Removed:
		return "snapshot " + snapshot + " lacks an entry that is in the log"
	default:
		return "snapshot " + snapshot + " and the log have different values for an entry"
	}
}
