package investigate

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/inspect/dump"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/source"
)

// This file tells the user why a command has printed nothing.

// noteEmpty reports that no item matched, and which period each log covers. noun is the plural name
// of the items, such as "records".
func noteEmpty(app *cli.App, noun string, logs ...*metalog.Log) {
	for _, log := range logs {
		end, err := log.End()
		if err != nil {
			continue // the note is only advice, so it is omitted
		}

		dir := log.LogDir().Path
		if end.Offset == 0 {
			app.Logf("kraftctl: note: no %s in %s because the node has never been started\n", noun, dir)
			continue
		}
		app.Logf("kraftctl: note: no matching %s in %s (%s)\n", noun, dir, describePeriod(log))
	}
}

// describePeriod returns the clause that states the scope of a negative answer, or "" if log is unreadable.
func describePeriod(log *metalog.Log) string {
	records, err := source.DescribeRecords(log)
	if err != nil {
		return ""
	}
	clause := "the log has " + records
	if log.MayHaveMoreOnDisk() {
		clause += "; a running controller does not serve older records, but its disk may have them"
	}
	return clause
}

// noteNoRecords reports that no record matched, and suggests where else to look.
func noteNoRecords(app *cli.App, targets *source.Targets, paths []string, filter *dump.Filter) {
	logs, _ := targets.Logs() // fails for a single file, which gets no note about its extent
	switch {
	case filter.Group == "":
		noteEmpty(app, "records", logs...)
	case len(paths) > 1: // --group has searched several partitions
		app.Logf("kraftctl: note: no matching records in %s or %s\n",
			paths[0], text.Count(len(paths)-1, "other partition"))
	default:
		app.Logf("kraftctl: note: no matching records in %s; the group may be in another "+
			"__consumer_offsets partition, so pass the broker's log directory to search them all\n",
			paths[0])
	}

	isTopicIDUnknown := filter.Topic != nil && !filter.Topic.HasID()
	if isTopicIDUnknown && slices.ContainsFunc(paths, inCoordinatorPartition) {
		fmt.Fprintln(app.Err, "kraftctl: note: cannot resolve the topic name to a topic ID; "+
			"some records contain only the ID, so pass the ID to --topic")
	}
}
