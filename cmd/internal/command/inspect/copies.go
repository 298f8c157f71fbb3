package inspect

import (
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/rescue/archive"
)

// This file reads the arguments of commands that compare nodes. Every node has its own copy
// of the cluster's metadata log, which a [copies.Copy] summarizes.

// inUseByNode is the value of [copies.Copy.InUse] if the process is unknown.
const inUseByNode = "by a running node"

// nodeDirPattern matches ID=DIR, such as 3=/var/lib/kafka. The ID has at most nine digits,
// so it fits in an int32.
var nodeDirPattern = text.LazyRegexp(`^\d{1,9}=.+$`)

// SplitNodeIDs splits arguments of the form [ID=]DIR into parallel lists of paths and node IDs.
// The ID is -1 for an argument without one.
func SplitNodeIDs(args []string) (paths []string, nodeIDs []int32) {
	for _, arg := range args {
		id, path := splitNodeID(arg)
		paths = append(paths, path)
		nodeIDs = append(nodeIDs, id)
	}
	return paths, nodeIDs
}

// splitNodeID splits an argument of the form [ID=]DIR. The ID is noNodeID if there is none.
func splitNodeID(arg string) (id int32, path string) {
	if !nodeDirPattern().MatchString(arg) {
		return noNodeID, arg
	}
	digits, path, _ := strings.Cut(arg, "=")
	number, _ := strconv.ParseInt(digits, 10, 32) // the pattern guarantees success
	return int32(number), path
}

// ReadCopies reads logs, which must be the result of targets.Logs, as copies of one metadata log.
// nodeIDs has the node ID for each target, or -1 to use the ID in meta.properties.
func ReadCopies(targets *cli.Targets, logs []*metalog.Log, nodeIDs []int32) ([]*copies.Copy, error) {
	logCopies, err := copies.Read(logs)
	if err != nil {
		return nil, err
	}

	for i, group := range groupByTarget(targets, logCopies) {
		for _, c := range group {
			if nodeIDs[i] >= 0 {
				c.NodeID = nodeIDs[i]
			}
			markIfOutdated(c, targets.List[i])
		}
	}
	return logCopies, nil
}

// markIfOutdated sets c.Backup if the node may have written more records since c was taken
// from target. It sets c.InUse if the node was running when its log was collected.
func markIfOutdated(c *copies.Copy, target cli.Target) {
	c.Backup = target.Earlier || isBackup(target.Src)

	// The collected log of a stopped node is final. A running voter may have acknowledged
	// more records since, so its log proves no more than a backup.
	if target.Collection != nil && target.Collection.Node.Running {
		c.InUse = inUseByNode
		if slices.Contains(c.Voters, c.NodeID) {
			c.Backup = true
		}
	}
}

// groupByTarget returns the copies that belong to each element of targets.List. logCopies must
// be in the order of targets.Logs.
func groupByTarget(targets *cli.Targets, logCopies []*copies.Copy) [][]*copies.Copy {
	groups := make([][]*copies.Copy, len(targets.List))
	start := 0
	for i, target := range targets.List {
		end := start + len(target.Logs)
		groups[i] = logCopies[start:end]
		start = end
	}
	return groups
}

// isBackup reports whether src is an archive that kraftctl backup has written.
func isBackup(src *inputfs.Source) bool {
	return archive.KindOf(src.FS) == archive.Backup
}
