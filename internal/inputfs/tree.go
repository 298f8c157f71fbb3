package inputfs

import (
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

// tree is a read-only file system that maps clean paths to files and directories.
type tree map[string]*node

// node is a file or directory of a tree. It implements [fs.FileInfo].
type node struct {
	name    string
	content Content
	open    func() (Content, error) // if not nil, supplies the content when the file is opened
	isDir   bool
	entries []fs.DirEntry // unsorted entries of a directory
}

func (n *node) Name() string       { return n.name }
func (n *node) Size() int64        { return n.content.Size }
func (n *node) ModTime() time.Time { return n.content.Modified }
func (n *node) IsDir() bool        { return n.isDir }
func (n *node) Sys() any           { return nil }

func (n *node) Mode() fs.FileMode {
	if n.IsDir() {
		return fs.ModeDir | 0o555
	}
	return 0
}

func newTree() tree { return tree{".": {name: ".", isDir: true}} }

// add adds a file and its parent directories. As in a tar archive, a later file replaces an
// earlier one with the same name.
func (t tree) add(name string, content Content) error {
	return t.addNode(name, node{content: content})
}

// addLazy is like add, but content provides only the size and the time for listings. The
// bytes come from open, which is called when the file is opened.
func (t tree) addLazy(name string, content Content, open func() (Content, error)) error {
	return t.addNode(name, node{content: content, open: open})
}

// addDir adds a directory and its parents. Even an empty directory matters, because one such as
// lost+found keeps a broker from starting. An invalid or existing path is ignored.
func (t tree) addDir(name string) {
	dirPath := cleanPath(name)
	if fs.ValidPath(dirPath) && t[dirPath] == nil {
		t[dirPath] = &node{name: path.Base(dirPath), isDir: true}
		t.linkToParent(dirPath)
	}
}

// cleanPath converts the name of an archive's entry to a path in a tree. Archives can contain
// Windows separators, and paths that start with "/" or "../", which tar also removes.
func cleanPath(name string) string {
	slashed := strings.ReplaceAll(name, `\`, "/")
	return cmp.Or(path.Clean("/" + slashed)[1:], ".")
}

// addNode names n and stores it at the cleaned path name.
func (t tree) addNode(name string, n node) error {
	filePath := cleanPath(name)
	if !fs.ValidPath(filePath) || filePath == "." {
		return fmt.Errorf("invalid path %q in archive", name)
	}

	n.name = path.Base(filePath)
	if existing := t[filePath]; existing != nil {
		*existing = n // The parent's entry keeps pointing to the same node.
		return nil
	}
	t[filePath] = &n
	t.linkToParent(filePath)
	return nil
}

// linkToParent adds the node at filePath to the entries of its directory, and creates any
// missing ancestors.
func (t tree) linkToParent(filePath string) {
	for child := filePath; ; child = path.Dir(child) {
		parentPath := path.Dir(child)
		parent, existed := t[parentPath]
		if !existed {
			parent = &node{name: path.Base(parentPath), isDir: true}
			t[parentPath] = parent
		}
		parent.entries = append(parent.entries, fs.FileInfoToDirEntry(t[child]))
		if existed {
			return
		}
	}
}

// Open opens a file or directory.
func (t tree) Open(name string) (fs.File, error) {
	n := t[name]
	if n == nil {
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	}
	if n.IsDir() {
		entries, err := t.ReadDir(name)
		if err != nil {
			return nil, err
		}
		return &treeDir{node: n, entries: entries}, nil
	}
	return n.openFile(name)
}

// openFile opens n, which is a regular file with the path name.
func (n *node) openFile(name string) (fs.File, error) {
	f := &treeFile{node: *n}
	if n.open != nil {
		opened, err := n.open()
		if err != nil {
			return nil, &fs.PathError{Op: "open", Path: name, Err: err}
		}
		f.node.content.R = opened.R
		f.node.content.Size = opened.Size
	}
	f.SectionReader = f.node.content.Reader()
	if err := f.grow(); err != nil {
		return nil, err
	}
	return f, nil
}

// Stat describes a file without opening it, which could unpack or fetch its content.
func (t tree) Stat(name string) (fs.FileInfo, error) {
	if n := t[name]; n != nil {
		return n, nil
	}
	return nil, &fs.PathError{Op: "stat", Path: name, Err: fs.ErrNotExist}
}

// ReadFile reads a file with a size limit, because a small archive entry can unpack to more
// data than fits in memory.
func (t tree) ReadFile(name string) ([]byte, error) {
	f, err := t.Open(name)
	if err != nil {
		return nil, err
	}
	return fsx.ReadAll(f, name)
}

// ReadDir lists a directory, sorted by name.
func (t tree) ReadDir(name string) ([]fs.DirEntry, error) {
	n := t[name]
	if n == nil || !n.IsDir() {
		return nil, &fs.PathError{Op: "readdir", Path: name, Err: fs.ErrNotExist}
	}
	byName := func(a, b fs.DirEntry) int { return cmp.Compare(a.Name(), b.Name()) }
	return slices.SortedFunc(slices.Values(n.entries), byName), nil
}

// treeFile is an open file of a tree.
type treeFile struct {
	*io.SectionReader
	node node // a copy, so that updating its content does not affect the tree
}

func (f *treeFile) Close() error { return nil }

// Stat describes the file, after updating its size if the content can grow.
func (f *treeFile) Stat() (fs.FileInfo, error) {
	if err := f.grow(); err != nil {
		return nil, err
	}
	return &f.node, nil
}

// grow calls [Content.Grow], if it is set, and extends the reader to the new size.
func (f *treeFile) grow() error {
	content := &f.node.content
	if content.Grow == nil {
		return nil
	}

	size, err := content.Grow()
	if err != nil {
		return err
	}
	if size != content.Size {
		content.Size = size
		f.SectionReader = content.Reader()
	}
	return nil
}

// treeDir is an open directory of a tree.
type treeDir struct {
	node    *node
	entries []fs.DirEntry // the entries that ReadDir has not returned yet
}

func (d *treeDir) Stat() (fs.FileInfo, error) { return d.node, nil }
func (d *treeDir) Close() error               { return nil }

func (d *treeDir) Read([]byte) (int, error) {
	return 0, &fs.PathError{Op: "read", Path: d.node.name, Err: fs.ErrInvalid}
}

// ReadDir lists the next n entries, or all that are left when n is not positive.
func (d *treeDir) ReadDir(n int) ([]fs.DirEntry, error) {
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
