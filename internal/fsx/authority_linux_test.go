package fsx_test

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fsx"
)

func TestReadConfigWaitsForTheWriterOfANamedPipe(t *testing.T) {
	name := filepath.Join(t.TempDir(), "pipe")
	must(t, syscall.Mkfifo(name, 0o600))
	written := make(chan error, 1)
	go func() { written <- os.WriteFile(name, []byte("node.id=1"), 0o600) }()

	data, authority, err := fsx.ReadConfigOrStream(name)
	if err != nil || string(data) != "node.id=1" || authority.Restricted() {
		t.Fatalf("ReadConfigOrStream = %q, %+v, %v; want the writer's text without a restriction", data, authority, err)
	}
	must(t, <-written)
}

// While a file is replaced concurrently, its content is always paired with its own authority.
func TestReplacedConfigKeepsItsAuthorityAsRoot(t *testing.T) {
	_, userDir, _ := setUpAsRoot(t)
	name := userDir + "/server.properties"
	must(t, errors.Join(
		os.WriteFile(userDir+"/root", []byte("root"), 0o644),
		os.WriteFile(userDir+"/user", []byte("user"), 0o644),
		os.Chown(userDir+"/user", otherUID, otherUID),
		syscall.Mkfifo(userDir+"/pipe", 0o600),
		os.Chown(userDir+"/pipe", otherUID, otherUID),
		os.Link(userDir+"/user", name),
	))

	done := make(chan struct{})
	go func() {
		defer close(done)
		for range 1000 {
			for _, next := range []string{"/root", "/pipe", "/user"} {
				linkErr := os.Link(userDir+next, userDir+"/next")
				if err := errors.Join(linkErr, os.Rename(userDir+"/next", name)); err != nil {
					t.Error(err)
					return
				}
			}
		}
	}()
	for running := true; running; {
		select {
		case <-done:
			running = false
		default:
		}
		data, authority, err := fsx.ReadConfigOrStream(name)
		if err == nil && authority.Restricted() != (string(data) == "user") {
			t.Errorf("read %q with the authority %+v; want a restriction only for the user's file", data, authority)
		}
	}
}
