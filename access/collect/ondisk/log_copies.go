package ondisk

import (
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/archive"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// This file reads the arguments of commands that compare nodes. Every node has its own copy
// of the cluster's metadata log, which a [copies.Copy] summarizes.

// InUseByNode is the value of [copies.Copy.InUse] if the process is unknown.
const InUseByNode = "by a running node"

// ReadCopies reads logs, which must be the result of targets.Logs, as copies of one metadata log.
// nodeIDs has the node ID for each target, or -1 to use the ID in meta.properties.
func (b *Backups) ReadCopies(
	targets *source.Targets, logs []*metalog.Log, nodeIDs []int32, now time.Time,
) ([]*copies.Copy, error) {
	logCopies, err := copies.ReadIfSupported(logs)
	if err != nil {
		return nil, err
	}

	for i, group := range GroupByTarget(targets, logCopies) {
		for _, logCopy := range group {
			if nodeIDs[i] >= 0 {
				logCopy.NodeID = nodeIDs[i]
			}
			if err := b.markIfOutdated(logCopy, targets.List[i], now); err != nil {
				return nil, err
			}
		}
	}
	return logCopies, nil
}

// markIfOutdated sets logCopy.Backup if the node may have written more records since logCopy was taken
// from target. It sets logCopy.InUse if the node is on another machine and is running.
func (b *Backups) markIfOutdated(logCopy *copies.Copy, target source.Target, now time.Time) error {
	if target.BackupArchive == nil {
		logCopy.Backup = target.Earlier || isBackup(target.Src)
		return nil
	}
	backup, err := b.Decode(target.BackupArchive)
	if _, isLogOnly := AsLogOnly(err); isLogOnly {
		logCopy.Backup = true
		return nil
	}
	if err != nil {
		return err
	}

	// A saved file does not show whether its node is running now. The log in it is final only if
	// the node was stopped, and only for a limited time.
	if !target.IsFetched() {
		logCopy.Backup = target.Earlier || backup.Staleness(now) != NotStale
		return nil
	}

	// A running voter may have acknowledged more records since it was read, so its log proves no
	// more than a backup.
	logCopy.Backup = target.Earlier
	if backup.Node.Running {
		logCopy.InUse = InUseByNode
		if slices.Contains(logCopy.Voters, logCopy.NodeID) {
			logCopy.Backup = true
		}
	}
	return nil
}

// GroupByTarget returns the copies that belong to each element of targets.List. logCopies must
// be in the order of targets.Logs.
func GroupByTarget(targets *source.Targets, logCopies []*copies.Copy) [][]*copies.Copy {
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
