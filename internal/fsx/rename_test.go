package fsx_test

import (
	"errors"
	"io/fs"
	"os"
	"sync"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fsx"
)

func TestRenameNewMovesAFile(t *testing.T) {
	onEachFS(t, func(t *testing.T, fsys fsx.FS, dir string) {
		from := dir + "/a"
		to := dir + "/b"
		writeFile(t, fsys, from, "ours")

		must(t, fsys.RenameNew(from, to))
		checkContent(t, fsys, to, "ours")

		if err := fsys.RenameNew(from, dir+"/c"); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("RenameNew of the old name = %v; want ErrNotExist", err)
		}
	})
}

func TestRenameNewDoesNotReplace(t *testing.T) {
	onEachFS(t, func(t *testing.T, fsys fsx.FS, dir string) {
		from := dir + "/a"
		to := dir + "/b"
		writeFile(t, fsys, from, "ours")
		writeFile(t, fsys, to, "theirs")

		err := fsys.RenameNew(from, to)
		linkErr, ok := errors.AsType[*os.LinkError](err)
		if !ok || !errors.Is(err, fs.ErrExist) {
			t.Fatalf("RenameNew onto a file = %v; want a LinkError with ErrExist", err)
		}
		if linkErr.Old != from || linkErr.New != to {
			t.Errorf("the error names %s and %s; want %s and %s", linkErr.Old, linkErr.New, from, to)
		}
		checkContent(t, fsys, from, "ours")
		checkContent(t, fsys, to, "theirs")
	})
}

func TestOnlyOneConcurrentRenameNewSucceeds(t *testing.T) {
	dir := t.TempDir()
	target := dir + "/target"

	// Each file contains its own name.
	names := []string{"a", "b", "c", "d", "e", "f", "g", "h"}
	for _, name := range names {
		writeFile(t, fsx.OS{}, dir+"/"+name, name)
	}

	var group sync.WaitGroup
	errs := make([]error, len(names))
	for i, name := range names {
		group.Go(func() { errs[i] = fsx.OS{}.RenameNew(dir+"/"+name, target) })
	}
	group.Wait()

	var winners []string
	for i, err := range errs {
		if err == nil {
			winners = append(winners, names[i])
		} else if !errors.Is(err, fs.ErrExist) {
			t.Errorf("RenameNew of %s = %v; want nil or ErrExist", names[i], err)
		}
	}
	if len(winners) != 1 {
		t.Fatalf("the renames of %q succeeded; want exactly one", winners)
	}
	checkContent(t, fsx.OS{}, target, winners[0])
}
