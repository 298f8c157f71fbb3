package metalog

import (
	"fmt"
	"io/fs"
	"path"

	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/metaprops"
)

// LogDir is a log directory of a node, or a copy of one. It has one of two layouts:
//
//	nested, as on a node        flat, as in some copies
//	/var/lib/kafka/             /copies/node1/
//	  meta.properties             meta.properties
//	  bootstrap.checkpoint        bootstrap.checkpoint
//	  __cluster_metadata-0/       00000000000000000000.log
type LogDir struct {
	Path   string // name of the directory in messages
	Log    *Log   // empty if the directory is newly formatted or holds only topics
	Nested bool   // the metadata log has its own subdirectory
}

// LogDir returns the log directory that the log belongs to.
func (l *Log) LogDir() LogDir {
	if l.nested {
		return LogDir{Path: inputfs.Join(l.displayPath, ".."), Log: l, Nested: true}
	}
	return LogDir{Path: inputfs.Join(l.displayPath), Log: l}
}

// FileName returns the path to pass to [Log.ReadFile] for a file of the log directory, such
// as meta.properties.
func (d LogDir) FileName(base string) string {
	if d.Nested {
		return path.Join("..", base)
	}
	return base
}

// ReadFile returns the content of a small file in the log directory.
func (d LogDir) ReadFile(base string) ([]byte, error) { return d.Log.ReadFile(d.FileName(base)) }

// Entries lists the log directory.
func (d LogDir) Entries() ([]fs.DirEntry, error) {
	return fs.ReadDir(d.Log.fsys, path.Join(d.Log.Dir, d.FileName(".")))
}

// Properties reads meta.properties. The error wraps [io/fs.ErrNotExist] if the file is missing.
func (d LogDir) Properties() (metaprops.Properties, error) {
	data, err := d.ReadFile(metaprops.Name)
	if err != nil {
		return metaprops.Properties{}, err
	}

	props, err := metaprops.Parse(data)
	if err != nil {
		return metaprops.Properties{}, fmt.Errorf("%s: %w", inputfs.Join(d.Path, metaprops.Name), err)
	}
	return props, nil
}

// HasMetadata reports whether the directory has segments, snapshots or a bootstrap snapshot.
func (d LogDir) HasMetadata() bool {
	return !d.Log.IsEmpty() || d.Log.Bootstrap.Kind == Bootstrap
}

// WasUsedByBroker reports whether the directory has the checkpoint that a broker creates at its first start.
func (d LogDir) WasUsedByBroker() bool {
	_, err := d.Log.Stat(d.FileName("replication-offset-checkpoint"))
	return err == nil
}
