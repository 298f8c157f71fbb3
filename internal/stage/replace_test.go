package stage_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/internal/testkit/crash"
)

// Whichever operation fails, the file keeps its mode and has either the old or the new content,
// and no temporary file remains.
func TestReplaceIsAtomic(t *testing.T) {
	const (
		name       = "/server.properties"
		mode       = 0o640
		oldContent = "a=1\n"
		newContent = "a=2\n"
	)
	for operation := 1; ; operation++ {
		disk := crash.New()
		file, err := disk.OpenFile(name, os.O_WRONLY|os.O_CREATE, mode)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := file.Write([]byte(oldContent)); err != nil {
			t.Fatal(err)
		}

		fault := &crash.Fault{Errno: syscall.EIO, At: operation}
		disk.Fault = fault
		replaceErr := stage.Replace(disk, name, []byte(oldContent), []byte(newContent))
		disk.Fault = nil

		failed, wasReached := fault.Failed()
		if wasReached != (replaceErr != nil) {
			t.Errorf("fault at %v: Replace() = %v, want an error: %t", failed, replaceErr, wasReached)
		}

		tree := readTree(t, disk, "/")
		if len(tree) != 1 {
			t.Errorf("fault at %v: the disk contains %q, want only %s", failed, tree, name)
		}
		wantContents := []string{newContent}
		if replaceErr != nil {
			wantContents = append(wantContents, oldContent)
		}
		if got := tree[name]; !slices.Contains(wantContents, got) {
			t.Errorf("fault at %v: content = %q, want one of %q", failed, got, wantContents)
		}

		info, err := disk.Stat(name)
		if err != nil {
			t.Fatalf("fault at %v: %v", failed, err)
		}
		if got := info.Mode().Perm(); got != mode {
			t.Errorf("fault at %v: mode = %o, want %o", failed, got, mode)
		}

		if !wasReached {
			return // every operation has failed once
		}
	}
}

func TestReplaceRefuses(t *testing.T) {
	const content = "theirs"
	dir := t.TempDir()
	file := filepath.Join(dir, "file")
	link := filepath.Join(dir, "link")
	if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink("file", link); err != nil {
		t.Skipf("cannot create a symbolic link: %v", err)
	}

	tests := []struct{ name, path, before, wantErr string }{
		{
			name:    "content has changed",
			path:    file,
			before:  "ours",
			wantErr: "file " + file + " has changed since it was read; run the command again",
		},
		{
			name:    "symbolic link",
			path:    link,
			before:  content,
			wantErr: "cannot replace " + link + ": not a regular file",
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			err := stage.Replace(fsx.OS{}, test.path, []byte(test.before), []byte("new"))
			if err == nil || err.Error() != test.wantErr {
				t.Errorf("Replace(%s) = %v, want %s", test.path, err, test.wantErr)
			}
			if got, err := os.ReadFile(file); err != nil || string(got) != content {
				t.Errorf("after the refusal, the file contains %q (error: %v), want %q", got, err, content)
			}
		})
	}
}

func TestReplaceMissingFile(t *testing.T) {
	missing := filepath.Join(t.TempDir(), "missing")
	if err := stage.Replace(fsx.OS{}, missing, nil, nil); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("Replace(%s) = %v, want %v", missing, err, fs.ErrNotExist)
	}
}
