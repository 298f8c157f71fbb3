package format

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"syscall"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// DirectoryState is what a log directory is to the node that wants it.
type DirectoryState string

// The states of a directory.
const (
	StateFormatted   DirectoryState = "formatted"   // a directory of this cluster and node
	StateUnformatted DirectoryState = "unformatted" // a directory that is empty, missing or not formatted yet
	// StateFailed is a data directory on a disk that failed, which a broker of 3.7 and later does without.
	StateFailed   DirectoryState = "failed"
	StateConflict DirectoryState = "conflict" // a directory that must not be touched
)

// Directory is the state of one directory, and why. Its JSON form is stable.
type Directory struct {
	Path        string         `json:"directory"`
	Kind        string         `json:"kind,omitempty"` // that of [Plan.Kind], for a directory in a plan
	State       DirectoryState `json:"state"`
	Reason      string         `json:"reason"`
	DirectoryID string         `json:"directoryId,omitempty"` // the directory.id of a formatted directory; "" if it has none
	Files       []File         `json:"files,omitempty"`       // those that a plan writes

	// Hint says how to resolve a conflict. It is empty if Reason already does.
	Hint string `json:"-"`
}

// File is a file that formatting writes.
type File struct {
	Path string `json:"path"`
	Size int64  `json:"size"`
	Mode string `json:"mode"`
}

// Assessment is what has to be done so that a node's directories are formatted.
type Assessment struct {
	Directories []Directory
	// Plan formats the unformatted directories; nil when there are none, or when there is a conflict.
	Plan *Plan
}

// Conflicts lists the directories that forbid the work.
func (a *Assessment) Conflicts() []Directory {
	return slices.DeleteFunc(slices.Clone(a.Directories), func(f Directory) bool { return f.State != StateConflict })
}

// Ensure compares what is on disk with what the request wants and plans what is missing. Unlike NewPlan it is equally strict for every
// release: a directory of another cluster or node, one that cannot be read, or one that a running
// node holds while work is due, is a conflict, and then nothing is planned. Errors are those of NewPlan, and a *fsx.LockedError while
// another kraftctl is at work.
func Ensure(req Request) (*Assessment, error) {
	p := newPlanner(req)
	p.IgnoreFormatted, p.Node.Disk = true, withoutBlank{req.Node.Disk}
	if err := p.readClusterID(); err != nil {
		return nil, err
	}
	if err := p.requirePlaces(); err != nil {
		return nil, err
	}
	a := &Assessment{}
	ensemble := metaprops.Load(p.Node.Disk, sortedDirectories(p.Node))
	conflicts := ensemble.Conflicts(p.ClusterID, p.Node.NodeID)
	for _, dir := range ensemble {
		f := p.assess(dir, conflicts[dir.Path])
		if dir.Path == p.Node.MetadataLogDir && len(ensemble.In(metaprops.Formatted)) > 0 {
			p.refuseSecondBootstrap(&f)
		}
		a.Directories = append(a.Directories, f)
	}
	a.withoutFailed(p.Node)
	isMissing := func(f Directory) bool { return f.State == StateUnformatted }
	if len(a.Conflicts()) > 0 || !slices.ContainsFunc(a.Directories, isMissing) {
		return a, nil
	}
	if err := a.assessLocks(req.Node.Disk); err != nil || len(a.Conflicts()) > 0 {
		return a, err
	}
	plan, err := p.plan()
	a.Plan, p.Node.Disk = plan, req.Node.Disk // it is applied to the disk as it is
	return a, err
}

func (p *planner) assess(dir metaprops.Directory, mismatch string) Directory {
	f := Directory{Path: dir.Path, State: StateConflict}
	properties := dir.Properties
	if dir.State == metaprops.Formatted && properties.DirectoryID != nil {
		f.DirectoryID = properties.DirectoryID.String()
	}
	switch {
	case dir.State == metaprops.Unreadable && dir.Path != p.Node.MetadataLogDir && p.in(release.DirectoryIDs) && diskFailed(dir.Err):
		f.State, f.Reason = StateFailed, dir.Err.Error()
	case dir.State == metaprops.Unreadable:
		f.Reason = fmt.Sprintf("cannot read meta.properties: %v", dir.Err)
		f.Hint = unreadableHint(dir.Err)
	case dir.State == metaprops.Empty:
		return p.assessEmpty(f)
	case properties.Version == 0:
		f.Reason = "the directory is formatted for a ZooKeeper cluster (meta.properties version 0)"
		f.Hint = "if this broker is migrating from ZooKeeper, do not format it; otherwise, correct the path in log.dirs"
	case mismatch != "":
		f.Reason = "the directory " + mismatch
		f.Hint = "mount the correct disk, or correct the path in log.dirs"
		if properties.Differs(p.ClusterID, p.Node.NodeID) != "" {
			f.Hint = "mount the correct disk, or correct --cluster-id, node.id or log.dirs; " +
				"'kraftctl info -c FILE' shows the IDs on disk"
		}
	default:
		f.State, f.Reason = StateFormatted, "the directory belongs to this cluster and node"
	}
	return f
}

const checkPathHint = "make sure that each path in log.dirs and metadata.log.dir is a directory that this user can read"

// unreadableHint returns what to do about a meta.properties file that cannot be read.
func unreadableHint(err error) string {
	if _, ok := errors.AsType[*fs.PathError](err); ok {
		return checkPathHint
	}
	if errors.Is(err, metaprops.ErrRecoveryUnfinished) {
		return "" // The error includes the command to run.
	}
	return "correct the invalid entry in meta.properties, or restore the file from a backup"
}

// diskFailed reports whether err was caused by the disk, rather than by a wrong path, missing
// permissions or the resource limits of this process.
func diskFailed(err error) bool {
	otherCauses := []syscall.Errno{
		syscall.EISDIR, syscall.ENOTDIR, syscall.ELOOP, syscall.ENAMETOOLONG,
		syscall.EMFILE, syscall.ENFILE, syscall.ENOMEM,
	}
	errno, ok := errors.AsType[syscall.Errno](err)
	return ok && !errors.Is(err, fs.ErrPermission) && !slices.Contains(otherCauses, errno)
}

// withoutFailed takes the directories on failed disks out of log.dirs.
func (a *Assessment) withoutFailed(node *config.Node) {
	for _, f := range a.Directories {
		if f.State == StateFailed {
			node.LogDirs = slices.DeleteFunc(slices.Clone(node.LogDirs), func(dir string) bool { return dir == f.Path })
		}
	}
}

func (p *planner) assessEmpty(f Directory) Directory {
	info, err := p.Node.Disk.Stat(f.Path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		f.State, f.Reason = StateUnformatted, "the directory does not exist"
	case err != nil:
		f.Reason = fmt.Sprintf("cannot read the directory: %v", err)
		f.Hint = checkPathHint
	case !info.IsDir():
		f.Reason = "the path is not a directory"
		f.Hint = checkPathHint
	default:
		f.State, f.Reason = StateUnformatted, "meta.properties is missing or empty"
	}
	return f
}

// refuseSecondBootstrap makes the metadata log directory a conflict if formatting it would
// bootstrap the quorum again. The node's other directories prove that it has run before.
func (p *planner) refuseSecondBootstrap(dir *Directory) {
	bootstraps := p.Standalone || p.InitialControllers != nil
	if dir.State != StateUnformatted || !bootstraps {
		return
	}
	if log, err := recall(p.Node.Disk, dir.Path, false); err != nil || log.begun {
		return
	}
	dir.State = StateConflict
	dir.Reason = "the metadata log directory is empty, but the node's other log directories are formatted. " +
		"Bootstrapping the quorum again would cause a split brain; use --no-initial-controllers, then " +
		"run 'kraftctl quorum join'"
}

// Level returns the metadata.version in the log of a metadata directory, or that it was formatted with; 0 when it has none.
func Level(fsys fsx.FS, dir string) (int16, error) {
	m, err := recall(fsys, dir, false)
	return m.level(), err
}

// assessLocks turns the formatted directories of a running node into conflicts. The error is a *fsx.LockedError when another kraftctl is
// at work, which is no conflict: it will be done soon.
func (a *Assessment) assessLocks(fsys fsx.FS) error {
	for i := range a.Directories {
		f := &a.Directories[i]
		if f.State == StateFailed {
			continue
		}
		dir, err := fsys.LockDir(f.Path)
		if _, other := errors.AsType[*fsx.LockedError](err); other {
			return err
		}
		if err == nil {
			defer dir.Close()
		}
		lock, err := fsys.LockNode(f.Path)
		switch {
		case err == nil:
			_ = lock.Close() // it was only asked for
		case !errors.Is(err, fs.ErrNotExist):
			f.State, f.Reason = StateConflict, err.Error()
		}
	}
	return nil
}

// Holds looks at the log directories of a node: the ID of the cluster they were formatted for, "" when none says, and whether they are blank.
// Blank directories hold nothing of any cluster; what a format that was interrupted left there does not count.
func Holds(node *config.Node) (clusterID string, blank bool) {
	blank = true
	for _, dir := range metaprops.Load(node.Disk, sortedDirectories(node)) {
		partitions, _ := metalog.Partitions(fsx.Dir(node.Disk, dir.Path))
		blank = blank && dir.State == metaprops.Empty && len(partitions) == 0
		if dir.State == metaprops.Formatted && (clusterID == "" || dir.Path == node.MetadataLogDir) {
			clusterID = dir.Properties.ClusterID
		}
	}
	m, err := recall(node.Disk, node.MetadataLogDir, false)
	return clusterID, blank && err == nil && !m.begun
}
