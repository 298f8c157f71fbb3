package metalog

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/source"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/metaprops"
)

// LogDir is a log directory of a node: whose it is, and where the metadata in it is.
//
//	/var/lib/kafka/            Path              /copies/node1/             Path, of a copy with everything in one directory
//	  meta.properties                              meta.properties
//	  bootstrap.checkpoint                         bootstrap.checkpoint
//	  __cluster_metadata-0/    Log                 00000000000000000000.log
type LogDir struct {
	Path string // how messages call the directory
	// Log is the metadata log. It has no records in a directory that was only formatted, or that holds topics alone.
	Log    *Log
	Nested bool // the log has a directory of its own in it, as in every node that has run
}

// LogDir returns the log directory that the log belongs to.
func (l *Log) LogDir() LogDir {
	if l.nested {
		return LogDir{Path: source.Join(l.shown, ".."), Log: l, Nested: true}
	}
	return LogDir{Path: source.Join(l.shown), Log: l}
}

// FileName returns the name of a file of the log directory, such as meta.properties, as [Log.ReadFile] takes it.
func (d LogDir) FileName(base string) string {
	if d.Nested {
		return path.Join("..", base)
	}
	return base
}

// ReadFile returns the whole content of a small file of the log directory.
func (d LogDir) ReadFile(base string) ([]byte, error) { return d.Log.ReadFile(d.FileName(base)) }

// Properties returns what meta.properties says: whose directory it is. The error is [fs.ErrNotExist] when there is none.
func (d LogDir) Properties() (metaprops.Properties, error) {
	data, err := d.ReadFile(metaprops.Name)
	if err != nil {
		return metaprops.Properties{}, err
	}
	p, err := metaprops.Parse(data)
	if err != nil {
		err = fmt.Errorf("%s: %w", source.Join(d.Path, metaprops.Name), err)
	}
	return p, err
}

// HasMetadata reports whether the directory has records of metadata: a log, snapshots, or a bootstrap snapshot.
func (d LogDir) HasMetadata() bool {
	return len(d.Log.Segments)+len(d.Log.Snapshots) > 0 || d.Log.Bootstrap.Kind == Bootstrap
}

// OnePerNode leaves out logs without records of nodes that have another one: Kafka writes a bootstrap.checkpoint into each log directory
// of a node, and keeps the metadata log in one of them.
func OnePerNode(logs []*Log) []*Log {
	if len(logs) < 2 {
		return logs
	}
	type node struct {
		cluster string
		id      int32
	}
	kept := map[node]int{}
	var list []*Log
	for _, log := range logs {
		p, err := log.LogDir().Properties()
		of, empty := node{p.ClusterID, p.NodeID}, len(log.Segments)+len(log.Snapshots) == 0
		i, another := kept[of]
		switch known := err == nil && !p.NoNodeID && !p.NoClusterID; {
		case known && another && empty:
			continue
		case known && another && len(list[i].Segments)+len(list[i].Snapshots) == 0:
			list[i] = log
			continue
		case known:
			kept[of] = len(list)
		}
		list = append(list, log)
	}
	return list
}

// searchDepth is how far below a directory log directories are searched for.
const searchDepth = 6

// Find returns the log directories in and below dir that have a metadata log or a meta.properties, in the order of their names. dir may
// also be a metadata log itself. Symbolic links are followed as Kafka follows them; a directory with two names is there once.
// Messages will call dir shown. Directories that may not be read are an error when nothing else is found.
func Find(fsys fs.FS, dir, shown string) ([]LogDir, error) {
	f := finder{fsys: fsys, root: dir, shown: shown}
	if err := f.look(dir, 0); err != nil {
		return nil, err
	}
	if len(f.found) == 0 {
		return nil, f.denied
	}
	return f.found, nil
}

type finder struct {
	fsys        fs.FS
	root, shown string
	found       []LogDir
	places      []fs.FileInfo
	denied      error // the first directory that may not be read
}

// look looks at a directory and at those below it.
func (f *finder) look(dir string, depth int) error {
	entries, err := fs.ReadDir(f.fsys, dir)
	switch {
	case err == nil:
	case depth > 0 && errors.Is(err, fs.ErrPermission):
		f.denied = cmp.Or(f.denied, shownAs(err, f.path(dir)))
		return nil
	case depth > 0 && errors.Is(err, fs.ErrNotExist):
		return nil // a running node removes directories of topics
	default:
		return shownAs(err, f.path(dir))
	}
	kinds := map[Kind]bool{}
	var below, links []string
	partition := false
	for _, e := range entries {
		switch {
		case e.Name() == PartitionDir:
			partition = true
		case e.IsDir():
			below = append(below, path.Join(dir, e.Name()))
		case e.Type()&fs.ModeSymlink != 0 && f.isDir(path.Join(dir, e.Name())):
			links = append(links, path.Join(dir, e.Name()))
		default:
			kinds[ParseName(e.Name()).Kind] = true
		}
	}
	switch {
	case partition:
		err = f.add(path.Join(dir, PartitionDir))
	case holdsLog(kinds, depth):
		err = f.add(dir)
	}
	if err != nil || depth >= searchDepth || !partition && (kinds[Segment] || kinds[Snapshot]) {
		return err
	}
	for _, name := range below {
		// A recovery keeps the previous log next to the active one, in a directory such
		// as __cluster_metadata-0.1a2b3c4d-stray. It does not represent another node.
		if partition && strings.HasPrefix(path.Base(name), PartitionDir+".") {
			continue
		}
		if err := f.look(name, depth+1); err != nil {
			return err
		}
	}
	for _, name := range links {
		if err := f.look(name, searchDepth); err != nil {
			return err
		}
	}
	return nil
}

// holdsLog reports whether a directory with such files is a log directory, or the directory of a metadata log. Below the one that
// was asked for, segments alone are those of a topic.
func holdsLog(kinds map[Kind]bool, depth int) bool {
	return kinds[MetaProperties] || kinds[Bootstrap] || kinds[Snapshot] || kinds[QuorumState] || kinds[Segment] && depth == 0
}

// add opens the log in a directory, unless it was found under another name.
func (f *finder) add(dir string) error {
	info, err := fs.Stat(f.fsys, dir)
	if err != nil {
		return shownAs(err, f.path(dir))
	}
	if slices.ContainsFunc(f.places, func(other fs.FileInfo) bool { return os.SameFile(info, other) }) {
		return nil
	}
	log, err := OpenLog(f.fsys, dir, f.path(dir))
	if err == nil {
		f.places, f.found = append(f.places, info), append(f.found, log.LogDir())
	}
	return err
}

func (f *finder) isDir(name string) bool {
	info, err := fs.Stat(f.fsys, name)
	return err == nil && info.IsDir()
}

func (f *finder) path(dir string) string {
	if f.root == "." {
		return source.Join(f.shown, dir)
	}
	return source.Join(f.shown, dir[len(f.root):])
}

// shownAs returns an error of a file system with the path as messages call it.
func shownAs(err error, shown string) error {
	if at, ok := errors.AsType[*fs.PathError](err); ok {
		return &fs.PathError{Op: at.Op, Path: shown, Err: at.Err}
	}
	return err
}

// Partition is the directory of a topic's partition in a log directory.
type Partition struct {
	// Name is that of the directory: TOPIC-NUMBER.
	Name, Topic string
	Number      int32
	TopicID     clusterid.ID // what its partition.metadata says; zero when there is none, because Kafka writes it with the first record
}

// partitionName is TOPIC-NUMBER.
var partitionName = text.LazyRegexp(`^([A-Za-z0-9._-]{1,249})-(\d{1,10})$`)

// Partitions lists the partitions in the log directory at the root of fsys, but for that of the metadata log. The error is one of reading;
// what could be read is returned all the same.
func Partitions(fsys fs.FS) ([]Partition, error) {
	var found []Partition
	entries, failed := fs.ReadDir(fsys, ".")
	for _, e := range entries {
		name := partitionName().FindStringSubmatch(e.Name())
		if name == nil || !e.IsDir() || e.Name() == PartitionDir {
			continue
		}
		number, err := strconv.ParseInt(name[2], 10, 32)
		if err != nil {
			continue
		}
		p := Partition{Name: e.Name(), Topic: name[1], Number: int32(number)}
		data, err := fs.ReadFile(fsys, path.Join(p.Name, "partition.metadata"))
		if err == nil {
			p.TopicID, _ = ParsePartitionMetadata(data) // which is zero when it makes no sense
		} else if !errors.Is(err, fs.ErrNotExist) {
			failed = errors.Join(failed, err)
		}
		found = append(found, p)
	}
	return found, failed
}

// Earlier is the file system of a log as it was before an offset: without later batches and snapshots, and without what Kafka makes
// again from the log when it starts. quorum-state stays as it is: no file says what it was.
type Earlier struct {
	fs.FS
	dir string
	end int64
	// last is the segment that has the end in it, and file that segment; tail has what is left of it, and no other file.
	last string
	file *File
	tail fs.FS
}

// Earlier is fsys, in which the log lies, with the log as it was before an offset. A batch counts when all of it is before. The error is an
// [*UnknownError] when neither the log nor a snapshot goes back so far.
func (l *Log) Earlier(fsys fs.FS, end int64) (*Earlier, error) {
	e := &Earlier{FS: fsys, dir: l.Dir, end: end, tail: source.Files(nil)}
	switch base, err := l.Start(Until(end)); {
	case err != nil:
		return nil, err
	case base.Offset > end || base.Unknown && !l.OfTopic:
		return nil, &UnknownError{Log: l.LogDir().Path, Before: base.Offset}
	}
	for _, n := range l.Segments {
		if n.Offset < end {
			e.last = path.Join(l.Dir, n.Base)
		}
	}
	if e.last == "" {
		return e, nil
	}
	return e, e.cut()
}

// cut finds out how much of the last segment there was.
func (e *Earlier) cut() (err error) {
	if e.file, err = OpenFile(e.FS, e.last, e.last); err != nil {
		return err
	}
	info, err := e.file.file.Stat()
	if err != nil {
		return err
	}
	s, size := e.file.sought(e.file.SeekOffset(e.end)), info.Size()
	for b := range s.each { //nolint:errcheck // damage is passed over, and s keeps an error of reading
		if b.Data != nil && b.NextOffset() > e.end {
			size = b.Position
			break
		}
	}
	e.tail = source.Files(map[string]source.Content{e.last: {R: e.file, Size: size, Modified: info.ModTime()}})
	return s.err
}

// Close closes what is open.
func (e *Earlier) Close() error {
	if e.file == nil {
		return nil
	}
	return e.file.Close()
}

// missing reports whether a file was not there.
func (e *Earlier) missing(name string) bool {
	n := ParseName(name)
	later := n.Offset > e.end || n.Offset == e.end && n.Kind != Snapshot
	made := n.Kind == EpochCheckpoint || name != e.last && strings.HasPrefix(name, strings.TrimSuffix(e.last, ".log")+".")
	return path.Dir(name) == e.dir && (later || made)
}

// at returns the file system to ask for a file.
func (e *Earlier) at(name string) fs.FS {
	if name == e.last || e.missing(name) {
		return e.tail
	}
	return e.FS
}

// Open opens a file or directory.
func (e *Earlier) Open(name string) (fs.File, error) { return e.at(name).Open(name) }

// Stat describes a file or directory.
func (e *Earlier) Stat(name string) (fs.FileInfo, error) { return fs.Stat(e.at(name), name) }

// ReadDir lists a directory.
func (e *Earlier) ReadDir(name string) ([]fs.DirEntry, error) {
	entries, err := fs.ReadDir(e.FS, name)
	return slices.DeleteFunc(entries, func(d fs.DirEntry) bool { return e.missing(path.Join(name, d.Name())) }), err
}
