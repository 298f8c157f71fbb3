package ondisk

import (
	"io"
	"io/fs"
	"path/filepath"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fsx"
)

// unpackedDisk presents a log directory in an archive as a disk, so that [ReadDirectory] can
// read it. It never touches the disks of this machine, and has no methods that write.
type unpackedDisk struct {
	fsx.FS // nil; it only completes the interface

	root  string // the name of the directory in messages
	files fs.FS  // the content of the directory
}

// relative converts a path in or below d.root to a path in d.files.
func (d unpackedDisk) relative(name string) string {
	rest := strings.TrimPrefix(filepath.Clean(name), filepath.Clean(d.root))
	if rest = strings.TrimPrefix(filepath.ToSlash(rest), "/"); rest != "" {
		return rest
	}
	return "."
}

func (d unpackedDisk) Stat(name string) (fs.FileInfo, error) {
	return fs.Stat(d.files, d.relative(name))
}

func (d unpackedDisk) ReadFile(name string) ([]byte, error) {
	file, err := d.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()

	return fsx.ReadAll(file, name)
}

func (d unpackedDisk) ReadDir(name string) ([]fs.DirEntry, error) {
	return fs.ReadDir(d.files, d.relative(name))
}

func (d unpackedDisk) Open(name string) (io.ReadCloser, error) {
	return d.files.Open(d.relative(name))
}
