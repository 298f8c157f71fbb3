package format

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/metaprops"
)

// This file adds the conflicts that depend on the request to the result of [Storage.Assess].

// assessDirectories returns the state of each log directory, sorted by path.
func (p *Plan) assessDirectories(clusterID string) []Directory {
	storage := StorageOf(p.Node)
	storage.Paths = sortedDirectories(p.Node)
	storage.Release = p.Release
	storage.ClusterID = &clusterID

	assess := storage.Assess
	if p.callerChecksLogs {
		assess = storage.assessProperties
	}
	dirs := assess()

	// The metadata log directory is formatted first. If any directory is formatted, the node has
	// therefore had a metadata log. Unless another directory has that log, the node has lost it.
	isFormatted := func(dir Directory) bool { return dir.Stored.State == metaprops.Formatted }
	hasLogElsewhere := !p.callerChecksLogs && slices.ContainsFunc(storage.Paths, storage.hasMisplacedLog)
	mustNotBootstrap := slices.ContainsFunc(dirs, isFormatted) && !hasLogElsewhere

	for i := range dirs {
		dir := &dirs[i]
		if dir.State != StateUnformatted {
			continue
		}

		wouldBootstrapAgain := mustNotBootstrap && p.wouldBootstrapQuorum(dir.Path)
		err := p.checkNotParentOfOwnDir(dir.Path, clusterID)
		if err == nil && wouldBootstrapAgain {
			err = p.checkLogIsNotInParent(dir.Path, clusterID)
		}
		if err != nil {
			dir.State = StateConflict
			dir.Reason = err.Error()
			dir.Hint = err.Hint
			dir.err = err
		} else if wouldBootstrapAgain {
			dir.State = StateConflict
			dir.Reason = "the metadata log directory is empty, but the node's other log directories are " +
				"formatted. Bootstrapping " + secondBootstrapAdvice
			dir.err = conflictErrorf("bootstrapping "+secondBootstrapAdvice,
				"metadata log directory %s is empty, but the node's other log directories are formatted", dir.Path)
		}
	}
	return dirs
}

// secondBootstrapAdvice follows the word "bootstrapping" for a node that has lost its metadata log.
const secondBootstrapAdvice = "the quorum again would cause a split brain or lose the metadata. If the cluster " +
	"has other controllers, use --no-initial-controllers, then run 'kraftctl quorum add-controller'. Otherwise, " +
	"see 'kraftctl help lost-metadata-log'"

// wouldBootstrapQuorum reports whether formatting the unformatted directory dir would start a new quorum.
func (r *Request) wouldBootstrapQuorum(dir string) bool {
	if dir != r.Node.MetadataLogDir || !r.hasInitialVoters() {
		return false
	}

	// A directory that has lost only its meta.properties keeps its log and its quorum.
	// An unreadable log is not a new quorum either; planning reports that error later.
	local, err := loadLocalMetadata(r.Node.Disk, dir, skipPartitions)
	return err == nil && !local.hasRecords
}

// scanByAssessment groups the log directories by their state. It fails for the first conflict.
func (p *Plan) scanByAssessment() (directoryScan, error) {
	scan := directoryScan{usedIDs: map[clusterid.ID]bool{}}
	for _, dir := range p.assessDirectories(p.ClusterID) {
		// A log of unknown origin is refused first, because no hint may suggest using it.
		if dir.Stored.State == metaprops.Empty && !p.callerChecksLogs {
			if err := p.checkNoMetadataRecords(dir.Path); err != nil {
				return directoryScan{}, err
			}
		}

		switch dir.State {
		case StateConflict:
			return directoryScan{}, p.explainConflict(dir)
		case StateFailed:
			scan.unreadable = append(scan.unreadable, dir.Stored)
		case StateUnformatted:
			scan.unformatted = append(scan.unformatted, dir.Path)
		case StateFormatted:
			scan.formatted = append(scan.formatted, dir.Path)
		}
		if id := dir.Stored.Properties.DirectoryID; id != nil {
			scan.usedIDs[*id] = true
		}
	}
	return scan, nil
}

// explainConflict returns the error for a conflict, with the advice that depends on the whole node.
func (p *Plan) explainConflict(dir Directory) error {
	// The IDs on such a disk are a side issue, and correcting them would lead to a harmful start.
	if WasCreatedByZooKeeperBroker(dir.Stored) {
		if err := CheckMigrated(p.Node); err != nil {
			return err
		}
	}
	if !hasOwner(dir.Stored) {
		return dir.Err()
	}

	stored := dir.Stored.Properties
	isSameNode := stored.NodeID == p.Node.NodeID
	isSameCluster := identity.SameCluster(stored.ClusterID, p.ClusterID)
	switch {
	case isSameNode && !isSameCluster && IsUnusedNode(p.Node):
		hint := "if the node is new and was formatted with the wrong ID, move the contents of the node's log " +
			"directories elsewhere, and format the node again; otherwise, "
		return conflictErrorf(hint+dir.Hint, "%s", dir.Err())
	case !isSameNode:
		details := []string{fmt.Sprintf("Do not set node.id=%d if another host has that ID.", stored.NodeID)}
		if !p.Node.IsController() {
			details = append(details, "If this host is a clone of a broker, see 'kraftctl help cloned-broker'.")
		}
		return &fault.Error{Code: fault.Conflict, Err: dir.Err(), Details: details, Hint: dir.Hint}
	default:
		return dir.Err()
	}
}
