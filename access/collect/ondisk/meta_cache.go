package ondisk

import (
	"bytes"
	"io"
	"io/fs"
	"path/filepath"
	"sync"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/metaprops"
)

// metaCache is a file system that reads each meta.properties only once. Several packages
// read that file for themselves, and all of them must see the same content.
type metaCache struct {
	fsx.FS
	reads sync.Map // maps a path to its cachedRead
}

// cachedRead reads a file when it is first called, and then repeats the result.
type cachedRead func() ([]byte, error)

// NewMetaCache returns a file system that reads each meta.properties of disk only once.
func NewMetaCache(disk fsx.FS) fsx.FS {
	return &metaCache{FS: disk}
}

// ReadFile returns the cached content of a meta.properties, and reads any other file.
func (c *metaCache) ReadFile(name string) ([]byte, error) {
	if filepath.Base(name) != metaprops.Name {
		return c.FS.ReadFile(name)
	}

	newRead := cachedRead(sync.OnceValues(func() ([]byte, error) { return c.FS.ReadFile(name) }))
	stored, _ := c.reads.LoadOrStore(name, newRead)
	read := stored.(cachedRead)

	// The caller may modify the result, so it gets a copy.
	data, err := read()
	return bytes.Clone(data), err
}

// Open is like ReadFile, but returns a reader.
func (c *metaCache) Open(name string) (io.ReadCloser, error) {
	if filepath.Base(name) != metaprops.Name {
		return c.FS.Open(name)
	}
	data, err := c.ReadFile(name)
	if err != nil {
		return nil, err
	}
	return cachedFile{Reader: bytes.NewReader(data), disk: c.FS, name: name}, nil
}

// cachedFile implements fs.File, as [fsx.Dir] requires.
type cachedFile struct {
	*bytes.Reader
	disk fsx.FS
	name string
}

func (f cachedFile) Stat() (fs.FileInfo, error) {
	return f.disk.Stat(f.name)
}

func (cachedFile) Close() error {
	return nil
}
