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

// Whichever file a name leads to at the moment, its content comes with its own authority.
func TestReplacedConfigKeepsItsAuthorityAsRoot(t *testing.T) {
	_, hers, _ := asRoot(t)
	name := hers + "/server.properties"
	must(t, errors.Join(
		os.WriteFile(hers+"/root", []byte("root"), 0o644),
		os.WriteFile(hers+"/user", []byte("user"), 0o644),
		os.Chown(hers+"/user", mallory, mallory),
		syscall.Mkfifo(hers+"/pipe", 0o600),
		os.Chown(hers+"/pipe", mallory, mallory),
		os.Link(hers+"/user", name),
	))

	done := make(chan struct{})
	go func() {
		defer close(done)
		for range 1000 {
			for _, next := range []string{"/root", "/pipe", "/user"} {
				if err := errors.Join(os.Link(hers+next, hers+"/next"), os.Rename(hers+"/next", name)); err != nil {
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
			t.Errorf("read %q with the authority %+v", data, authority)
		}
	}
}
