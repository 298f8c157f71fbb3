package metaprops

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/fsx"
)

// State is the condition of a log directory when a node starts.
type State int

// The states of a log directory.
const (
	// Empty directories have no meta.properties, or do not exist.
	Empty State = iota
	// Formatted directories have a valid meta.properties.
	Formatted
	// Unreadable directories have an invalid meta.properties, are inaccessible, or are not
	// directories at all.
	Unreadable
)

// String returns "unformatted", "formatted" or "unreadable".
func (s State) String() string { return [...]string{"unformatted", "formatted", "unreadable"}[s] }

// Directory is one log directory.
type Directory struct {
	Path       string     // the directory as configured
	State      State      // determines whether Properties or Err is set
	Properties Properties // the content of the file, if State is Formatted
	Err        error      // why the directory is unreadable: an error of [Parse] or of the file system
}

// Ensemble holds the log directories of a node in their configured order. It corresponds
// to Kafka's MetaPropertiesEnsemble.
type Ensemble []Directory

// FS is the part of a file system that this package reads. Names are operating system
// paths. The Disk of a config.Node implements it. For the local disk, see also [Read].
type FS interface {
	ReadFile(name string) ([]byte, error)
	Stat(name string) (fs.FileInfo, error)
}

// Load reads the meta.properties of each directory as Kafka 3.7 and later do. Errors are
// recorded in [Directory.Err].
func Load(fsys FS, dirs []string) Ensemble {
	ensemble := make(Ensemble, len(dirs))
	for i, dir := range dirs {
		ensemble[i] = loadDirectory(fsys, dir)
	}
	return ensemble
}

// Read reads the meta.properties of a log directory on the local disk. Any error is a
// [*fs.PathError]. It wraps [fs.ErrNotExist] if the directory is not formatted, and
// [ErrRecoveryUnfinished] if a recovery has renamed the file.
func Read(dir string) (Properties, error) {
	loaded := loadDirectory(fsx.OS{}, dir)
	if loaded.State == Formatted {
		return loaded.Properties, nil
	}
	if pathErr, ok := errors.AsType[*fs.PathError](loaded.Err); ok {
		return Properties{}, pathErr
	}
	return Properties{}, &fs.PathError{Op: "read", Path: FileIn(dir), Err: cmp.Or(loaded.Err, fs.ErrNotExist)}
}

// RecoveringSuffix is appended to the name of meta.properties while a disaster recovery
// replaces the metadata log. Renaming the file keeps Kafka from starting, and the renamed
// file shows that the directory must not be formatted as a new one.
const RecoveringSuffix = ".recovering"

// ErrRecoveryUnfinished is the error of a directory in which a recovery was interrupted.
var ErrRecoveryUnfinished = errors.New("a recovery has not finished replacing the metadata log")

// loadDirectory reads the meta.properties of one directory and determines its state.
func loadDirectory(fsys FS, path string) Directory {
	data, err := fsys.ReadFile(FileIn(path))
	if errors.Is(err, fs.ErrNotExist) {
		if _, err := fsys.Stat(FileIn(path) + RecoveringSuffix); err == nil {
			return Directory{Path: path, State: Unreadable, Err: ErrRecoveryUnfinished}
		}
		return Directory{Path: path, State: Empty}
	}
	if err != nil {
		return Directory{Path: path, State: Unreadable, Err: err}
	}

	properties, err := Parse(data)
	if err != nil {
		return Directory{Path: path, State: Unreadable, Err: err}
	}
	return Directory{Path: path, State: Formatted, Properties: properties}
}

// PathsInState returns the paths of the directories that are in the given state.
func (e Ensemble) PathsInState(state State) []string {
	var paths []string
	for _, dir := range e {
		if dir.State == state {
			paths = append(paths, dir.Path)
		}
	}
	return paths
}

// Conflicts finds the formatted directories that belong to another cluster or node, or
// whose directory ID is reserved or repeated. It maps each path to a phrase such as
// "belongs to node 2, not to node 1".
func (e Ensemble) Conflicts(cluster string, node int32) map[string]string {
	conflicts := map[string]string{}
	pathByID := map[clusterid.ID]string{}
	for _, dir := range e {
		if dir.State != Formatted {
			continue
		}

		if mismatch := dir.Properties.DescribeMismatch(cluster, node); mismatch != "" {
			conflicts[dir.Path] = mismatch
			continue
		}

		id := dir.Properties.DirectoryID
		if id == nil {
			continue // files written before Kafka 3.7 have no directory ID
		}
		switch {
		case id.ReservedDirectory():
			conflicts[dir.Path] = fmt.Sprintf("has the directory ID %s, which is reserved by Kafka", id)
		case pathByID[*id] != "":
			conflicts[dir.Path] = fmt.Sprintf("has the same directory ID as %s (one directory is a copy of the other)",
				pathByID[*id])
		default:
			pathByID[*id] = dir.Path
		}
	}
	return conflicts
}

// Verify returns an error for the first of the [Ensemble.Conflicts]. Kafka 3.7 and later
// make the same check before they format.
func (e Ensemble) Verify(cluster string, node int32) error {
	conflicts := e.Conflicts(cluster, node)
	for _, dir := range e {
		if conflict := conflicts[dir.Path]; conflict != "" {
			return fmt.Errorf("log directory %s %s", dir.Path, conflict)
		}
	}
	return nil
}
