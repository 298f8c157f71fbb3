//go:build unix

package fsx_test

import (
	"os"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fsx"
)

// A user who can write to the parent may replace the directory after it was examined.
func TestHandOverAcceptsOnlyEmptyDirectories(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, dir := range []string{"empty", "mounted/lost+found", "used/orders-0"} {
		must(t, os.MkdirAll(dir, 0o755))
	}
	must(t, os.WriteFile("file", []byte("text"), 0o600))
	must(t, os.Symlink("empty", "link"))

	const unchanged = -1
	disk := fsx.Owned{UID: unchanged, GID: unchanged}
	isAccepted := map[string]bool{"empty": true, "mounted": true, "used": false, "file": false, "link": false}
	for name, want := range isAccepted {
		if err := disk.HandOver(name); (err == nil) != want {
			t.Errorf("HandOver(%s) = %v; want success: %t", name, err, want)
		}
	}
}
