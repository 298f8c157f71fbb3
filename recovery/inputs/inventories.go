// This file lists the replicas in the brokers' log directories on this machine, which a
// recovery plan compares with the metadata.

package inputs

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect"
	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/collect/ondisk"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/recovery/reconcile"
)

// configuredDirs holds the log directories of the brokers that were passed as configuration files, by path.
type configuredDirs map[string]*facts.Directory

// collectConfigured lists the replicas of the brokers with the given configuration files. It does not
// collect their metadata logs, because a plan replays only the log that it chooses.
func (r *Request) collectConfigured(env *Env, files []string) (configuredDirs, error) {
	dirs := configuredDirs{}
	if len(files) == 0 {
		return dirs, nil // source.Open would search this machine for nodes
	}
	ctx := context.Background()
	set, err := source.Open(ctx, source.Args{Configs: files, OnlyNodes: true}, env.Opener)
	if err != nil {
		return nil, err
	}

	needs := collect.Needs{
		Kinds:   facts.KindDirectories | facts.KindReplicas,
		Version: facts.Assume(release.Newest(), "only the paths in the configuration are needed"),
	}
	for _, cluster := range collect.Collect(ctx, set, needs).Clusters {
		for _, node := range cluster.Nodes {
			r.assumeNodeID(node)
			for _, dir := range node.BrokerDirectories() {
				dirs[dir.Path] = dir
			}
		}
	}
	return dirs, nil
}

// readInventories lists the replicas in sources.brokerDirs, and those that share a log directory
// with one of logs. lockHolders[i] is not empty if a running node has locked the directory
// of logs[i]. The result is sorted by broker ID.
func (c configuredDirs) readInventories(
	sources *recoverySources, logs []*metalog.Log, lockHolders []string,
) ([]reconcile.Inventory, error) {
	var inventories []reconcile.Inventory
	var inventoriedDirs []string
	for i, log := range logs {
		path := filepath.FromSlash(log.LogDir().Path)
		isRunning := lockHolders[i] != ""
		dir := c.readBrokerDirectory(sources.disks.of(path), path, isRunning)

		// An archive, or a directory into which only the metadata log was copied, is no
		// evidence that the broker has no replicas.
		if !hasBrokerData(dir) && !containsDir(sources.brokerDirs, path) {
			continue
		}

		if err := checkNoDifferingCopy(inventories, dir, isSameLocalPath); err != nil {
			return nil, err
		}
		inventories = reconcile.AddDirectory(inventories, dir, isRunning)
		inventoriedDirs = append(inventoriedDirs, path)
	}

	// The remaining broker directories are not among logs, so lockHolders does not cover them.
	for _, path := range sources.brokerDirs {
		if containsDir(inventoriedDirs, path) {
			continue
		}

		isRunning, err := source.IsInUse(fsx.OS{}, path)
		if err != nil && !errors.Is(err, fs.ErrPermission) { // see holderIn
			return nil, err
		}
		dir := c.readBrokerDirectory(sources.disks.of(path), path, isRunning)
		if err := checkNoDifferingCopy(inventories, dir, isSameLocalPath); err != nil {
			return nil, err
		}
		inventories = reconcile.AddDirectory(inventories, dir, isRunning)
		inventoriedDirs = append(inventoriedDirs, path)
	}

	slices.SortFunc(inventories, compareBrokerIDs)
	return inventories, nil
}

// hasBrokerData reports whether dir contains replicas and identifies their broker.
func hasBrokerData(dir *facts.Directory) bool {
	hasReplicas := dir.Contents.Known() && dir.Contents.Value.Replicas.Len() > 0
	return hasReplicas && dir.Meta.Value.NodeID != nil
}

// compareBrokerIDs orders inventories by broker ID.
func compareBrokerIDs(a, b reconcile.Inventory) int {
	return cmp.Compare(a.BrokerID, b.BrokerID)
}

// readBrokerDirectory reads a broker's log directory. The unflushed segments are validated
// only if the broker is stopped, because a running broker is still writing them.
func (c configuredDirs) readBrokerDirectory(disk fsx.FS, path string, isRunning bool) *facts.Directory {
	dir, isCollected := c[filepath.ToSlash(path)]
	if !isCollected {
		dir = ondisk.ReadDirectory(disk, filepath.ToSlash(path))
	}
	if !isRunning {
		ondisk.ExamineStopped(dir, disk)
	}
	ondisk.ReadSegmentCatalogs(dir, disk)
	return dir
}

// checkNoDifferingCopy applies [checkCopiesAgree] to dir and each directory in the inventories that
// has the same directory ID at another path, according to isSamePath. Directories at the same path
// are assumed to be one disk that was read at two times, so their replicas may differ.
func checkNoDifferingCopy(
	inventories []reconcile.Inventory, dir *facts.Directory, isSamePath func(a, b string) bool,
) error {
	for _, inventory := range inventories {
		for _, other := range inventory.Directories {
			if !dir.HasSameID(other) || isSamePath(other.Path, dir.Path) {
				continue
			}
			if err := checkCopiesAgree(other, dir); err != nil {
				return err
			}
		}
	}
	return nil
}

// isSameLocalPath reports whether two paths on this machine lead to one directory.
func isSameLocalPath(a, b string) bool {
	return fsx.Same(fsx.OS{}, a, b)
}

// isSameCollectedPath reports whether two paths, which may be on another machine, are equal.
func isSameCollectedPath(a, b string) bool {
	return filepath.Clean(a) == filepath.Clean(b)
}

// checkCopiesAgree refuses two directories with the same directory ID if their replicas differ.
// Only the operator knows which one the broker will use.
func checkCopiesAgree(first, second *facts.Directory) error {
	if !first.Contents.Known() || !second.Contents.Known() {
		return nil
	}

	var replicas [2][]facts.Replica
	for i, dir := range []*facts.Directory{first, second} {
		loaded, err := dir.Load()
		if err != nil {
			return err
		}
		replicas[i] = slices.Collect(loaded.Contents.Value.Replicas.All())
	}

	isSameReplica := func(a, b facts.Replica) bool {
		return a.Name == b.Name && a.TopicID == b.TopicID && reconcile.PositionOf(&a) == reconcile.PositionOf(&b)
	}
	if slices.EqualFunc(replicas[0], replicas[1], isSameReplica) {
		return nil
	}
	return fault.New(fault.Conflict,
		"pass or back up only the directory with which the broker will start. If both are in log.dirs, "+
			"Kafka will fail to start; run 'kraftctl doctor' with the broker's configuration for the fix",
		"log directories %q and %q have the same directory ID %s, but their replicas differ",
		first.Path, second.Path, *first.Meta.Value.DirectoryID)
}
