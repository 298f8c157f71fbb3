package validate

import (
	"io"
	"io/fs"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/internal/fsx"
)

// MapFiles is a read-only, in-memory [fsx.FS]. It is exported so that the tests in package
// validate_test can use it too.
type MapFiles struct {
	// FS is left nil, so a call to a method that MapFiles does not override panics.
	fsx.FS

	// Files holds the contents of the file system.
	Files fstest.MapFS
}

func (m MapFiles) Stat(name string) (fs.FileInfo, error) {
	return m.Files.Stat(name)
}

func (m MapFiles) ReadDir(name string) ([]fs.DirEntry, error) {
	return m.Files.ReadDir(name)
}

func (m MapFiles) Open(name string) (io.ReadCloser, error) {
	return m.Files.Open(name)
}

func (m MapFiles) ReadFile(name string) ([]byte, error) {
	return m.Files.ReadFile(name)
}
