package recovery

import (
	"slices"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// isUninitialized reports whether a state results from a log that has only control records.
// The first active controller writes metadata.version before any other metadata record, so
// topics must not be added to such a log.
func isUninitialized(state *image.Image) bool {
	return len(state.Features) == 0 && len(state.Brokers) == 0 && state.Topics.Len() == 0
}

// markUninitializedLogsUnusable returns a copy of logs in which every log that has only
// control records is marked as unusable.
func markUninitializedLogsUnusable(logs []*copies.Copy) ([]*copies.Copy, error) {
	marked := slices.Clone(logs)
	for i, log := range logs {
		if !isUsableLog(log) {
			continue
		}
		_, end, err := readSourceLog(log)
		if err != nil {
			return nil, err
		}

		if isUninitialized(end.state) {
			marked[i] = asUnusable(log)
		}
	}
	return marked, nil
}

// refuseUninitializedLog returns the error for a source log that has only control records.
func refuseUninitializedLog(e *evidence) error {
	logs, err := markUninitializedLogsUnusable(e.logs.Ranked)
	if err != nil {
		return err
	}

	var hint string
	usableIndex := slices.IndexFunc(logs, isUsableLog)
	switch {
	case usableIndex >= 0:
		hint = "recover from a log that has metadata records, with --copy " + text.ShellQuote(logs[usableIndex].Name)
	case e.opts.From != "" || len(e.opts.Arguments) == 0:
		// The original command is unknown or has --copy, so it cannot be suggested.
		hint = "if no other metadata log or backup survives, run the command with --without-metadata and without --copy"
	default:
		hint = "if no other metadata log or backup survives, rebuild the metadata from the brokers' topic data: " +
			planCommandStart.With(e.opts.Arguments...).With("--without-metadata").String()
	}
	return conflictError(hint, "cannot recover from %s: its metadata log has only control records and no "+
		"metadata.version", e.source.Name)
}
