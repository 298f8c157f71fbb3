package recovery

import (
	"errors"
	"fmt"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/inspect/distribution"
	"github.com/kraftctl/kraftctl/inspect/load"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// This file keeps the records that no controller can replay out of the seed (the recovered
// metadata log). The seed's snapshot would hide such a record from the seed node, but any other
// controller could still fetch it, and the records after it may belong to another history.

// A fatalRecord is a record in a valid batch that cannot be decoded or applied.
type fatalRecord struct {
	offset  int64 // for a record in a snapshot, the last offset that the snapshot covers
	message string
	// isUnknown is true if a fork or a newer Kafka version may have written the record. That
	// version can replay it, but the seed's snapshot would lack it.
	isUnknown bool
}

// isFatalProblem reports whether a seed must not have the record that p describes.
func isFatalProblem(p image.Problem) bool {
	if load.StopsController(p.Kind) {
		return true
	}
	if p.Kind == image.UnfinishedTransaction {
		return false // the recovery aborts it
	}
	return p.Skipped
}

// checkDistribution refuses a cluster with diskless topics. The plan would mistake their replicas
// for lost ones, and the seed would lack the fields that tell where their records are.
func checkDistribution(e *evidence) error {
	var files []func(string) (string, bool)
	for _, id := range sliceutil.SortedKeys(e.opts.Configs) {
		node := e.opts.Configs[id]
		files = append(files, node.ExplicitValue)
	}
	return distribution.CheckDisklessTopics(e.source.Name, e.state.DisklessTopics(files...))
}

// checkReplayable refuses a source log that has a fatal record.
func checkReplayable(e *evidence) error {
	fatal := e.fatal
	if fatal == nil {
		return nil
	}

	details := Sentences{fatal.message}
	if fatal.isUnknown {
		details.Addf("If your Kafka version is newer than kraftctl, upgrade kraftctl and create the plan again.")
		details.Addf("If you run a fork of Kafka, use its own tools, and do not discard the record.")
	} else {
		details.Addf("A controller exits when it replays this record. To list all such records, run: %s",
			finding.NewCommand("kraftctl", "inspect", "verify", e.source.Name))
	}

	hint := "pass another node's metadata log or a backup, and select it with --copy"
	if _, err := endSourceLog(e.source, fatal.offset); err == nil {
		details.Addf("If another node's metadata log or a backup is intact, you can select it with --copy.")
		flag := []string{"--end-offset", fmt.Sprint(fatal.offset)}
		action := "add " + finding.Command{Args: flag}.String()
		if len(e.opts.Arguments) > 0 && e.opts.EndOffset == nil {
			action = "run: " + planCommandStart.With(e.opts.Arguments...).With(flag...).String()
		}
		hint = "to discard this record and all later metadata changes, stop all brokers and " + action
	}
	refusal := conflictError(hint, "cannot recover from %s: the metadata record at offset %d cannot be replayed",
		e.source.Name, fatal.offset)
	return withDetails(refusal, details...)
}

// endSourceLog returns source without the batch that has the offset end, and without later batches.
func endSourceLog(source *copies.Copy, end int64) (*copies.Copy, error) {
	if end <= 0 {
		return nil, usageError("correct or remove --end-offset",
			"invalid value %d for --end-offset: must be positive", end)
	}

	shorter, err := source.Before(end)
	_, areRecordsGone := errors.AsType[*metalog.UnknownError](err)
	if areRecordsGone || (err == nil && !isUsableLog(shorter)) {
		return nil, usageError("pass a higher offset, or select an older metadata log or a backup with --copy",
			"invalid value %d for --end-offset: %s no longer has the metadata before that offset", end, source.Name)
	}
	return shorter, err
}

// withoutFatalHistory returns source without the records that its snapshot replaces, if one of
// them is fatal. Such a log comes from a broker, which skips the record and later writes a valid
// snapshot. Nothing is lost, because the recovered state is based on that snapshot in any case.
func withoutFatalHistory(source *copies.Copy) (*copies.Copy, error) {
	if source.Start > 1 {
		return source, nil // the older records can be replayed only from the beginning of the log
	}
	snapshots := source.Prefix.Snapshots
	if len(snapshots) == 0 || snapshots[0].Offset <= source.Start {
		return source, nil // no snapshot replaces any of the records
	}

	valid, err := source.ValidLog()
	if err != nil {
		return nil, err
	}
	history, err := replaySpan(valid, metalog.Span{To: snapshots[0].Offset}, replayOptions{})
	if err != nil || history.fatal == nil {
		return source, err
	}
	return source.SinceSnapshot()
}

// withDiscardedRecords returns loss, extended by the records that --end-offset removes from the
// selected log.
func withDiscardedRecords(loss Loss, e *evidence) Loss {
	kept := e.source.End
	end := e.selected.End
	if loss.Safe {
		loss.Safe = false
		loss.From = kept
		loss.Until = end
	}
	loss.From = min(loss.From, kept)
	loss.Kept = kept

	// The earlier explanation assumes that the last records are kept. Only the description of
	// diverged logs still applies.
	var words Sentences
	words.Addf("--end-offset discards the metadata records at %s, even if they were committed.",
		formatOffsets(kept, end))
	if e.logs.Conflict != nil {
		words = append(words, e.logs.Explain()...)
	}
	loss.Words = words
	return loss
}
