package stage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
	"syscall"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/text"
)

// Make does the work on one or several directories, all or nothing for each, in three passes over all of them:
//
//   - look: every directory is locked and examined, so that what can be known to fail fails before anything is written;
//   - prepare: every file is written under a temporary name and synced, so that a full disk shows before the first directory is done;
//   - commit, one directory after the other: the files get their names, the last one when all others are durable.
//
// An error, or the end of ctx, takes back what was done to a directory that is not finished. Errors are those of Check, *fsx.LockedError when another run
// is at work on a directory, those of writing and one for content that is not what was planned. They name the directories that were finished or could not be left as they were.
func Make(ctx context.Context, fsys fsx.FS, work ...Work) error {
	dirs := make([]*directory, len(work))
	for i, w := range work {
		dirs[i] = newDirectory(ctx, fsys, w)
		defer dirs[i].locks.release()
	}
	for _, pass := range []func(*directory) error{(*directory).look, (*directory).prepare, (*directory).commit} {
		for _, d := range dirs {
			err := interrupted(ctx, d.Dir)
			if err == nil {
				err = pass(d)
			}
			if err != nil {
				return abandon(dirs, err)
			}
		}
	}
	return nil
}

// abandon takes back what was not finished. The error says which directories are not as they were.
func abandon(dirs []*directory, cause error) error {
	var done, undone, left []string
	for _, d := range slices.Backward(dirs) {
		if !d.done && !d.undo() {
			left = append(left, d.Dir)
		}
	}
	for _, d := range dirs {
		if d.done {
			done = append(done, d.Dir)
		} else {
			undone = append(undone, d.Dir)
		}
	}
	more := ""
	if len(done) > 0 {
		more = fmt.Sprintf("; completed: %s; not completed: %s", strings.Join(done, ", "), strings.Join(undone, ", "))
	}
	if len(left) > 0 {
		more += "; incomplete files remain in " + strings.Join(left, ", ")
	}
	if more == "" {
		return cause
	}
	reason := &fault.Error{Code: fault.Failure, Hint: tryAgain}
	errors.As(cause, &reason)
	return fault.New(reason.Code, reason.Hint, "%w%s", cause, more)
}

type directory struct {
	Work
	ctx  context.Context
	fsys fsx.FS
	// last is the file that makes the directory what it is. Its temporary name, the mark, is there before any other file and until all
	// others are durable, and so says that the directory is unfinished.
	last   File
	others []File
	mark   string

	locks locks
	begun bool // an interrupted run left files here, with its mark
	// undos take back what was done, the last one first. One that fails stops the others, which it may depend on.
	undos []func() error
	done  bool
}

func newDirectory(ctx context.Context, fsys fsx.FS, work Work) *directory {
	at := len(work.Files) - 1
	d := &directory{Work: work, ctx: ctx, fsys: fsys, last: work.Files[at], others: work.Files[:at]}
	d.mark = d.temp(d.last)
	return d
}

func (d *directory) undo() bool {
	for _, undo := range slices.Backward(d.undos) {
		if undo() != nil {
			return false
		}
	}
	return true
}

// locks keep other runs, and the node, away from a log directory.
type locks []io.Closer

func (l *locks) take(fsys fsx.FS, dir string) error {
	for _, take := range []func(string) (io.Closer, error){fsys.LockDir, fsys.LockNode} {
		lock, err := take(dir)
		if err != nil {
			return Failed("lock", err)
		}
		*l = append(*l, lock)
	}
	return nil
}

// release lets go of the directory. A lock that cannot be released goes with the process.
func (l *locks) release() {
	for _, lock := range *l {
		_ = lock.Close()
	}
	*l = nil
}

func (d *directory) path(name string) string {
	if name == "." {
		return d.Dir
	}
	return fsx.Join(d.Dir, name)
}

func (d *directory) temp(file File) string { return d.path(file.Path) + cmp.Or(d.Temp, partSuffix) }

// directoryAttempts bounds how often a directory that others create and remove at the same time is tried for.
const directoryAttempts = 5

// makeDir makes a directory durably and, when it is the first, locks it.
func (d *directory) makeDir(name string) error {
	perm := fs.FileMode(0o777)
	if d.Alone && name == d.Dir {
		perm = 0o700
	}
	for attempt := 1; ; attempt++ {
		created, err := fsx.MkdirAll(d.fsys, name, perm)
		for _, made := range created {
			d.undos = append(d.undos, func() error {
				_ = d.fsys.Remove(made) // others may have begun to use it
				return nil
			})
		}
		if err == nil {
			err = d.enter()
		}
		if err == nil {
			return syncParents(d.fsys, created)
		}
		if !errors.Is(err, fs.ErrNotExist) || attempt == directoryAttempts {
			return Failed("create the directory", err)
		}
	}
}

// syncParents makes new directories durable in theirs. A parent one may write to but not read cannot be synced.
func syncParents(fsys fsx.FS, created []string) error {
	for _, dir := range created {
		if err := syncDirs(fsys, fsx.Parent(dir)); err != nil && !errors.Is(err, fs.ErrPermission) {
			return err
		}
	}
	return nil
}

// prepare makes the directories, and writes all files under temporary names and the reports.
func (d *directory) prepare() error {
	if err := d.makeDir(d.Dir); err != nil {
		return err
	}
	if err := d.begin(); err != nil {
		return err
	}
	for _, file := range d.others {
		if err := d.makeDir(fsx.Parent(d.path(file.Path))); err != nil {
			return err
		}
		if err := d.write(d.temp(file), file); err != nil {
			return err
		}
	}
	for _, report := range d.Reports {
		if err := d.makeDir(fsx.Parent(report.Path)); err != nil {
			return err
		}
		placed, err := putReport(d.ctx, d.fsys, report, d.begun)
		if placed {
			d.undos = append(d.undos, func() error {
				return errors.Join(RemoveIfThere(d.fsys, report.Path), d.fsys.SyncDir(fsx.Parent(report.Path)))
			})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// begin writes the last file first, as the mark. The mark of an interrupted run is replaced in one step, and stays when this run fails too.
func (d *directory) begin() error {
	next := d.mark + partSuffix
	if err := d.write(next, d.last); err != nil {
		return err
	}
	if err := rename(d.fsys.Rename, next, d.mark); err != nil {
		return err
	}
	if !d.begun {
		d.undos = append(d.undos, func() error {
			if err := d.fsys.SyncDir(d.Dir); err != nil { // what it marked is gone for good
				return err
			}
			return d.fsys.Remove(d.mark)
		})
	}
	return syncDirs(d.fsys, d.Dir)
}

func (d *directory) write(temp string, file File) error {
	remove := func() error { return RemoveIfThere(d.fsys, temp) }
	if err := remove(); err != nil {
		return err
	}
	d.undos = append(d.undos, remove)
	return file.create(d.ctx, d.fsys, temp, d.path(file.Path))
}

func (d *directory) commit() error {
	dirs := []string{d.Dir}
	for _, file := range d.others {
		if err := d.place(file, file.Replace || d.begun); err != nil {
			return err
		}
		dirs = append(dirs, d.path(path.Dir(file.Path)))
	}
	slices.Sort(dirs)
	slices.Reverse(dirs)
	if err := syncDirs(d.fsys, slices.Compact(dirs)...); err != nil {
		return err
	}
	// Until it is certain that the last file is gone again, the others must stay: a power cut may bring it back.
	d.undos = append(d.undos, func() error { return d.fsys.SyncDir(d.Dir) })
	if err := d.place(d.last, d.leadsNowhere(d.last)); err != nil {
		return err
	}
	if err := syncDirs(d.fsys, d.Dir); err != nil {
		return err
	}
	d.done = true
	for _, file := range d.Files {
		if err := RemoveIfThere(d.fsys, d.path(file.Path)+replacedSuffix); err != nil {
			return err
		}
	}
	return nil
}

// place gives a temporary file its name, after moving away what has it if that may be replaced.
func (d *directory) place(file File, replace bool) error {
	name := d.path(file.Path)
	if replace {
		if err := RemoveIfThere(d.fsys, name+replacedSuffix); err != nil {
			return err
		}
		if err := d.move(name, name+replacedSuffix); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return d.move(d.temp(file), name)
}

func (d *directory) move(from, to string) error {
	if err := rename(d.fsys.RenameNew, from, to); err != nil {
		return err
	}
	d.undos = append(d.undos, func() error { return d.fsys.Rename(to, from) })
	return nil
}

// lostAndFound is the directory that mkfs puts into the root of a file system.
const lostAndFound = "lost+found"

// Check says, without writing, why Make would refuse the work: ErrExists, *fsx.HeldError, or what cannot be read or
// written.
func Check(fsys fsx.FS, work Work) error {
	d := newDirectory(context.Background(), fsys, work)
	defer d.locks.release()
	return d.look()
}

func (d *directory) look() error {
	info, err := d.fsys.Stat(d.Dir)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		err = canEnter(d.fsys, d.Dir)
	case err != nil:
		err = Failed("access", err)
	case !info.IsDir():
		err = exists(d.Dir)
	default:
		if err = d.enter(); errors.Is(err, fs.ErrNotExist) {
			err = nil // another run that gave up has just removed the directory it created; prepare creates it again
		}
	}
	err = withOwnerHint(err, d.Dir)
	for _, report := range d.Reports {
		if err == nil {
			err = isFree(d.fsys, report.Path, d.begun)
		}
		if err == nil {
			err = canEnter(d.fsys, fsx.Parent(report.Path))
		}
	}
	return err
}

// enter locks the directory once it exists, for other runs and for a Kafka node, and makes sure that nothing there is in the way.
func (d *directory) enter() error {
	if d.locks != nil {
		return nil
	}
	if err := d.fsys.Writable(d.Dir); err != nil {
		return Failed("write to the directory", err)
	}
	err := d.locks.take(d.fsys, d.Dir)
	if errors.As(err, new(*fsx.LockedError)) {
		d.undos = nil // the directory is the other run's, and not ours to remove
	}
	if err == nil {
		err = d.examine()
	}
	if err != nil {
		d.locks.release()
	}
	return err
}

// examine finds out how far an interrupted run has come, and what stands in the way.
func (d *directory) examine() error {
	_, err := d.fsys.Lstat(d.mark)
	d.begun = err == nil
	if d.Alone {
		switch strange, err := d.strangers("."); {
		case err != nil:
			return err
		case len(strange) > 0 && d.begun:
			return fault.New(fault.Conflict, "move those files away and run the same command again, or remove the directory",
				"directory %q is left over from an interrupted run and contains unexpected files: %s",
				d.Dir, text.Some(strange))
		case len(strange) > 0:
			return fault.New(fault.Conflict, "specify an empty or new directory",
				"directory %q is not empty: it contains %s", d.Dir, text.Some(strange))
		}
	}
	for i, file := range d.Files {
		name := d.path(file.Path)
		if info, err := d.fsys.Lstat(d.temp(file)); err == nil && info.IsDir() {
			return cannot("create", d.temp(file), syscall.EISDIR)
		}
		info, err := d.fsys.Lstat(name)
		last := i == len(d.Files)-1
		switch {
		case errors.Is(err, fs.ErrNotExist):
		case err != nil:
			return Failed("access", err)
		case info.IsDir():
			return cannot("create", name, syscall.EISDIR)
		case last && !d.leadsNowhere(file) || !file.Replace && !d.begun:
			return exists(name)
		}
	}
	return nil
}

// leadsNowhere reports whether a file that may be replaced is a link to nothing, or not there.
func (d *directory) leadsNowhere(file File) bool {
	_, err := d.fsys.Stat(d.path(file.Path))
	return file.Replace && errors.Is(err, fs.ErrNotExist)
}

// strangers returns the entries below dir that no run of this work has made.
func (d *directory) strangers(dir string) ([]string, error) {
	list, err := d.fsys.ReadDir(d.path(dir))
	if err != nil {
		return nil, Failed("read", err)
	}
	var strange []string
	for _, entry := range list {
		name := path.Join(dir, entry.Name())
		made, _, temporary := strings.Cut(name, ownSuffix)
		switch {
		case entry.IsDir() && name == lostAndFound:
		case (d.begun || temporary) && slices.ContainsFunc(d.Files, func(f File) bool { return f.Path == made }):
		case d.begun && slices.ContainsFunc(d.Files, func(f File) bool { return strings.HasPrefix(f.Path, name+"/") }):
			inner, err := d.strangers(name)
			if err != nil {
				return nil, err
			}
			strange = append(strange, inner...)
		default:
			strange = append(strange, name)
		}
	}
	return strange, nil
}
