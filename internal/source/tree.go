package source

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/internal/fsx"
)

// tree is a file system of files that are found by path, and of the directories they lie in.
type tree map[string]*node

// node is a file or directory of a tree, as described by its methods.
type node struct {
	name    string
	content Content
	open    func() (Content, error) // unless nil, gets the bytes of a file when it is opened
	dir     bool
	entries []fs.DirEntry // of a directory
}

func (n *node) Name() string       { return n.name }
func (n *node) Size() int64        { return n.content.Size }
func (n *node) ModTime() time.Time { return n.content.Modified }
func (n *node) IsDir() bool        { return n.dir }
func (n *node) Sys() any           { return nil }
func (n *node) Mode() fs.FileMode {
	if n.IsDir() {
		return fs.ModeDir | 0o555
	}
	return 0
}

func newTree() tree { return tree{".": {name: ".", dir: true}} }

// add adds a file and the directories it lies in. A file that was added before is replaced, as in a tar archive.
func (t tree) add(name string, content Content, open func() (Content, error)) error {
	p := path.Clean(strings.TrimLeft(strings.ReplaceAll(name, `\`, "/"), "/"))
	if !fs.ValidPath(p) || p == "." {
		return fmt.Errorf("invalid path %q in archive", name)
	}
	n := node{name: path.Base(p), content: content, open: open}
	if t[p] != nil {
		*t[p] = n
		return nil
	}
	t[p] = &n
	for known := false; !known; p = path.Dir(p) {
		dir := path.Dir(p)
		if known = t[dir] != nil; !known {
			t[dir] = &node{name: path.Base(dir), dir: true}
		}
		t[dir].entries = append(t[dir].entries, fs.FileInfoToDirEntry(t[p]))
	}
	return nil
}

// Open opens a file or directory.
func (t tree) Open(name string) (fs.File, error) {
	n := t[name]
	if n == nil {
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	}
	if n.IsDir() {
		entries, err := t.ReadDir(name)
		return &dir{node: n, entries: entries}, err
	}
	f := &file{node: *n}
	if n.open != nil {
		opened, err := n.open()
		if err != nil {
			return nil, &fs.PathError{Op: "open", Path: name, Err: err}
		}
		f.node.content.R, f.node.content.Size = opened.R, opened.Size
	}
	f.SectionReader = f.node.content.Reader()
	_, err := f.Stat()
	return f, err
}

// Stat describes a file without opening it: what opening it unpacks or fetches is not needed.
func (t tree) Stat(name string) (fs.FileInfo, error) {
	if n := t[name]; n != nil {
		return n, nil
	}
	return nil, &fs.PathError{Op: "stat", Path: name, Err: fs.ErrNotExist}
}

// ReadFile reads a small file: what a few bytes of an archive unpack to may not fit into memory.
func (t tree) ReadFile(name string) ([]byte, error) {
	f, err := t.Open(name)
	if err != nil {
		return nil, err
	}
	return fsx.ReadAll(f, name)
}

// ReadDir lists a directory by name.
func (t tree) ReadDir(name string) ([]fs.DirEntry, error) {
	n := t[name]
	if n == nil || !n.IsDir() {
		return nil, &fs.PathError{Op: "readdir", Path: name, Err: fs.ErrNotExist}
	}
	return slices.SortedFunc(slices.Values(n.entries), func(a, b fs.DirEntry) int { return cmp.Compare(a.Name(), b.Name()) }), nil
}

type file struct {
	*io.SectionReader
	node node
}

func (f *file) Close() error { return nil }

func (f *file) Stat() (_ fs.FileInfo, err error) {
	if c := &f.node.content; c.Grow != nil {
		if c.Size, err = c.Grow(); c.Size != f.Size() {
			f.SectionReader = c.Reader()
		}
	}
	return &f.node, err
}

type dir struct {
	node    *node
	entries []fs.DirEntry
}

func (d *dir) Stat() (fs.FileInfo, error) { return d.node, nil }
func (d *dir) Close() error               { return nil }
func (d *dir) Read([]byte) (int, error) {
	return 0, &fs.PathError{Op: "read", Path: d.node.name, Err: fs.ErrInvalid}
}

// ReadDir lists the next n entries, or all that are left when n is not positive.
func (d *dir) ReadDir(n int) ([]fs.DirEntry, error) {
	if n > 0 && len(d.entries) == 0 {
		return nil, io.EOF
	}
	if n <= 0 || n > len(d.entries) {
		n = len(d.entries)
	}
	next := d.entries[:n]
	d.entries = d.entries[n:]
	return next, nil
}

// Content is the bytes of a file, which can be read at any position.
type Content struct {
	R        io.ReaderAt // holds them from its position 0 on
	Size     int64
	Modified time.Time
	// Grow gets what there is by now, and returns the new Size. It is called when the file is opened, and whenever an open one is asked
	// for its size; nil for content that does not change.
	Grow func() (int64, error)
}

// Bytes returns content that is at hand.
func Bytes(data []byte, modified time.Time) Content {
	return Content{R: bytes.NewReader(data), Size: int64(len(data)), Modified: modified}
}

// Reader returns a new reader of the bytes.
func (c Content) Reader() *io.SectionReader { return io.NewSectionReader(c.R, 0, c.Size) }

// Files returns a file system with just the given files, by valid path. Closing one of them leaves what it is read from open.
func Files(files map[string]Content) fs.FS {
	t := newTree()
	for name, c := range files {
		if err := t.add(name, c, nil); err != nil {
			panic(err)
		}
	}
	return t
}
