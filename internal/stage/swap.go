package stage

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"slices"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
)

// Swap replaces a directory in the log directory of a node, such as that of its metadata log. A node does not start without Guard, and so
// never on a half of it:
//
//	DIR/NEXT/a …             written and synced; a node ignores the name
//	DIR/GUARD → DIR/HELD     from here on no node starts
//	DIR/NAME  → DIR/BEFORE   which stays
//	DIR/NEXT  → DIR/NAME
//	DIR/HELD  → DIR/GUARD    done
//
// What is there shows which of the steps is next, so that the same Swap, run again, finishes what a crash has interrupted.
//
// The new directory gets the permissions of the old one, and must belong to the same user: the node writes it. Without an old one only its owner
// may read it.
type Swap struct {
	// Dir is the log directory, Name the directory in it to be replaced; there may be none yet.
	Dir, Name string
	// Guard is the file without which no node starts, Held its name while the work is not finished.
	Guard, Held string
	// Next and Before are names that a node ignores: of the new directory until it is whole, and of the old one from then on.
	Next, Before string
	Files        []File // what the new directory holds, and no directories
}

// Run does all of it, or says what is in the way: *fsx.LockedError and *fsx.HeldError for others at work, ErrExists for an old directory
// that would get the name of another, or what cannot be written. After an error the node starts as before, or not at all; running it again goes on.
func (s *Swap) Run(ctx context.Context, fsys fsx.FS) error {
	var held locks
	defer held.release()
	if err := held.take(fsys, s.Dir); err != nil {
		return err
	}
	guard, aside := fsx.Join(s.Dir, s.Guard), fsx.Join(s.Dir, s.Held)
	name, next, before := fsx.Join(s.Dir, s.Name), fsx.Join(s.Dir, s.Next), fsx.Join(s.Dir, s.Before)
	begun, done := there(fsys, aside), s.in(fsys, name)
	switch {
	case begun && there(fsys, guard):
		return fault.New(fault.Conflict, "if Kafka has not run on this directory since it was formatted, move "+
			guard+" elsewhere and run the same command again",
			"%s was formatted while its %s was being replaced", s.Dir, s.Name)
	case !begun && !there(fsys, guard):
		return cannot("find", guard, fs.ErrNotExist)
	case done && !begun:
		return nil
	case !done && there(fsys, name) && there(fsys, before):
		return exists(before)
	}
	// What is there behind a held guard was durable before.
	if !done && !(begun && s.in(fsys, next)) {
		if err := s.prepare(ctx, fsys, next); err != nil {
			return err
		}
	}
	if err := interrupted(ctx, name); err != nil {
		return err
	}
	for _, move := range []struct {
		left     bool
		from, to string
	}{{!begun, guard, aside}, {!done && there(fsys, name), name, before}, {!done, next, name}, {true, aside, guard}} {
		if move.left {
			if err := s.move(fsys, move.from, move.to); err != nil {
				return err
			}
		}
	}
	return nil
}

// PutAside gives the old directory its other name, and puts nothing in its place. Errors are those of Run.
func (s *Swap) PutAside(fsys fsx.FS) error {
	var held locks
	defer held.release()
	if err := held.take(fsys, s.Dir); err != nil {
		return err
	}
	return s.move(fsys, fsx.Join(s.Dir, s.Name), fsx.Join(s.Dir, s.Before))
}

func (s *Swap) move(fsys fsx.FS, from, to string) error {
	if err := rename(fsys.RenameNew, from, to); err != nil {
		return err
	}
	return syncDirs(fsys, s.Dir)
}

func there(fsys fsx.FS, name string) bool {
	_, err := fsys.Lstat(name)
	return !errors.Is(err, fs.ErrNotExist)
}

// in reports whether a directory holds the files, and nothing else.
func (s *Swap) in(fsys fsx.FS, dir string) bool {
	entries, err := fsys.ReadDir(dir)
	return err == nil && len(entries) == len(s.Files) && !slices.ContainsFunc(s.Files, func(f File) bool { return !f.at(fsys, fsx.Join(dir, f.Path)) })
}

// at reports whether the file at a path has the content of f.
func (f *File) at(fsys fsx.FS, path string) bool {
	if info, err := fsys.Lstat(path); err != nil || !info.Mode().IsRegular() || info.Size() != f.Size {
		return false
	}
	_, sum, err := Copy(io.Discard, func() (io.ReadCloser, error) { return fsys.Open(path) })
	return err == nil && sum == f.SHA256
}

// prepare makes the new directory under the name that a node ignores. What an interrupted run left of it is written again; when the disk is
// full, nothing of it stays.
func (s *Swap) prepare(ctx context.Context, fsys fsx.FS, next string) (err error) {
	if err := clear(fsys, next); err != nil {
		return err
	}
	perm, old := fs.FileMode(0o700), s.old(fsys)
	if old != nil {
		perm |= old.Mode().Perm()
	}
	if err := fsys.Mkdir(next, perm); err != nil {
		return Failed("create the directory", err)
	}
	defer func() {
		if err != nil {
			_ = clear(fsys, next) // what cannot be removed is removed by the next run
		}
	}()
	if err := sameOwner(fsys, old, next); err != nil {
		return err
	}
	for _, file := range s.Files {
		file.Mode = perm &^ 0o111
		if err := file.create(ctx, fsys, fsx.Join(next, file.Path), fsx.Join(fsx.Join(s.Dir, s.Name), file.Path)); err != nil {
			return err
		}
	}
	return syncDirs(fsys, next, s.Dir)
}

// old returns the directory to be replaced, under either name; nil when there is none.
func (s *Swap) old(fsys fsx.FS) fs.FileInfo {
	for _, name := range []string{s.Name, s.Before} {
		if info, err := fsys.Lstat(fsx.Join(s.Dir, name)); err == nil {
			return info
		}
	}
	return nil
}

// sameOwner refuses a new directory of another user than the old one: the node could not write it.
func sameOwner(fsys fsx.FS, old fs.FileInfo, next string) error {
	if old == nil {
		return nil
	}
	info, err := fsys.Lstat(next)
	if err != nil {
		return Failed("access", err)
	}
	want, _ := fsx.OwnerOf(old)
	if is, ok := fsx.OwnerOf(info); ok && is != want {
		return fault.New(fault.Failure, "run this command as "+fsx.UserWithID(want).String()+", or as root",
			"%s is owned by %s, but its replacement would be owned by %s, so Kafka could not write to it",
			old.Name(), fsx.UserWithID(want), fsx.UserWithID(is))
	}
	return nil
}

func clear(fsys fsx.FS, dir string) error {
	entries, err := fsys.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return Failed("read", err)
	}
	for _, e := range entries {
		if err := RemoveIfThere(fsys, fsx.Join(dir, e.Name())); err != nil {
			return err
		}
	}
	return RemoveIfThere(fsys, dir)
}
