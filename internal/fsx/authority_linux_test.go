package fsx_test

import (
	"os"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fsx"
)

func TestReadConfigWaitsForTheWriterOfANamedPipe(t *testing.T) {
	const content = "node.id=1"
	name := filepath.Join(t.TempDir(), "pipe")
	must(t, syscall.Mkfifo(name, 0o600))
	written := make(chan error, 1)
	go func() { written <- os.WriteFile(name, []byte(content), 0o600) }()

	data, authority, err := fsx.ReadConfigOrStream(name)
	if err != nil {
		t.Fatalf("ReadConfigOrStream(%s): %v", name, err)
	}
	if string(data) != content {
		t.Errorf("content = %q; want %q", data, content)
	}
	if authority.Restricted() {
		t.Errorf("authority = %+v; want no restriction", authority)
	}
	must(t, <-written)
}

// While a file is replaced concurrently, its content is always paired with its own authority.
func TestReplacedConfigKeepsItsAuthorityAsRoot(t *testing.T) {
	const (
		rootContent = "root"
		userContent = "user"
	)
	_, userDir, _ := setUpAsRoot(t)
	name := userDir + "/server.properties"
	rootFile := userDir + "/root"
	userFile := userDir + "/user"
	userPipe := userDir + "/pipe"
	must(t, os.WriteFile(rootFile, []byte(rootContent), 0o644))
	must(t, os.WriteFile(userFile, []byte(userContent), 0o644))
	must(t, os.Chown(userFile, otherUID, otherUID))
	must(t, syscall.Mkfifo(userPipe, 0o600))
	must(t, os.Chown(userPipe, otherUID, otherUID))
	must(t, os.Link(userFile, name))

	var finished atomic.Bool
	replaceErr := make(chan error, 1)
	go func() {
		defer finished.Store(true)
		replaceErr <- replaceRepeatedly(name, rootFile, userPipe, userFile)
	}()

	checkRead := func() {
		data, authority, err := fsx.ReadConfigOrStream(name)
		if err != nil {
			return // name is currently the pipe, which root refuses to open
		}
		want := string(data) == userContent
		if got := authority.Restricted(); got != want {
			t.Errorf("read %q with Restricted() = %t; want %t", data, got, want)
		}
	}
	for !finished.Load() {
		checkRead()
	}
	must(t, <-replaceErr)
	checkRead()
}

// replaceRepeatedly atomically replaces name with a hard link to each of files in turn.
func replaceRepeatedly(name string, files ...string) error {
	const rounds = 1000
	next := name + ".next"
	for range rounds {
		for _, file := range files {
			if err := os.Link(file, next); err != nil {
				return err
			}
			if err := os.Rename(next, name); err != nil {
				return err
			}
		}
	}
	return nil
}
