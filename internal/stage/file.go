package stage

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
)

// CheckFile says, without writing, why NewFile would refuse to make path with reports at the paths given: ErrExists, or
// that the directory is missing or cannot be written to.
func CheckFile(fsys fsx.FS, path string, reports ...string) error {
	if err := canPlace(fsys, path, false); err != nil {
		return err
	}
	_, err := fsys.Lstat(path + partSuffix)
	for _, report := range reports {
		if err := canPlace(fsys, report, err == nil); err != nil {
			return err
		}
	}
	return nil
}

// canPlace returns why a file cannot be put at name: it is not free, or its directory is missing or cannot be written to.
func canPlace(fsys fsx.FS, name string, ours bool) error {
	if err := isFree(fsys, name, ours); err != nil {
		return err
	}
	return Failed("write to the directory", fsys.Writable(fsx.Parent(name)))
}

// isFree returns why a file cannot have the name: something has it, and is not ours.
func isFree(fsys fsx.FS, name string, ours bool) error {
	_, err := fsys.Lstat(name)
	switch {
	case err == nil && !ours:
		return exists(name)
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return Failed("access", err)
	}
	return nil
}

// canEnter returns why nothing can be made in dir, or in its nearest parent that exists.
func canEnter(fsys fsx.FS, dir string) error {
	for {
		err := fsys.Writable(dir)
		if !errors.Is(err, fs.ErrNotExist) || dir == fsx.Parent(dir) || strings.HasSuffix(dir, "..") { // x/.. is no directory while x is missing
			return Failed("write to the directory", err)
		}
		if info, err := fsys.Lstat(dir); err == nil && info.Mode()&fs.ModeSymlink != 0 {
			return cannot("write to the directory", dir, errors.New("the path is a broken symbolic link"))
		}
		dir = fsx.Parent(dir)
	}
}

// Result is a file to be made, and what is printed about it.
type Result struct {
	Path    string      // where the file appears; nothing may be there
	Mode    fs.FileMode // the permission, before the umask, that the file has from before its first byte: Secret, or Shared
	Write   func(io.Writer) error
	Check   func(io.Reader) error // unless nil, reads the content back when it is complete
	Reports func() []File         // unless nil, called after Check: returns what is written beside the file
}

const (
	Secret fs.FileMode = 0o600 // for what nobody but its owner may read
	Shared fs.FileMode = 0o666 // for what the umask decides who may read
)

// NewFile makes one new file appear whole. PATH.kraftctl-part is written and synced, Check reads it back, the reports are written, and it is
// renamed to PATH, which nothing may have by then: see fsx.FS.RenameNew for who decides that. All of that is done with one open file: others
// who may write to the directory can move it, but not get what is written.
//
// An error, or the end of ctx, leaves nothing, as far as it can be removed; a power cut leaves nothing but PATH.kraftctl-part and reports,
// which the next run for PATH replaces. Two runs for one PATH exclude each other with *fsx.LockedError.
// A link at PATH.kraftctl-part, or the file of another user, is ErrExists. Other errors are ErrExists for PATH or a report, those of writing, and those of the functions.
func NewFile(ctx context.Context, fsys fsx.FS, r Result) (err error) {
	if err := canPlace(fsys, r.Path, false); err != nil {
		return err
	}
	part := r.Path + partSuffix
	_, err = fsys.Lstat(part)
	leftover := err == nil
	draft, err := newDraft(fsys, part, r.Mode)
	if err != nil {
		return err
	}
	defer func() { _ = draft.Close() }() // it was synced, and a lock that cannot be released goes with the process
	made := []string{part}
	defer func() {
		// The part goes last: reports without it would not be replaced. What cannot be removed is replaced by the next run.
		for _, path := range slices.Backward(made) {
			if err == nil || RemoveIfThere(fsys, path) != nil {
				return
			}
		}
	}()
	if err := isFree(fsys, r.Path, false); err != nil { // another run may have finished before we had the lock
		return err
	}
	if err := r.content(ctx, fsys, part, draft); err != nil {
		return NothingWritten(err)
	}
	var reports []File
	if r.Reports != nil {
		reports = r.Reports()
	}
	for _, report := range reports {
		placed, err := putReport(ctx, fsys, report, leftover)
		if placed {
			made = append(made, report.Path)
		}
		if err != nil {
			return err
		}
	}
	if err := interrupted(ctx, r.Path); err != nil {
		return err
	}
	if err := rename(fsys.RenameNew, part, r.Path); err != nil {
		return err
	}
	made = nil // the file is whole; only that it stays after a power cut is not certain
	if err := still(draft, r.Path); err != nil {
		return err
	}
	return syncDirs(fsys, fsx.Parent(r.Path))
}

func newDraft(fsys fsx.FS, part string, mode fs.FileMode) (fsx.Draft, error) {
	draft, err := fsys.LockFile(part, mode)
	if errors.Is(err, fs.ErrExist) {
		return nil, exists(part)
	}
	return draft, Failed("lock", err)
}

func still(draft fsx.Draft, path string) error {
	if has, err := draft.Has(path); has || err != nil && !errors.Is(err, fs.ErrNotExist) {
		return Failed("access", err)
	}
	return fault.New(fault.Conflict, "remove the file, and use a directory that other users cannot write to",
		"%s was changed by another process while kraftctl was writing it", path)
}

// content writes the part, makes it durable with its name, and checks it.
func (r *Result) content(ctx context.Context, fsys fsx.FS, part string, draft fsx.Draft) error {
	buffered := func(file io.Writer) error {
		out := bufio.NewWriterSize(file, 128<<10)
		if err := r.Write(out); err != nil {
			return err
		}
		return out.Flush()
	}
	if err := fill(ctx, part, draft, buffered); err != nil {
		return err
	}
	if err := syncDirs(fsys, fsx.Parent(part)); err != nil || r.Check == nil {
		return err
	}
	return r.Check(io.NewSectionReader(draft, 0, math.MaxInt64))
}

// create makes the file under a temporary name, durably, and checks it against what was planned.
func (f *File) create(ctx context.Context, fsys fsx.FS, temp, name string) error {
	file, err := fsys.OpenFile(temp, os.O_WRONLY|os.O_CREATE|os.O_EXCL, f.Mode)
	if err != nil {
		return Failed("create", err)
	}
	err = fill(ctx, temp, file, func(out io.Writer) error {
		size, sum, err := Copy(out, f.Open)
		if err == nil && (size != f.Size || sum != f.SHA256) {
			return fmt.Errorf("file %s was not written because the data to copy into it no longer has the expected "+
				"size or checksum; stop any process that modifies the source files, then run the command again", name)
		}
		return err
	})
	return cmp.Or(err, Failed("close", file.Close()))
}

func fill(ctx context.Context, path string, file fsx.File, write func(io.Writer) error) error {
	err := write(stoppable{ctx, path, file})
	if err == nil {
		err = Failed("sync", file.Sync())
	}
	return err
}

// stoppable stops the writing of a file when the context ends.
type stoppable struct {
	ctx  context.Context
	path string
	out  io.Writer
}

func (s stoppable) Write(data []byte) (int, error) {
	if err := interrupted(s.ctx, s.path); err != nil {
		return 0, err
	}
	n, err := s.out.Write(data)
	return n, Failed("write", err)
}

// interrupted returns the error of an interrupt that came before the path was written.
func interrupted(ctx context.Context, path string) error {
	if ctx.Err() == nil {
		return nil
	}
	return fault.New(fault.Failure, "run the same command again", "interrupted before %s was written: %w", path, context.Cause(ctx))
}

// syncDirs makes the entries of directories durable, one after the other.
func syncDirs(fsys fsx.FS, dirs ...string) error {
	for _, dir := range dirs {
		if err := fsys.SyncDir(dir); err != nil {
			return Failed("sync the directory", err)
		}
	}
	return nil
}

func rename(how func(from, to string) error, from, to string) error {
	err := how(from, to)
	if errors.Is(err, fs.ErrExist) {
		return exists(to)
	}
	return Failed("rename", err)
}

// putReport makes a report appear whole, and reports whether it has its name, also on error. One that is there is replaced only when it
// is ours.
func putReport(ctx context.Context, fsys fsx.FS, report File, ours bool) (placed bool, err error) {
	part := report.Path + partSuffix
	if err := RemoveIfThere(fsys, part); err != nil {
		return false, err
	}
	defer func() {
		if !placed {
			_ = RemoveIfThere(fsys, part) // what cannot be removed is replaced by the next run
		}
	}()
	if err := report.create(ctx, fsys, part, report.Path); err != nil {
		return false, err
	}
	how := fsys.RenameNew
	if ours {
		how = fsys.Rename
	}
	if err := rename(how, part, report.Path); err != nil {
		return false, err
	}
	return true, syncDirs(fsys, fsx.Parent(report.Path))
}
