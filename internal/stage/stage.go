package stage

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"io/fs"
	"os"

	"github.com/kraftctl/kraftctl/internal/fsx"
)

// The suffixes of temporary files. Kafka ignores files with these names.
const (
	ownSuffix      = ".kraftctl-"           // the start of every suffix
	partSuffix     = ownSuffix + "part"     // a file that is being written
	replacedSuffix = ownSuffix + "replaced" // a replaced file, kept until its directory is complete
)

// File permissions, before the umask is applied.
const (
	Secret fs.FileMode = 0o600 // readable only by the owner
	Shared fs.FileMode = 0o666 // restricted only by the umask
)

// File describes a file to create. Its JSON form appears in plans.
type File struct {
	// Path is slash-separated and relative to [Work.Dir]. Missing parent directories are
	// created with mode 0777 before the umask.
	Path string `json:"path"`

	// Size (in bytes) and SHA256 (in hexadecimal) are verified when the file is written.
	Size   int64  `json:"size"`
	SHA256 string `json:"sha256"`

	Mode fs.FileMode                   `json:"-"` // the permissions, before the umask
	Open func() (io.ReadCloser, error) `json:"-"` // opens the content

	// Replace allows overwriting an existing file. For the last of [Work.Files], which marks
	// the directory as complete, it allows overwriting only a broken symbolic link.
	Replace bool `json:"-"`
}

// Bytes returns a File whose content is data.
func Bytes(path string, mode fs.FileMode, data []byte) File {
	return File{
		Path:   path,
		Mode:   mode,
		Size:   int64(len(data)),
		SHA256: fmt.Sprintf("%x", sha256.Sum256(data)),
		Open:   func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(data)), nil },
	}
}

// Copy copies the content that open returns to out. It returns the size in bytes and the
// SHA-256 checksum in hexadecimal.
func Copy(out io.Writer, open func() (io.ReadCloser, error)) (size int64, sum string, err error) {
	in, err := open()
	if err != nil {
		return 0, "", err
	}
	defer in.Close()

	hash := sha256.New()
	size, err = io.Copy(out, io.TeeReader(in, hash))
	return size, fmt.Sprintf("%x", hash.Sum(nil)), err
}

// create writes and syncs f as the new file tempPath, and verifies its size and checksum.
// finalPath is used only in error messages.
func (f *File) create(ctx context.Context, fsys fsx.FS, tempPath, finalPath string) error {
	file, err := fsys.OpenFile(tempPath, os.O_WRONLY|os.O_CREATE|os.O_EXCL, f.Mode)
	if err != nil {
		return WrapError("create", err)
	}

	err = writeAndSync(ctx, tempPath, file, func(out io.Writer) error {
		return f.copyVerified(out, finalPath)
	})
	closeErr := file.Close()
	if err != nil {
		return err
	}
	return WrapError("close", closeErr)
}

// copyVerified copies the content of f to out, and fails if its size or checksum is not as
// expected. finalPath is used only in the error.
func (f *File) copyVerified(out io.Writer, finalPath string) error {
	size, sum, err := Copy(out, f.Open)
	if err != nil {
		return err
	}
	if size != f.Size || sum != f.SHA256 {
		return fmt.Errorf("file %s was not written because the data to copy into it no longer has the expected "+
			"size or checksum; stop any process that modifies the source files, then run the command again",
			finalPath)
	}
	return nil
}

// existsAt reports whether path is a regular file with the content of f.
func (f *File) existsAt(fsys fsx.FS, path string) bool {
	info, err := fsys.Lstat(path)
	if err != nil || !info.Mode().IsRegular() || info.Size() != f.Size {
		return false
	}
	_, sum, err := Copy(io.Discard, func() (io.ReadCloser, error) { return fsys.Open(path) })
	return err == nil && sum == f.SHA256
}
