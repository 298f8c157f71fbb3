package collection

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"syscall"
	"time"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/source"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/rescue/archive"
)

// fileMode is the mode of the log files and the facts file in a collection.
const fileMode = 0o600

// Request describes the node to collect. Either Config or Directories is set.
type Request struct {
	Config      *collect.Config // the node's configuration, which names its log directories
	Directories []string        // the log directories of a node whose configuration is unknown

	Disk    fsx.FS                        // must be the Disk of Config, if that is set
	Version collect.Fact[release.Release] // the node's Kafka version
	Time    time.Time                     // the time of the collection
	Tool    string                        // name and version of the program, for the manifest
}

// logDirectories returns the paths of the node's log directories.
func (r *Request) logDirectories() []string {
	if r.Config != nil {
		return r.Config.Node.Directories()
	}
	return r.Directories
}

// Write collects a node and writes the archive to w. The node may be running. After an
// error, whatever was written must be discarded.
func Write(w io.Writer, request Request) (*Collection, error) {
	wasRunning, err := isRunning(request.Disk, request.logDirectories())
	if err != nil {
		return nil, err
	}

	node, err := readNode(request)
	if err != nil {
		return nil, err
	}
	node.Running = wasRunning
	if !wasRunning {
		if err := validateUnflushed(request.Disk, node); err != nil {
			return nil, err
		}
	}

	collection := &Collection{Time: request.Time.UTC(), Version: request.Version, Node: node}
	facts, err := json.Marshal(&collect.Cluster{
		Time:    collection.Time,
		Version: collection.Version,
		Nodes:   []*collect.Node{node},
		Partial: true,
	})
	if err != nil {
		return nil, err
	}

	log := &openLog{disk: request.Disk, dir: node.Settings().MetadataLogDir, isChanging: wasRunning}
	defer log.close()
	err = log.open()
	if errors.Is(err, fs.ErrPermission) {
		return nil, fault.New(fault.Usage, fsx.PermissionHintFor(err), "cannot read the metadata log: %w", err)
	}
	if err != nil {
		// Continue without the log. If its disk has failed, the replicas on the node's
		// other disks matter all the more.
		log.close()
		collection.LogError = err.Error()
	}

	if err := writeArchive(w, request, log.files, facts, collection.Details); err != nil {
		return nil, err
	}
	return collection, checkNotStarted(request, wasRunning)
}

// writeArchive writes an archive of logFiles and the facts file to w.
func writeArchive(w io.Writer, request Request, logFiles archive.Files, facts []byte, details Details) error {
	factsFile := archive.File{Name: factsName, Mode: fileMode, Content: source.Bytes(facts, request.Time)}
	files := slices.Concat(logFiles, archive.Files{factsFile})

	_, err := archive.Write(w, archive.Collection, request.Tool, request.Time, files, details)
	if errors.Is(err, io.ErrUnexpectedEOF) {
		return fault.New(fault.Failure, "run the command again",
			"Kafka truncated the metadata log while it was being read (%w)", err)
	}
	return err
}

// checkNotStarted returns an error if the node was stopped when the collection began and is
// running now. A recovery relies on the logs of a stopped node being final.
func checkNotStarted(request Request, wasRunning bool) error {
	isRunningNow, err := isRunning(request.Disk, request.logDirectories())
	if err != nil {
		return err
	}
	if isRunningNow && !wasRunning {
		return fault.New(fault.Failure, "run the command again", "Kafka was started while its files were being read")
	}
	return nil
}

// isRunning reports whether a process holds the lock of one of the directories. The lock is
// not kept, because Kafka would fail to start meanwhile.
func isRunning(disk fsx.FS, dirs []string) (bool, error) {
	for _, dir := range dirs {
		lock, err := disk.LockNode(dir)
		if _, isHeld := errors.AsType[*fsx.HeldError](err); isHeld {
			return true, nil
		}

		switch {
		case err == nil:
			if err := lock.Close(); err != nil {
				return false, err
			}
		case errors.Is(err, syscall.EIO) || errors.Is(err, syscall.EROFS):
			// Kafka cannot use a failed disk. Reading the directory records the failure.
		case errors.Is(err, fs.ErrPermission):
			return false, fault.New(fault.Usage, fsx.PermissionHintFor(err),
				"cannot read log directory %q: %w", dir, err)
		default:
			return false, fmt.Errorf("cannot determine whether Kafka is running: %w", err)
		}
	}
	return false, nil
}

// readNode returns the facts about the node's directories, and its settings without secrets.
func readNode(request Request) (*collect.Node, error) {
	if request.Config == nil {
		return readUnconfiguredNode(request)
	}

	node := collect.Collect(collect.Request{
		Kinds: collect.KindDirectories | collect.KindReplicas,
		Nodes: []collect.NodeRequest{{Config: collect.Observe(request.Config)}},
	}).Nodes[0]
	node.Config = collect.Assume(request.Config.StorageSettings(),
		"the settings that 'kraftctl collect' omits have their default values")

	for _, dir := range node.Directories {
		if err := checkReadable(dir); err != nil {
			return nil, err
		}
	}
	return node, node.CheckInventory()
}

// readUnconfiguredNode reads request.Directories, which must all belong to one node and
// may contain at most one metadata log.
func readUnconfiguredNode(request Request) (*collect.Node, error) {
	var dirs []*collect.Directory
	var metadataDir *collect.Directory

	for _, name := range request.Directories {
		isSame := func(dir *collect.Directory) bool { return fsx.Same(request.Disk, dir.Path, name) }
		if slices.ContainsFunc(dirs, isSame) {
			continue
		}

		const withReplicas = true
		dir := collect.ReadDirectory(request.Disk, name, withReplicas)
		if err := checkReadable(dir); err != nil {
			return nil, err
		}
		if err := checkIdentified(dir); err != nil {
			return nil, err
		}
		dirs = append(dirs, dir)
		if err := checkSameNode(dirs[0], dir, name); err != nil {
			return nil, err
		}

		if !dir.HasMetadataLog {
			continue
		}
		if metadataDir != nil {
			return nil, fault.New(fault.Usage,
				"pass the node's configuration file with -c, or collect each directory separately",
				"log directories %q and %q both contain a metadata log", metadataDir.Path, name)
		}
		metadataDir = dir
	}

	node := collect.NodeOfDirectories(dirs, request.Version.Value, nil)
	if metadataDir == nil {
		// Match [Read], which uses the first directory in sorted order as metadata.log.dir.
		node.Settings().MetadataLogDir = node.Directories[0].Path
	}
	return node, nil
}

// checkSameNode returns a usage error unless first and other have the same node ID and
// cluster ID. Both must have passed checkIdentified. The error refers to other as otherName.
func checkSameNode(first, other *collect.Directory, otherName string) error {
	firstMeta := first.Meta.Value
	otherMeta := other.Meta.Value
	if *firstMeta.NodeID == *otherMeta.NodeID && firstMeta.ClusterID == otherMeta.ClusterID {
		return nil
	}
	return fault.New(fault.Usage, "run 'kraftctl collect' once for each node",
		"log directories %q and %q belong to different nodes "+
			"(node %d of cluster %s, and node %d of cluster %s)",
		first.Path, otherName, *firstMeta.NodeID, firstMeta.ClusterID, *otherMeta.NodeID, otherMeta.ClusterID)
}

// validateUnflushed excludes the records that a stopped broker will truncate when it starts.
func validateUnflushed(disk fsx.FS, node *collect.Node) error {
	for _, dir := range node.Directories {
		dir.ValidateUnflushed(disk)
		if err := checkReadable(dir); err != nil {
			return err
		}
	}
	return nil
}

// checkReadable returns a usage error if kraftctl could not read dir for a reason that the
// operator can correct, such as missing permissions. A failed disk is not an error.
func checkReadable(dir *collect.Directory) error {
	for _, reason := range []collect.Reason{dir.Meta.Reason, dir.Contents.Reason} {
		if reason.Cause != collect.NotCollected {
			return fault.New(fault.Usage, reason.Hint, "cannot read log directory %q: %s", dir.Path, reason.Message)
		}
	}
	return nil
}

// checkIdentified returns a usage error unless dir has a meta.properties with a node ID.
func checkIdentified(dir *collect.Directory) error {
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
