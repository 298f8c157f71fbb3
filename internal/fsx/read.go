package fsx

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"syscall"
)

// MaxRead is the size limit of [OS.ReadFile] and [ReadAll] in bytes. It is far above the size
// of any configuration file.
const MaxRead = 16 << 20

// A TooLargeError reports that an input exceeds a limit of kraftctl. Kafka may well be able to read it.
type TooLargeError struct {
	Subject string // such as "the file"
	Limit   int64  // in bytes, a multiple of 1 MiB
}

func (e *TooLargeError) Error() string {
	return fmt.Sprintf("%s exceeds the size limit of %d MiB", e.Subject, e.Limit>>20)
}

// IsTooLarge reports whether err wraps a [*TooLargeError].
func IsTooLarge(err error) bool {
	_, ok := errors.AsType[*TooLargeError](err)
	return ok
}

// ReadFile implements [FS]. The restrictions of [OS.Open] and [MaxRead] apply.
func (o OS) ReadFile(name string) ([]byte, error) {
	opened, err := o.openRegular(name)
	if err != nil {
		return nil, err
	}
	defer opened.file.Close()
	return readSized(opened.file, opened.info.Size(), name)
}

// readSized reads a file whose expected size is known. If the size is correct, a single
// read is enough, which matters for the thousands of small files of a broker.
func readSized(in io.Reader, size int64, name string) ([]byte, error) {
	if size <= 0 || size > MaxRead {
		return ReadAll(in, name) // files in /proc have content, but no size
	}

	// The extra byte reveals a file that has grown.
	data := make([]byte, size+1)
	n, err := in.Read(data)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	if int64(n) == size {
		return data[:n], nil
	}
	return ReadAll(io.MultiReader(bytes.NewReader(data[:n]), in), name)
}

// ReadAll reads in to its end, and fails if it has more than [MaxRead] bytes. name is used
// in the error.
func ReadAll(in io.Reader, name string) ([]byte, error) {
	return ReadAtMost(in, name, MaxRead)
}

// ReadAtMost is like [ReadAll] with another limit, which is a multiple of 1 MiB.
func ReadAtMost(in io.Reader, name string, limit int64) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(in, limit+1))
	if err == nil && int64(len(data)) > limit {
		err = &fs.PathError{Op: "read", Path: name, Err: &TooLargeError{Subject: "the file", Limit: limit}}
	}
	return data, err
}

// IsIOError reports whether the operating system has failed to read something, as it does for a
// failing disk. It is false if the path is wrong or access is denied. Such an error must not be
// mistaken for a missing file, and another attempt may succeed.
func IsIOError(err error) bool {
	errno, ok := errors.AsType[syscall.Errno](err)
	isAboutPath := slices.Contains([]syscall.Errno{
		syscall.ENOTDIR, syscall.EISDIR, syscall.ELOOP, syscall.ENAMETOOLONG, syscall.EINVAL, syscall.ENXIO,
	}, errno)
	return ok && !isAboutPath && !errno.Is(fs.ErrNotExist) && !errno.Is(fs.ErrPermission)
}
