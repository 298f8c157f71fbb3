package verify

import (
	"errors"
	"io/fs"
	"strings"

	"github.com/kraftctl/kraftctl/inspect/revival"
	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// SnapshotDiffers is the kind of problem for a snapshot that differs from the replayed log.
const SnapshotDiffers image.ProblemKind = "snapshot-differs"

// CheckedSnapshot is the result of comparing a snapshot with the replayed log.
type CheckedSnapshot struct {
	Name     string        `json:"snapshot"`
	Compared bool          `json:"compared"` // false if the log lacks the records that the snapshot covers
	Changes  []tree.Change `json:"changes"`  // from the replayed state to the snapshot

	// Revived has the paths of the configs of a deleted topic that the snapshot gives to a new topic
	// with the same name.
	Revived []string `json:"-"`
}

// CheckSnapshots replays the whole log and compares each snapshot with the replayed state
// at the same offset. It returns the final image and one result per snapshot. Each
// difference is also reported as [SnapshotDiffers] to opts.OnProblem, which must not be
// nil. The error is a [*metalog.Damage] (see [image.Options.Damaged]), a [*metalog.NoBaseError]
// or an I/O error.
func CheckSnapshots(log *metalog.Log, opts image.Options) (*image.Image, []CheckedSnapshot, error) {
	checked := make([]CheckedSnapshot, len(log.Snapshots))
	covered := make([]metalog.Range, len(log.Snapshots))
	for i, snapshot := range log.Snapshots {
		checked[i].Name = snapshot.Base
		covered[i] = metalog.Whole()
		covered[i].To = snapshot.Offset - 1
	}

	// The node may have started at any offset, so the whole log counts as one step.
	configs := revival.NewTracker()
	opts.OnTopicDeleted = func(topic *image.Topic, _ *metalog.Record) { configs.NoteDeletion(topic.Name) }
	b := image.NewBuilder(opts)
	apply := func(r *metalog.Record) {
		if record, isConfig := r.Record.(*metadata.ConfigRecord); isConfig {
			configs.NoteConfig(record)
		}
		b.Apply(r)
	}

	next := 0 // the index of the first snapshot that the replay has not passed
	sawLogRecord := false
	lacksRecords := false // the replayed state is incomplete, so an intact snapshot would differ
	span := metalog.Since(0)
	span.NeedsBase = true
	for r, readErr := range log.Records(span, metalog.SkipNoOps(covered...)) {
		damage, isDamage := errors.AsType[*metalog.Damage](readErr)
		switch {
		case isDamage && opts.Damaged != nil:
			b.Skip(damage)
			isInSegment := metalog.ParseName(damage.File).Kind == metalog.Segment
			lacksRecords = lacksRecords || (isInSegment && damage.HidesRecords())
			continue
		case isDamage && damage.Tail:
			continue
		case readErr != nil:
			return nil, nil, readErr
		}

		// If the beginning of the log was deleted, the replay starts from a snapshot.
		if r.InSnapshot() {
			apply(r)
			continue
		}

		// Compare the snapshots that end before r.
		for ; next < len(checked) && log.Snapshots[next].Offset <= r.Offset; next++ {
			// A snapshot before the first log record is the start of the replay or is
			// older, so there is no state to compare it with.
			if !sawLogRecord || lacksRecords {
				continue
			}
			result, err := compareSnapshot(log, log.Snapshots[next], b.Image(), configs.Revived(), opts)
			if err != nil {
				return nil, nil, err
			}
			checked[next] = result
		}
		sawLogRecord = true
		apply(r)
	}
	b.Finish()
	state := b.Image()

	// The loop does not reach a snapshot that was taken at the very end of the log.
	endOffset := state.Provenance.Offset + 1
	hasSnapshotAtEnd := next < len(checked) && log.Snapshots[next].Offset == endOffset
	if sawLogRecord && !lacksRecords && hasSnapshotAtEnd {
		result, err := compareSnapshot(log, log.Snapshots[next], state, configs.Revived(), opts)
		if err != nil {
			return state, checked, err
		}
		checked[next] = result
	}
	return state, checked, nil
}

// isRevived reports whether change adds a config of a deleted topic, with the same value, to snapshot.
func isRevived(change tree.Change, snapshot *image.Image, deleted revival.Configs) bool {
	rest, isTopicConfig := strings.CutPrefix(change.Path, "/configs/topic/")
	topic, key, _ := strings.Cut(rest, "/")
	value, wasDeleted := deleted[topic][key]
	return isTopicConfig && change.Operation == tree.Added && wasDeleted &&
		value == snapshot.Configs[image.Resource{Type: image.TopicConfig, Name: topic}][key]
}

// compareSnapshot compares a snapshot with the replayed state at the same offset. It does not
// compare a damaged snapshot, because every entry that it hides would be a difference.
func compareSnapshot(
	log *metalog.Log, snapshot metalog.Name, state *image.Image, deleted revival.Configs, opts image.Options,
) (CheckedSnapshot, error) {
	result := CheckedSnapshot{Name: snapshot.Base}

	f, err := log.Open(snapshot)
	if errors.Is(err, fs.ErrNotExist) { // a running node removed the snapshot
		return result, nil
	}
	if err != nil {
		return result, err
	}
	defer f.Close()

	isDamaged := false
	var loadOptions image.Options
	if opts.Damaged != nil {
		loadOptions.Damaged = func(damage *metalog.Damage) {
			isDamaged = true
			opts.Damaged(damage)
		}
	}
	img, err := image.LoadFile(f, image.End, loadOptions)
	if err != nil || isDamaged {
		return result, err
	}

	// An unknown record may explain any difference.
	if img.IsIncomplete() || state.IsIncomplete() {
		return result, nil
	}

	// A snapshot does not record the leader, so that must not count as a difference.
	img.Leader = state.Leader

	result.Compared = true
	for change := range tree.Disagreements(state, img) {
		if isRevived(change, img, deleted) {
			result.Revived = append(result.Revived, change.Path)
			continue
		}

		result.Changes = append(result.Changes, change)
		opts.OnProblem(image.Problem{
			Offset:  snapshot.Offset - 1, // the last record that the snapshot covers
			Kind:    SnapshotDiffers,
			Path:    change.Path,
			Message: describeSnapshotChange(log.Path(snapshot.Base), change.Operation),
			Consequence: "a node that loads the snapshot will have different metadata " +
				"than a node that replayed the log",
		})
	}
	return result, nil
}

// describeSnapshotChange explains how one entry of a snapshot differs from the replayed log.
func describeSnapshotChange(snapshot string, operation tree.Operation) string {
	switch operation {
	case tree.Added:
		return "snapshot " + snapshot + " contains an entry that is not in the log"
	case tree.Removed:
		return "snapshot " + snapshot + " lacks an entry that is in the log"
	default:
		return "snapshot " + snapshot + " and the log have different values for an entry"
	}
}
