package source_test

import (
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"testing"

	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/internal/fsx"
)

// TestIsInUseNeverFailsAStart takes the lock again and again, as a starting node does, while
// IsInUse examines the directory.
func TestIsInUseNeverFailsAStart(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("the locks of one process exclude each other only on Linux")
	}
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, fsx.NodeLockName), nil, 0o600); err != nil {
		t.Fatal(err)
	}

	done := make(chan struct{})
	var examiner sync.WaitGroup
	defer examiner.Wait()
	examiner.Go(func() {
		defer close(done)
		for range 20_000 {
			if _, err := source.IsInUse(withoutProcesses{}, dir); err != nil {
				t.Errorf("IsInUse() = %v, want no error", err)
				return
			}
		}
	})

	for {
		select {
		case <-done:
			return
		default:
		}
		lock, err := fsx.OS{}.LockNode(dir)
		if err != nil {
			t.Fatalf("the node cannot take its lock: %v", err)
		}
		if err := lock.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// withoutProcesses skips the slow search for processes, which begins with Stat.
type withoutProcesses struct{ fsx.OS }

func (withoutProcesses) Stat(string) (os.FileInfo, error) { return nil, os.ErrPermission }
