package stage

import (
	"bufio"
	"context"
	"errors"
	"io"
	"io/fs"
	"math"
	"slices"
	"sync"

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
	if err := checkFree(fsys, path); err != nil {
		return err
	}
	if err := checkWritable(fsys, fsx.Parent(path)); err != nil {
		return err
	}

	for _, report := range reports {
		err := checkFree(fsys, report)
		isLeftover := errors.Is(err, ErrExists) && hasPartFile(fsys, path)
		if err != nil && !isLeftover {
			return err
		}
		if err := checkWritable(fsys, fsx.Parent(report)); err != nil {
			return err
		}
	}
	return nil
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
func NewFile(ctx context.Context, fsys fsx.FS, r Result) error {
	if err := CheckFile(fsys, r.Path); err != nil {
		return err
	}

	isResumed := hasPartFile(fsys, r.Path)
	part := r.Path + partSuffix
	draft, err := openDraft(fsys, part, r.Mode)
	if err != nil {
		return err
	}
	defer func() { _ = draft.Close() }() // The content is either synced or removed.

	openDrafts.Store(part, fsys)
	defer openDrafts.Delete(part)

	reportPaths, err := r.writeAndRename(ctx, fsys, draft, isResumed)
	if err != nil {
		// The draft is still locked, so no other run can be using these files.
		removeInReverse(fsys, append([]string{part}, reportPaths...))
		return err
	}

	// The file is complete, so it is kept even if the remaining steps fail.
	if err := checkSameFile(draft, r.Path); err != nil {
		return err
	}
	return syncDirs(fsys, fsx.Parent(r.Path))
}

// openDrafts has the file system of each temporary file that [NewFile] is writing, by path. It is global
// because it exists for the end of the process.
var openDrafts sync.Map

// RemoveDrafts removes the temporary files that [NewFile] is writing. Call it only just before the process
// exits without returning from that function.
func RemoveDrafts() {
	for part, fsys := range openDrafts.Range {
		_ = RemoveIfExists(fsys.(fsx.FS), part.(string)) // the next run replaces a file that remains
	}
}

// writeAndRename fills draft, which is the locked temporary file, writes the reports, and
// renames draft to r.Path. It returns the paths of the reports that it created, even after
// an error.
func (r *Result) writeAndRename(
	ctx context.Context, fsys fsx.FS, draft fsx.Draft, overwriteReports bool,
) (reportPaths []string, err error) {
	// Another run may have finished before the lock was acquired.
	if err := checkFree(fsys, r.Path); err != nil {
		return nil, err
	}
	part := r.Path + partSuffix
	if err := r.writeDraft(ctx, fsys, part, draft); err != nil {
		return nil, nothingWritten(err)
	}

	reportPaths, err = r.writeReports(ctx, fsys, overwriteReports)
	if err != nil {
		return reportPaths, err
	}
	if err := checkInterrupted(ctx, r.Path); err != nil {
		return reportPaths, err
	}
	return reportPaths, rename(fsys.RenameNew, part, r.Path)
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
