package logfindings

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// maxActivityLength limits the characters of each quoted entry from the end of a log.
const maxActivityLength = 240

// DescribeActivity returns lines of evidence that show what a node is doing: the end of its log, and the
// last errors in the logs next to it. They often show a cause that no rule knows. The result is empty if
// there is no log, or if another finding reports why the node does not work.
func DescribeActivity(n *check.Node) []string {
	log := n.Facts.ServerLog
	isReported := func(e facts.LogError) bool { return !e.IsSymptom }
	if log == nil || n.Exits() || slices.ContainsFunc(log.Errors.Value, isReported) {
		return nil
	}

	var lines []string
	if len(log.LastEntries) > 0 {
		lines = append(lines, log.Path+" ends with:")
	}
	for _, entry := range log.LastEntries {
		lines = append(lines, "  "+text.Truncate(entry, maxActivityLength))
	}
	for _, path := range sliceutil.SortedKeys(log.NeighborErrors) {
		lines = append(lines, "the last error in "+path+":", "  "+log.NeighborErrors[path])
	}
	return lines
}
