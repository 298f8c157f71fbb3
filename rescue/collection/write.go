package collection

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"syscall"
	"time"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/source"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/rescue/archive"
)

// listingAttempts is how often the metadata log is listed if a running node deletes one of
// its files before that file is open.
const listingAttempts = 5

// Request describes the node to collect. Either Config or Directories is set.
type Request struct {
	Config      *collect.Config
	Directories []string

	Disk    fsx.FS // must be the Disk of Config, if that is set
	Version collect.Fact[release.Release]
	Time    time.Time
	Tool    string // for the manifest
}

func (r *Request) paths() []string {
	if r.Config != nil {
		return r.Config.Node.Directories()
	}
	return r.Directories
}

// Write collects a node and writes the archive to w. The node may be running. After an
// error, whatever was written must be discarded.
func Write(w io.Writer, request Request) (*Collection, error) {
	wasRunning, err := isRunning(request.Disk, request.paths())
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
	switch err := log.open(); {
	case errors.Is(err, fs.ErrPermission):
		return nil, fault.New(fault.Usage, fsx.PermissionHintFor(err), "cannot read the metadata log: %w", err)
	case err != nil:
		// The replicas on the node's other disks matter most when this disk has failed.
		log.close()
		collection.LogError = err.Error()
	}

	factsFile := archive.File{Name: factsName, Mode: 0o600, Content: source.Bytes(facts, request.Time)}
	files := append(log.files, factsFile) //nolint:gocritic // log.files is not used again
	_, err = archive.Write(w, archive.Collection, request.Tool, request.Time, files, collection.Details)
	if errors.Is(err, io.ErrUnexpectedEOF) {
		return nil, fault.New(fault.Failure, "run the command again",
			"Kafka truncated the metadata log while it was being read (%w)", err)
	}
	if err != nil {
		return nil, err
	}

	// A recovery relies on the logs of a stopped node being final.
	running, err := isRunning(request.Disk, request.paths())
	if err == nil && running && !wasRunning {
		err = fault.New(fault.Failure, "run the command again", "Kafka was started while its files were being read")
	}
	return collection, err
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
		case errors.Is(err, syscall.EIO), errors.Is(err, syscall.EROFS):
			// Kafka cannot use a failed disk. The facts about the directory show the failure.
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
	var withLog *collect.Directory

	for _, name := range request.Directories {
		isSame := func(dir *collect.Directory) bool { return fsx.Same(request.Disk, dir.Path, name) }
		if slices.ContainsFunc(dirs, isSame) {
			continue
		}

		dir := collect.ReadDirectory(request.Disk, name, true)
		if err := cmp.Or(checkReadable(dir), checkIdentified(dir)); err != nil {
			return nil, err
		}
		dirs = append(dirs, dir)

		const hint = "run 'kraftctl collect' once for each node"
		first := dirs[0].Meta.Value
		meta := dir.Meta.Value
		if *first.NodeID != *meta.NodeID || first.ClusterID != meta.ClusterID {
			return nil, fault.New(fault.Usage, hint,
				"log directories %q and %q belong to different nodes "+
					"(node %d of cluster %s, and node %d of cluster %s)",
				dirs[0].Path, name, *first.NodeID, first.ClusterID, *meta.NodeID, meta.ClusterID)
		}
		if dir.HasMetadataLog && withLog != nil {
			return nil, fault.New(fault.Usage,
				"pass the node's configuration file with -c, or collect each directory separately",
				"log directories %q and %q both contain a metadata log", withLog.Path, name)
		}
		if dir.HasMetadataLog {
			withLog = dir
		}
	}

	node := collect.NodeOfDirectories(dirs, request.Version.Value, nil)
	if withLog == nil {
		// The reader takes the first directory in sorted order for metadata.log.dir.
		node.Settings().MetadataLogDir = node.Directories[0].Path
	}
	return node, nil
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

// checkReadable rejects a directory that only kraftctl cannot read. Unlike a failed disk,
// that is something that the operator can correct.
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

// openLog holds the files of a metadata log open, so that they stay readable even if a
// running node deletes them.
type openLog struct {
	disk       fsx.FS
	dir        string // metadata.log.dir
	isChanging bool

	files   archive.Files
	closers []io.Closer
}

// open opens all files of the log. It starts over if a running node deletes a file between
// the listing and the opening.
func (l *openLog) open() error {
	var err error
	for range listingAttempts {
		l.close()
		err = l.openOnce()
		if !errors.Is(err, fs.ErrNotExist) {
			break
		}
	}
	return err
}

func (l *openLog) openOnce() error {
	for _, name := range []string{metaprops.Name, metalog.BootstrapName} {
		if err := l.add(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}

	entries, err := l.disk.ReadDir(fsx.Join(l.dir, metalog.PartitionDir))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	for _, entry := range entries {
		if entry.IsDir() || !l.includes(entry.Name()) {
			continue
		}
		if err := l.add(path.Join(metalog.PartitionDir, entry.Name())); err != nil {
			return err
		}
	}
	return nil
}

// includes reports whether a file in __cluster_metadata-0 belongs in the archive.
func (l *openLog) includes(name string) bool {
	switch metalog.ParseName(name).Kind {
	case metalog.Segment, metalog.Snapshot, metalog.Bootstrap, metalog.QuorumState, metalog.EpochCheckpoint,
		metalog.PartitionMetadata:
		return true
	case metalog.Other:
		return false
	default:
		// Indexes and producer snapshots can prove that a segment is missing. Those of a
		// running node would not match the segments, which are read at another moment.
		return !l.isChanging
	}
}

// add opens a file, whose name is relative to metadata.log.dir.
func (l *openLog) add(name string) error {
	file, err := fsx.Dir(l.disk, l.dir).Open(name)
	if pathErr, ok := errors.AsType[*fs.PathError](err); ok {
		return &fs.PathError{Op: pathErr.Op, Path: fsx.Join(l.dir, name), Err: pathErr.Err}
	}
	if err != nil {
		return err
	}
	l.closers = append(l.closers, file)

	info, err := file.Stat()
	if err != nil {
		return err
	}
	content := source.Content{R: file.(io.ReaderAt), Size: info.Size(), Modified: info.ModTime()}
	l.files = append(l.files, archive.File{Name: name, Mode: 0o600, Content: content})
	return nil
}

func (l *openLog) close() {
	for _, closer := range l.closers {
		_ = closer.Close() // the file was only read
	}
	l.closers = nil
	l.files = nil
}
