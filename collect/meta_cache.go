package collect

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
	reads sync.Map // from a path to a func() ([]byte, error) that remembers its result
}

func newMetaCache(disk fsx.FS) *metaCache {
	return &metaCache{FS: disk}
}

// ReadFile returns the cached content of a meta.properties, and reads any other file.
func (c *metaCache) ReadFile(name string) ([]byte, error) {
	if filepath.Base(name) != metaprops.Name {
		return c.FS.ReadFile(name)
	}
	read, _ := c.reads.LoadOrStore(name, sync.OnceValues(func() ([]byte, error) { return c.FS.ReadFile(name) }))
	data, err := read.(func() ([]byte, error))()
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
