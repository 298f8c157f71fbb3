// Package stage makes results appear whole: new directories and new files, over which a power cut, a full disk or an interrupt may
// come at any moment. Nothing else in kraftctl creates or changes a file of a user.
//
// A directory is made by Make in this order:
//
//	mkdir DIR                              and lock it
//	DIR/meta.properties.kraftctl-part      the last file, written first: from here on DIR is unfinished, and ours
//	DIR/a.kraftctl-part                    each other file, checked and synced
//	PREFIX.report.txt, .json               beside DIR
//	DIR/a.kraftctl-part → DIR/a            then all directories are synced
//	DIR/meta.properties.kraftctl-part → DIR/meta.properties   from here on DIR is whole, and Kafka takes it
//
// An error or an interrupt takes all of that back. After a power cut DIR is as it was, unfinished or whole, and the same command
// finishes what is unfinished. A single file is made by NewFile: PATH.kraftctl-part, then its reports, then the rename to PATH.
//
// Nothing that is there is ever replaced, but for what an interrupted run left, a File that says so, and the file that Replace is
// asked to change: it must still hold what the caller has read, and keeps its owner and its permissions. No symbolic link is followed at the end of a path.
package stage

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"syscall"

	"github.com/kraftctl/kraftctl/internal/encode"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
)

// File is one file of a directory to be made. Its JSON form is that of plans.
type File struct {
	// Path is relative to the directory, with slashes. Directories above it are made with the permissions 0777 before the umask.
	Path string `json:"path"`
	Size int64  `json:"size"`
	// SHA256 is the checksum of the content, in hexadecimal. What Open gives is held against it and Size.
	SHA256 string                        `json:"sha256"`
	Mode   fs.FileMode                   `json:"-"` // the permission, before the umask
	Open   func() (io.ReadCloser, error) `json:"-"` // gives the content
	// Replace allows for a file that has the name. The last file of a directory replaces nothing but a link to nothing.
	Replace bool `json:"-"`
}

// Bytes returns a File whose content is at hand.
func Bytes(path string, mode fs.FileMode, data []byte) File {
	return File{
		Path: path, Mode: mode, Size: int64(len(data)), SHA256: fmt.Sprintf("%x", sha256.Sum256(data)),
		Open: func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(data)), nil },
	}
}

// Copy copies what open gives to out, and returns its size and its SHA-256 in hexadecimal.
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

// Work is what is put into one directory.
type Work struct {
	Dir string // the directory, made if need be
	// Alone refuses a directory that holds anything but what an interrupted run left. The lost+found of a mount point does not count.
	// A new one is only for its owner: metadata logs have the keys of users.
	Alone   bool
	Temp    string // the end of temporary names, where those that another tool left are to be replaced
	Files   []File
	Reports []File // what is written beside the directory: their paths are whole
}

// JSONReport is the end of the name of a report that programs read.
const JSONReport, textReport = ".report.json", ".report.txt"

// ReportPaths returns the paths Reports gives reports with the prefix.
func ReportPaths(prefix string) []string { return []string{prefix + textReport, prefix + JSONReport} }

// Reports returns the two forms of a report: PREFIX.report.txt holds text, PREFIX.report.json value, indented.
// An [encode.Members] value is evaluated again when the report is written, and must not change.
func Reports(prefix, text string, value any) []File {
	report := File{Path: prefix + JSONReport, Mode: Shared, Open: jsonOpener(value)}
	report.Size, report.SHA256, _ = Copy(io.Discard, report.Open) //nolint:errcheck // writing reports the error
	return []File{Bytes(prefix+textReport, Shared, []byte(text)), report}
}

// jsonOpener returns a function that opens the indented JSON form of a report. That form is
// never in memory, because it has about 100 MB for a million partitions.
func jsonOpener(value any) func() (io.ReadCloser, error) {
	if members, isStreamed := value.(encode.Members); isStreamed {
		return func() (io.ReadCloser, error) {
			reader, writer := io.Pipe()
			go func() { writer.CloseWithError(encode.Indented(writer, members)) }()
			return reader, nil
		}
	}

	var compact bytes.Buffer
	_ = encode.JSON(&compact, "").Encode(value) // reports are of texts, numbers and lists of them
	return func() (io.ReadCloser, error) { return io.NopCloser(encode.IndentReader(compact.Bytes())), nil }
}

// RemoveIfThere removes a file; that it is not there is no error.
func RemoveIfThere(fsys fsx.FS, path string) error {
	if err := fsys.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return Failed("remove", err)
	}
	return nil
}

// What the names of files end in that are ours for as long as the work takes. Kafka ignores them.
const (
	ownSuffix      = ".kraftctl-"
	partSuffix     = ownSuffix + "part"     // the end of temporary names
	replacedSuffix = ownSuffix + "replaced" // the end of what a replaced file is called until the directory is done
)

// Replace changes the content of a file from before to after: a power cut leaves one or the other. Owner, group and permissions stay. A
// file that no longer holds before is left alone, as everything is when an error occurs. path must be the file itself, not a link to it.
func Replace(fsys fsx.FS, path string, before, after []byte) (err error) {
	info, err := fsys.Lstat(path)
	if err != nil {
		return Failed("access", err)
	}
	if !info.Mode().IsRegular() {
		return cannot("replace", path, errors.New("not a regular file"))
	}
	part := path + partSuffix
	draft, err := newDraft(fsys, part, Secret)
	if err != nil {
		return err
	}
	defer func() { _ = draft.Close() }() // it was synced, and a lock that cannot be released goes with the process
	defer func() {
		if err != nil {
			_ = RemoveIfThere(fsys, part) // what cannot be removed is replaced by the next run
		}
	}()
	now, err := fsys.ReadFile(path)
	if err != nil {
		return Failed("read", err)
	}
	if !bytes.Equal(now, before) {
		return fmt.Errorf("file %s has changed since it was read; run the command again", path)
	}
	if err := fill(context.Background(), part, draft, func(out io.Writer) error { _, err := out.Write(after); return err }); err != nil {
		return err
	}
	if err := draft.Own(info); err != nil {
		return fmt.Errorf("cannot preserve the owner and permissions of %s: %w", path, Failed("change", err))
	}
	if err := rename(fsys.Rename, part, path); err != nil {
		return err
	}
	return errors.Join(still(draft, path), syncDirs(fsys, fsx.Parent(path)))
}

// ErrExists reports that a result or a report has the name of something that is there.
var ErrExists = errors.New("already exists and will not be overwritten")

func exists(path string) error {
	return fault.New(fault.Conflict, "choose another name, or move the existing file or directory",
		"path %s %w", path, ErrExists)
}

// NothingWritten returns err with a detail line that tells the user that no file was
// created. The kind and the hint of err are preserved.
func NothingWritten(err error) error {
	out := &fault.Error{Code: fault.Failure, Err: err}
	if known, ok := errors.AsType[*fault.Error](err); ok {
		out.Code = known.Code
		out.Hint = known.Hint
		out.Details = append(out.Details, known.Details...)
	}
	out.Details = append(out.Details, "nothing was written")
	return out
}

const tryAgain = "fix the cause and run the same command again"

// cannot returns the error for an operation on a path. It keeps the kind of its reason; an impossible path is a usage error, all else a failure.
func cannot(op, path string, reason error) error {
	err := fault.New(fault.Failure, tryAgain, "cannot %s %s: %w", op, path, reason)
	switch known, says := errors.AsType[*fault.Error](reason); {
	case says:
		err.Code, err.Hint = known.Code, known.Hint
	case errors.Is(reason, fs.ErrNotExist):
		err.Code, err.Hint = fault.Usage, "choose a path in an existing, writable directory"
	case errors.Is(reason, syscall.ENOTDIR):
		err.Code, err.Hint = fault.Usage, "part of the path is a file, not a directory; choose a different path"
	case errors.Is(reason, syscall.ENAMETOOLONG):
		err.Code, err.Hint = fault.Usage, "choose a shorter path"
	case errors.Is(reason, fs.ErrPermission):
		err.Hint = fsx.PermissionHint
	}
	return err
}

// Failed gives an error of the file system the context it lacks. The path is the one the error names. What says by itself what it is
// about (a *fsx.LockedError) stays as it is.
func Failed(op string, err error) error {
	var pathError *fs.PathError
	var linkError *os.LinkError
	switch {
	case errors.As(err, &pathError):
		return cannot(op, pathError.Path, pathError.Err)
	case errors.As(err, &linkError):
		return cannot(op, linkError.Old, linkError.Err)
	}
	return err
}
