package fsx_test

import (
	"errors"
	"io/fs"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fsx"
)

func TestRenameNewReplacesNothing(t *testing.T) {
	onEachFS(t, func(t *testing.T, fsys fsx.FS, dir string) {
		writeFile(t, fsys, dir+"/a", "ours")
		writeFile(t, fsys, dir+"/b", "theirs")
		err := fsys.RenameNew(dir+"/a", dir+"/b")
		var linkErr *os.LinkError
		namesPaths := errors.As(err, &linkErr) && linkErr.Old == dir+"/a" && linkErr.New == dir+"/b"
		if !errors.Is(err, fs.ErrExist) || !namesPaths {
			t.Errorf("RenameNew onto a file = %v; want a LinkError with ErrExist and both paths", err)
		}
		if data, err := fsys.ReadFile(dir + "/b"); err != nil || string(data) != "theirs" {
			t.Errorf("ReadFile(b) = %q, %v; want %q", data, err, "theirs")
		}

		if err := fsys.RenameNew(dir+"/a", dir+"/c"); err != nil {
			t.Fatal(err)
		}
		if data, err := fsys.ReadFile(dir + "/c"); err != nil || string(data) != "ours" {
			t.Errorf("ReadFile(c) = %q, %v; want %q", data, err, "ours")
		}

		if err := fsys.RenameNew(dir+"/a", dir+"/d"); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("RenameNew of a missing file = %v; want ErrNotExist", err)
		}
	})
}

// Of several concurrent renames to the same name, exactly one succeeds.
func TestRenameNewIsDecidedOnce(t *testing.T) {
	dir := t.TempDir()
	var group sync.WaitGroup
	var mu sync.Mutex
	winner := ""
	for _, name := range strings.Split("abcdefgh", "") {
		writeFile(t, fsx.OS{}, dir+"/"+name, name)
		group.Go(func() {
			err := fsx.OS{}.RenameNew(dir+"/"+name, dir+"/one")
			mu.Lock()
			defer mu.Unlock()
			switch {
			case err == nil && winner == "":
				winner = name
			case err == nil:
				t.Errorf("%s and %s both got the name", winner, name)
			case !errors.Is(err, fs.ErrExist):
				t.Error(err)
			}
		})
	}
	group.Wait()
	if data, err := os.ReadFile(dir + "/one"); err != nil || string(data) != winner {
		t.Errorf("ReadFile(one) = %q, %v; want the winner's content %q", data, err, winner)
	}
}
