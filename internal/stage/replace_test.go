package stage_test

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/testkit/crash"
)

// The file that TestReplaceIsAtomic replaces.
const (
	configPath = "/server.properties"
	configMode = 0o640
	oldConfig  = "a=1\n"
	newConfig  = "a=2\n"
)

// Whichever operation fails, the file keeps its mode and has either the old or the new content,
// and no temporary file remains.
func TestReplaceIsAtomic(t *testing.T) {
	for operation := 1; ; operation++ {
		disk := newConfigDisk(t)
		injected := &crash.Fault{Errno: syscall.EIO, At: operation}
		disk.Fault = injected
		err := stage.Replace(disk, configPath, []byte(oldConfig), []byte(newConfig))
		disk.Fault = nil

		failed, wasReached := injected.Failed()
		if !wasReached {
			// Every operation has failed once.
			if err != nil {
				t.Errorf("without a fault: Replace() = %v, want nil", err)
			}
			checkConfig(t, disk, "without a fault", newConfig)
			return
		}

		situation := fmt.Sprintf("fault at %v", failed)
		if err == nil {
			t.Errorf("%s: Replace() = nil, want an error", situation)
		}
		checkConfig(t, disk, situation, oldConfig, newConfig)
	}
}

// newConfigDisk returns a disk on which configPath contains oldConfig.
func newConfigDisk(t *testing.T) *crash.Disk {
	t.Helper()
	disk := crash.New()
	file, err := disk.OpenFile(configPath, os.O_WRONLY|os.O_CREATE, configMode)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := file.Write([]byte(oldConfig)); err != nil {
		t.Fatal(err)
	}
	return disk
}

// checkConfig verifies that configPath is the only file, and that it has its original mode and
// one of wantContents.
func checkConfig(t *testing.T, disk fsx.FS, situation string, wantContents ...string) {
	t.Helper()
	tree := readTree(t, disk, "/")
	if len(tree) != 1 {
		t.Errorf("%s: the disk contains %q, want only %s", situation, tree, configPath)
	}
	if got := tree[configPath]; !slices.Contains(wantContents, got) {
		t.Errorf("%s: content = %q, want one of %q", situation, got, wantContents)
	}

	info, err := disk.Stat(configPath)
	if err != nil {
		t.Fatalf("%s: %v", situation, err)
	}
	if got := info.Mode().Perm(); got != configMode {
		t.Errorf("%s: mode = %o, want %o", situation, got, configMode)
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
