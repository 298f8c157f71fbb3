package stage

import (
	"context"
	"errors"
	"io/fs"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
)

// Swap replaces a subdirectory of a log directory, such as the metadata log. Kafka does not
// start without the guard file, so hiding that file keeps it from using a partial result:
//
//  1. Write and sync the new files in Next.
//  2. Rename Guard to Held. Kafka can no longer start.
//  3. Rename Name to Before, where the old directory is kept.
//  4. Rename Next to Name.
//  5. Rename Held to Guard.
//
// The existing names show which step is next, so running the same Swap again completes it
// after a crash.
//
// The new directory gets the permissions of the old one and must have the same owner,
// because Kafka writes to it. If there is no old directory, only the owner can access it.
type Swap struct {
	Dir    string // the log directory; all other names are relative to it
	Name   string // the subdirectory to replace, which need not exist
	Guard  string // a file without which Kafka does not start
	Held   string // the name of Guard during the swap
	Next   string // the name of the new directory until it is complete; Kafka must ignore it
	Before string // the name of the old directory after the swap; Kafka must ignore it
	Files  []File // the content of the new directory, without subdirectories

	// WhileHeld, if not nil, runs between steps 4 and 5. It runs again after a crash.
	WhileHeld func() error
}

// Prepare performs step 1, unless the new directory is already in place. It returns a
// [*fsx.LockedError] or [*fsx.HeldError] if another process is using the log directory, and
// [ErrExists] if s.Before is taken.
func (s *Swap) Prepare(ctx context.Context, fsys fsx.FS) error {
	var locks dirLocks
	defer locks.release()
	if err := locks.acquire(fsys, s.Dir); err != nil {
		return err
	}

	state, err := s.examine(fsys)
	if err != nil || state.isInstalled {
		return err
	}
	return s.writeNext(ctx, fsys)
}

// Commit performs the other steps after [Swap.Prepare] has succeeded, possibly in another process.
// It does not open s.Files, and returns the same errors. After an error, Kafka either starts with a
// complete directory or does not start.
func (s *Swap) Commit(ctx context.Context, fsys fsx.FS) error {
	var locks dirLocks
	defer locks.release()
	if err := locks.acquire(fsys, s.Dir); err != nil {
		return err
	}

	state, err := s.examine(fsys)
	switch {
	case err != nil:
		return err
	case state.isInstalled && !state.isGuardHeld:
		return nil // An earlier run completed the swap.
	case !state.isInstalled && !s.hasNewFiles(fsys, s.Next):
		return fault.New(fault.Failure, retryHint, "directory %s is missing or incomplete", s.path(s.Next))
	}

	if err := checkInterrupted(ctx, s.path(s.Name)); err != nil {
		return err
	}
	return s.finishRenames(fsys, state)
}

// swapState describes how far an earlier run has come.
type swapState struct {
	isGuardHeld bool // Guard has been renamed to Held
	isInstalled bool // Name already contains the new files
}

// examine returns the state of the swap, or an error if the swap cannot continue from it.
func (s *Swap) examine(fsys fsx.FS) (swapState, error) {
	state := swapState{
		isGuardHeld: s.exists(fsys, s.Held),
		isInstalled: s.hasNewFiles(fsys, s.Name),
	}

	// The guard file must have exactly one of its two names.
	hasGuard := s.exists(fsys, s.Guard)
	if hasGuard && state.isGuardHeld {
		return swapState{}, s.reformattedError()
	}
	if !hasGuard && !state.isGuardHeld {
		return swapState{}, operationError("find", s.path(s.Guard), fs.ErrNotExist)
	}

	mustMoveOldDir := !state.isInstalled && s.exists(fsys, s.Name)
	if mustMoveOldDir && s.exists(fsys, s.Before) {
		return swapState{}, existsError(s.path(s.Before))
	}
	return state, nil
}

// reformattedError returns the error for a directory that has both Guard and Held, because
// it was formatted again after an interrupted swap.
func (s *Swap) reformattedError() error {
	hint := "if Kafka has not run on this directory since it was formatted, move " +
		s.path(s.Guard) + " elsewhere and run the same command again"
	return fault.New(fault.Conflict, hint, "%s was formatted while its %s was being replaced", s.Dir, s.Name)
}

// finishRenames performs steps 2 to 5 of the swap, except those that an interrupted run has
// completed.
func (s *Swap) finishRenames(fsys fsx.FS, state swapState) error {
	mustMoveOldDir := !state.isInstalled && s.exists(fsys, s.Name)

	if !state.isGuardHeld {
		if err := s.move(fsys, s.Guard, s.Held); err != nil {
			return err
		}
	}
	if mustMoveOldDir {
		if err := s.move(fsys, s.Name, s.Before); err != nil {
			return err
		}
	}
	if !state.isInstalled {
		if err := s.move(fsys, s.Next, s.Name); err != nil {
			return err
		}
	}
	if s.WhileHeld != nil {
		if err := s.WhileHeld(); err != nil {
			return err
		}
	}
	return s.move(fsys, s.Held, s.Guard)
}

// MoveOldAside renames the old directory to s.Before without installing a new one, and removes
// any prepared files. It returns the same errors as [Swap.Prepare].
func (s *Swap) MoveOldAside(fsys fsx.FS) error {
	var locks dirLocks
	defer locks.release()
	if err := locks.acquire(fsys, s.Dir); err != nil {
		return err
	}
	if err := removeFlatDir(fsys, s.path(s.Next)); err != nil {
		return err
	}
	return s.move(fsys, s.Name, s.Before)
}

func (s *Swap) path(name string) string {
	return fsx.Join(s.Dir, name)
}

// move durably renames an entry of the log directory without overwriting.
func (s *Swap) move(fsys fsx.FS, from, to string) error {
	if err := rename(fsys.RenameNew, s.path(from), s.path(to)); err != nil {
		return err
	}
	return syncDirs(fsys, s.Dir)
}

// exists reports whether the log directory has an entry name. An entry that cannot be
// examined is assumed to exist.
func (s *Swap) exists(fsys fsx.FS, name string) bool {
	_, err := fsys.Lstat(s.path(name))
	return !errors.Is(err, fs.ErrNotExist)
}

// hasNewFiles reports whether the subdirectory name contains exactly s.Files.
func (s *Swap) hasNewFiles(fsys fsx.FS, name string) bool {
	dir := s.path(name)
	entries, err := fsys.ReadDir(dir)
	if err != nil || len(entries) != len(s.Files) {
		return false
	}

	for _, file := range s.Files {
		if !file.existsAt(fsys, fsx.Join(dir, file.Path)) {
			return false
		}
	}
	return true
}

// writeNext writes the new directory as s.Next, replacing the leftovers of an interrupted
// run. After an error, such as a full disk, it removes the directory again.
func (s *Swap) writeNext(ctx context.Context, fsys fsx.FS) (err error) {
	next := s.path(s.Next)
	if err := removeFlatDir(fsys, next); err != nil {
		return err
	}

	perm := fs.FileMode(0o700)
	oldDir := s.statOldDir(fsys)
	if oldDir != nil {
		perm |= oldDir.Mode().Perm()
	}
	if err := fsys.Mkdir(next, perm); err != nil {
		return WrapError("create the directory", err)
	}
	defer func() {
		if err != nil {
			_ = removeFlatDir(fsys, next) // The next run removes any leftovers.
		}
	}()

	if oldDir != nil {
		if err := checkSameOwner(fsys, oldDir, next); err != nil {
			return err
		}
	}

	const executeBits = 0o111
	for _, file := range s.Files {
		file.Mode = perm &^ executeBits
		finalPath := fsx.Join(s.path(s.Name), file.Path)
		if err := file.create(ctx, fsys, fsx.Join(next, file.Path), finalPath); err != nil {
			return err
		}
	}
	return syncDirs(fsys, next, s.Dir)
}

// statOldDir describes the old directory under either of its names. It returns nil if
// there is none.
func (s *Swap) statOldDir(fsys fsx.FS) fs.FileInfo {
	for _, name := range []string{s.Name, s.Before} {
		if info, err := fsys.Lstat(s.path(name)); err == nil {
			return info
		}
	}
	return nil
}

// checkSameOwner returns an error if newDir and oldDir have different owners.
func checkSameOwner(fsys fsx.FS, oldDir fs.FileInfo, newDir string) error {
	info, err := fsys.Lstat(newDir)
	if err != nil {
		return WrapError("access", err)
	}

	// A file system reports an owner either for both directories or for neither.
	oldOwner, _ := fsx.OwnerOf(oldDir)
	newOwner, hasOwner := fsx.OwnerOf(info)
	if hasOwner && newOwner != oldOwner {
		return fault.New(fault.Failure, "run this command as "+fsx.UserWithID(oldOwner).String()+", or as root",
			"%s is owned by %s, but its replacement would be owned by %s, so Kafka could not write to it",
			oldDir.Name(), fsx.UserWithID(oldOwner), fsx.UserWithID(newOwner))
	}
	return nil
}

// removeFlatDir removes a directory that contains only files, if it exists.
func removeFlatDir(fsys fsx.FS, dir string) error {
	entries, err := fsys.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return WrapError("read", err)
	}

	for _, entry := range entries {
		if err := RemoveIfExists(fsys, fsx.Join(dir, entry.Name())); err != nil {
			return err
		}
	}
	return RemoveIfExists(fsys, dir)
}
