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
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/source/archive"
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
func Write(w io.Writer, request Request) (*collect.Collection, error) {
	wasRunning, err := IsRunning(request.Disk, request.logDirectories())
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
		dir.ReadSegmentCatalogs(request.Disk)
	}

	collection := &collect.Collection{Time: request.Time.UTC(), Version: request.Version, Node: node}
	facts, err := encodeFacts(collection)
	if err != nil {
		return nil, err
	}

	log := &openLog{disk: request.Disk, dir: node.Settings().MetadataLogDir, isNodeRunning: wasRunning}
	defer log.close()
	err = log.open()
	if errors.Is(err, fs.ErrPermission) {
		return nil, fault.New(fault.Usage, fsx.PermissionHintFor(err), "cannot read the metadata log: %w", err)
	}
	if err != nil {
		// Write the archive without any files of the log. Its disk may have failed, and
		// the list of replicas on the node's other disks is still needed.
		log.close()
		collection.LogError = err.Error()
	}

	if err := writeArchive(w, request, log.files, facts, collection.CollectionDetails); err != nil {
		return nil, err
	}
	return collection, checkNotStarted(request, wasRunning)
}

// encodeFacts returns the contents of the facts file: a cluster with c's node as JSON.
func encodeFacts(c *collect.Collection) ([]byte, error) {
	return json.Marshal(&collect.Cluster{
		Time:    c.Time,
		Version: c.Version,
		Nodes:   []*collect.Node{c.Node},
		Partial: true, // Nothing is known about the other nodes.
	})
}

// writeArchive writes an archive of logFiles and the facts file to w.
func writeArchive(
	w io.Writer, request Request, logFiles archive.Files, facts []byte, details collect.CollectionDetails,
) error {
	factsFile := archive.File{
		Name:    collect.CollectionFactsName,
		Mode:    fileMode,
		Content: inputfs.Bytes(facts, request.Time),
	}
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
	isRunningNow, err := IsRunning(request.Disk, request.logDirectories())
	if err != nil {
		return err
	}
	if isRunningNow && !wasRunning {
		return fault.New(fault.Failure, "run the command again", "Kafka was started while its files were being read")
	}
	return nil
}

// IsRunning reports whether another process holds the lock of one of the log directories.
// It tries each lock and releases it at once, because Kafka fails to start without it.
func IsRunning(disk fsx.FS, dirs []string) (bool, error) {
	for _, dir := range dirs {
		lock, err := disk.LockNode(dir)
		_, isHeld := errors.AsType[*fsx.HeldError](err)
		isFailedDisk := errors.Is(err, syscall.EIO) || errors.Is(err, syscall.EROFS)

		switch {
		case isHeld:
			return true, nil
		case err == nil:
			if err := lock.Close(); err != nil {
				return false, err
			}
		case isFailedDisk:
			// Kafka cannot use this directory either. readNode records the failure.
		case errors.Is(err, fs.ErrPermission):
			return false, fault.New(fault.Usage, fsx.PermissionHintFor(err),
				"cannot read log directory %q: %w", dir, err)
		default:
			return false, fmt.Errorf("cannot determine whether Kafka is running: %w", err)
		}
	}
	return false, nil
}
