// This file moves aside the replicas that have lost their older segments. See [reconcile.Refetch].

package recovery

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/kraft/datadir"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// isRefetched reports whether the recovery moves a broker's replica aside.
func (p *Plan) isRefetched(brokerID int32, name string) bool {
	_, isListed := slices.BinarySearch(p.TopicData.Refetches.Of(brokerID), name)
	return isListed
}

// OldReplicasName returns the name of the folder that keeps the refetched replicas of a log directory.
// It is named like an old metadata log, because Kafka before 3.7 ignores no other folder.
func (p *Plan) OldReplicasName() string {
	return copies.OldLogName(fmt.Sprintf("replicas-%.8s", p.Hash), p.metadataVersion())
}

// setReplicasAside moves a broker's refetched replicas, unless an earlier run has done so. A broker that
// has been part of the recovered cluster may be their leader by now, and keeps them.
func (p Rollout) setReplicasAside(machine *Machine) error {
	if machine.LogEnd.Epoch > p.Seed.Epoch {
		return nil
	}
	names := p.TopicData.Refetches.Of(machine.Node.NodeID)
	if len(names) == 0 {
		return nil
	}
	for _, name := range names {
		if !isReplicaName(name) {
			return usageError("create a new plan", "the recovery plan has an invalid replica %q", name)
		}
	}

	for _, logDir := range machine.Node.LogDirs {
		if err := moveReplicas(machine.FS, logDir, names, fsx.Join(logDir, p.OldReplicasName())); err != nil {
			return err
		}
	}
	return nil
}

// isReplicaName reports whether a name from a plan file is that of a topic's active replica.
func isReplicaName(name string) bool {
	parsed, isValid := datadir.ParsePartitionDirectory(filepath.Base(name))
	if !isValid {
		return false
	}
	if parsed.Name != name {
		return false // a path could lead out of the log directory
	}
	if name == metalog.PartitionDir {
		return false // the metadata log is named like a replica
	}
	return parsed.IsActive()
}

// moveReplicas durably moves those of the named replicas that are in logDir into folder.
func moveReplicas(disk fsx.FS, logDir string, names []string, folder string) error {
	for _, name := range names {
		replica := fsx.Join(logDir, name)
		info, err := disk.Stat(replica)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return stage.WrapError("access", err)
		}

		if _, err := fsx.MkdirAll(disk, folder, info.Mode().Perm()); err != nil {
			return stage.WrapError("create", err)
		}
		if err := disk.RenameNew(replica, fsx.Join(folder, name)); err != nil {
			return stage.WrapError("rename", err)
		}
	}

	// An interrupted run may have left its renames unsynced.
	for _, dir := range []string{folder, logDir} {
		if err := disk.SyncDir(dir); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return stage.WrapError("sync", err)
		}
	}
	return nil
}
