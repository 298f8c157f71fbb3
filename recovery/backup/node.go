package backup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/access/collect"
	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/collect/ondisk"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file reads the facts about the disks of a node on this machine.

// Request describes a node on this machine. Either Config or Directories is set.
type Request struct {
	Config      *facts.Config // the node's configuration, which names its log directories
	Directories []string      // the log directories of a node whose configuration is unknown

	Disk    fsx.FS                      // must be the Disk of Config, if that is set
	Version facts.Fact[release.Release] // the node's Kafka version
	Time    time.Time                   // the current time
}

// LogDirectories returns the paths of the node's log directories.
func (r *Request) LogDirectories() []string {
	if r.Config != nil {
		return r.Config.Node.Directories()
	}
	return r.Directories
}

// ReadNode reads the facts about the disks of a node, which may be running, and returns the node
// as the source of a backup.
func ReadNode(request Request) (*Source, error) {
	wasRunning, err := request.isRunning()
	if err != nil {
		return nil, err
	}

	node, err := readNode(request)
	if err != nil {
		return nil, err
	}
	node.Running = wasRunning
	if !wasRunning {
		if err := examineStopped(request.Disk, node); err != nil {
			return nil, err
		}
	}
	for _, dir := range node.Directories {
		ondisk.ReadSegmentCatalogs(dir, request.Disk)
	}

	logDir := node.Settings().MetadataLogDir
	return &Source{
		FS:          fsx.Dir(request.Disk, logDir),
		Dir:         metalog.PartitionDir,
		DisplayRoot: logDir,
		Facts:       &ondisk.Backup{Time: request.Time.UTC(), Version: request.Version, Node: node},
		isRunning:   request.isRunning,
	}, nil
}

// readNode returns the requested node with its log directories, their replicas, and its
// storage settings, which contain no secrets.
func readNode(request Request) (*facts.Node, error) {
	if request.Config == nil {
		return readUnconfiguredNode(request)
	}

	needs := collect.Needs{
		Kinds:   facts.KindDirectories | facts.KindReplicas,
		Version: facts.Observe(request.Config.Node.Release),
	}
	node := collect.Collect(context.Background(), request.Config.AsSet(), needs).Clusters[0].Nodes[0]
	node.Config = facts.Assume(request.Config.StorageSettings(),
		"the settings that a backup omits have their default values")

	for _, dir := range node.Directories {
		if err := checkReadable(dir); err != nil {
			return nil, err
		}
	}
	if err := node.CheckInventory(); err != nil {
		return nil, err
	}
	return node, nil
}

// readUnconfiguredNode reads request.Directories, which must all belong to one node and
// may contain at most one metadata log.
func readUnconfiguredNode(request Request) (*facts.Node, error) {
	var dirs []*facts.Directory
	var metadataDir *facts.Directory

	for _, name := range request.Directories {
		isSame := func(dir *facts.Directory) bool { return fsx.Same(request.Disk, dir.Path, name) }
		if slices.ContainsFunc(dirs, isSame) {
			continue // The directory was passed twice, possibly by different paths.
		}

		dir, err := readFormattedDirectory(request.Disk, name)
		if err != nil {
			return nil, err
		}
		if len(dirs) > 0 {
			if err := checkSameNode(dirs[0], dir, name); err != nil {
				return nil, err
			}
		}
		dirs = append(dirs, dir)

		if !dir.HasMetadataLog {
			continue
		}
		if metadataDir != nil {
			return nil, fault.New(fault.Usage,
				"pass the node's configuration file with -c, or back up each directory separately",
				"log directories %q and %q both contain a metadata log", metadataDir.Path, name)
		}
		metadataDir = dir
	}

	return facts.NodeOfDirectories(dirs, request.Version.Value, nil), nil
}

// readFormattedDirectory reads a log directory and its replicas. It returns a usage error
// unless the directory is readable and formatted for a node.
func readFormattedDirectory(disk fsx.FS, name string) (*facts.Directory, error) {
	dir := ondisk.ReadDirectory(disk, name)
	if err := checkReadable(dir); err != nil {
		return nil, err
	}
	if err := checkFormatted(dir); err != nil {
		return nil, err
	}
	return dir, nil
}

// checkSameNode returns a usage error unless first and other have the same node ID and
// cluster ID. Both must have passed checkFormatted. The error refers to other as otherName.
func checkSameNode(first, other *facts.Directory, otherName string) error {
	firstMeta := first.Meta.Value
	otherMeta := other.Meta.Value
	if !identity.Compare(firstMeta.Owner(), otherMeta.Owner()).IsForeign() {
		return nil
	}
	return fault.New(fault.Usage, "run 'kraftctl backup' once for each node",
		"log directories %q and %q belong to different nodes "+
			"(node %d of cluster %s, and node %d of cluster %s)",
		first.Path, otherName, *firstMeta.NodeID, firstMeta.ClusterID, *otherMeta.NodeID, otherMeta.ClusterID)
}

// examineStopped adds the facts that can be read only while a node is stopped, such as the end
// offsets after Kafka's log recovery.
func examineStopped(disk fsx.FS, node *facts.Node) error {
	for _, dir := range node.Directories {
		ondisk.ExamineStopped(dir, disk)
		if err := checkReadable(dir); err != nil {
			return err
		}
	}
	return nil
}

// checkReadable returns a usage error if kraftctl could not read dir for a reason that the
// operator can correct, such as missing permissions. A failed disk is not an error.
func checkReadable(dir *facts.Directory) error {
	for _, reason := range []facts.Reason{dir.Meta.Reason, dir.Contents.Reason} {
		// NotCollected is the zero Cause. Any other value means that reading failed.
		if reason.Cause != facts.NotCollected {
			return fault.New(fault.Usage, reason.Hint, "cannot read log directory %q: %s", dir.Path, reason.Message)
		}
	}
	return nil
}

// checkFormatted returns a usage error unless dir has a meta.properties with a node ID.
func checkFormatted(dir *facts.Directory) error {
	const hint = "pass the node's server.properties, or the directories in its log.dirs and metadata.log.dir"
	meta := dir.Meta.Value
	switch {
	case dir.Absent:
		return fault.New(fault.Usage, hint, "path %q does not exist", dir.Path)
	case meta.Error != "":
		return fault.New(fault.Usage, hint, "cannot identify the node of %q: %s", dir.Path, meta.Error)
	case meta.NodeID == nil:
		return fault.New(fault.Usage, hint,
			"%q is not a Kafka log directory: it has no meta.properties with a node ID", dir.Path)
	}
	return nil
}

// isRunning reports whether Kafka is using one of the node's log directories.
func (r *Request) isRunning() (bool, error) {
	isInUse, err := source.IsInUse(r.Disk, r.LogDirectories()...)
	switch {
	case errors.Is(err, fs.ErrPermission):
		return false, fault.New(fault.Usage, fsx.PermissionHintFor(err), "cannot read log directory: %w", err)
	case err != nil:
		return false, fmt.Errorf("cannot determine whether Kafka is running: %w", err)
	}
	return isInUse, nil
}
