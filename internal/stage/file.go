package stage

import (
	"bufio"
	"context"
	"io"
	"io/fs"
	"math"
	"slices"

	"github.com/kraftctl/kraftctl/internal/fsx"
)

// writeBufferSize is the size of the buffer behind [Result.Write], in bytes.
const writeBufferSize = 128 << 10

// Result describes a single file that [NewFile] creates, and its reports.
type Result struct {
	Path    string                // the final path, which must not exist
	Mode    fs.FileMode           // [Secret] or [Shared]; applies from the first byte
	Write   func(io.Writer) error // produces the content
	Check   func(io.Reader) error // optional; verifies the complete content
	Reports func() []File         // optional; called after Check to get the reports
}

// CheckFile reports whether [NewFile] could create path and the given reports, without
// writing anything. It returns [ErrExists], or an error for a missing or read-only
// directory.
func CheckFile(fsys fsx.FS, path string, reports ...string) error {
	if err := checkDestination(fsys, path, noOverwrite); err != nil {
		return err
	}

	isResumed := hasPartFile(fsys, path)
	for _, report := range reports {
		if err := checkDestination(fsys, report, isResumed); err != nil {
			return err
		}
	}
	return nil
}

// noOverwrite names the overwrite argument of checkFree and checkDestination.
const noOverwrite = false

// checkDestination returns an error if path is not free or its directory is not writable.
func checkDestination(fsys fsx.FS, path string, overwrite bool) error {
	if err := checkFree(fsys, path, overwrite); err != nil {
		return err
	}
	return WrapError("write to the directory", fsys.Writable(fsx.Parent(path)))
}

// hasPartFile reports whether an interrupted run left a temporary file for path. Existing
// reports then belong to that run and may be overwritten.
func hasPartFile(fsys fsx.FS, path string) bool {
	_, err := fsys.Lstat(path + partSuffix)
	return err == nil
}

// NewFile creates a file atomically. It writes, syncs and verifies PATH.kraftctl-part,
// writes the reports, and renames the file to PATH with [fsx.FS.RenameNew]. The file is
// opened only once, so other users of the directory cannot redirect the content.
//
// After an error or the cancellation of ctx, NewFile removes what it wrote. A power failure
// can leave the temporary file and the reports, which the next run replaces.
//
// NewFile returns a [*fsx.LockedError] while another process is creating the same path. It
// returns [ErrExists] if PATH or a report exists, or if the temporary file is a link or
// belongs to another user.
func NewFile(ctx context.Context, fsys fsx.FS, r Result) (err error) {
	if err := checkDestination(fsys, r.Path, noOverwrite); err != nil {
		return err
	}

	isResumed := hasPartFile(fsys, r.Path)
	part := r.Path + partSuffix
	draft, err := openDraft(fsys, part, r.Mode)
	if err != nil {
		return err
	}

	// After an error, remove the new files while the draft is still locked.
	created := []string{part}
	defer func() {
		if err != nil {
			removeInReverse(fsys, created)
		}
		_ = draft.Close() // The content was already synced.
	}()

	// Another run may have finished before the lock was acquired.
	if err := checkFree(fsys, r.Path, noOverwrite); err != nil {
		return err
	}
	if err := r.writeDraft(ctx, fsys, part, draft); err != nil {
		return NothingWritten(err)
	}

	reportPaths, err := r.writeReports(ctx, fsys, isResumed)
	created = append(created, reportPaths...)
	if err != nil {
		return err
	}

	if err := checkInterrupted(ctx, r.Path); err != nil {
		return err
	}
	if err := rename(fsys.RenameNew, part, r.Path); err != nil {
		return err
	}
	created = nil // The file is complete, so it is kept even if the sync fails.

	if err := checkSameFile(draft, r.Path); err != nil {
		return err
	}
	return syncDirs(fsys, fsx.Parent(r.Path))
}

// removeInReverse removes paths from last to first and stops at the first error. The
// temporary file thus outlives the reports, which lets the next run replace them.
func removeInReverse(fsys fsx.FS, paths []string) {
	for _, path := range slices.Backward(paths) {
		if err := RemoveIfExists(fsys, path); err != nil {
			return
		}
	}
}

// writeDraft writes the content to draft, makes the file and its name durable, and
// verifies the content.
func (r *Result) writeDraft(ctx context.Context, fsys fsx.FS, part string, draft fsx.Draft) error {
	err := writeAndSync(ctx, part, draft, func(file io.Writer) error {
		out := bufio.NewWriterSize(file, writeBufferSize)
		if err := r.Write(out); err != nil {
			return err
		}
		return out.Flush()
	})
	if err != nil {
		return err
	}
	if err := syncDirs(fsys, fsx.Parent(part)); err != nil {
		return err
	}

	if r.Check == nil {
		return nil
	}
	return r.Check(io.NewSectionReader(draft, 0, math.MaxInt64))
}

// writeReports writes the reports, if there are any. It returns the paths of the reports
// that it created, even after an error.
func (r *Result) writeReports(ctx context.Context, fsys fsx.FS, overwrite bool) (created []string, err error) {
	if r.Reports == nil {
		return nil, nil
	}
	for _, report := range r.Reports() {
		placed, err := writeReport(ctx, fsys, report, overwrite)
		if placed {
			created = append(created, report.Path)
		}
		if err != nil {
			return created, err
		}
	}
	return created, nil
}
