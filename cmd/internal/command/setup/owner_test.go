package setup

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fsx"
)

func TestParseOwner(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("Windows has no numeric user IDs")
	}

	tests := []struct {
		name    string
		input   string
		wantUID int
		wantGID int
	}{
		{name: "user name", input: "root", wantUID: 0, wantGID: 0},
		{name: "user ID", input: "0", wantUID: 0, wantGID: 0},
		{name: "user name and group ID", input: "root:7", wantUID: 0, wantGID: 7},
		{name: "IDs without an account", input: "123456:654321", wantUID: 123456, wantGID: 654321},
		{name: "no account and no group", input: "123456", wantUID: 123456, wantGID: -1},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			got, err := parseOwner(test.input)
			if err != nil || got.UID != test.wantUID || got.GID != test.wantGID {
				t.Errorf("parseOwner(%q) = %+v, %v; want UID %d and GID %d",
					test.input, got, err, test.wantUID, test.wantGID)
			}
		})
	}
}

func TestParseOwnerRejectsInvalidInput(t *testing.T) {
	for _, input := range []string{"", ":0", "no-such-user", "root:no-such-group", "-1"} {
		if got, err := parseOwner(input); err == nil {
			t.Errorf("parseOwner(%q) = %+v, want an error", input, got)
		}
	}
}

// TestOwned checks that new files and their new parent directories belong to the requested
// owner. Only root can change a file's owner, so other users request their own ID.
func TestOwned(t *testing.T) {
	const otherUID = 4711
	uid := os.Getuid()
	if uid < 0 {
		t.Skip("the platform has no numeric user IDs")
	}
	if uid == 0 {
		uid = otherUID
	}

	disk := fsx.Owned{UID: uid, GID: -1}
	dir := filepath.Join(t.TempDir(), "a", "b")
	if _, err := fsx.MkdirAll(disk, dir, 0o755); err != nil {
		t.Fatal(err)
	}
	file, err := disk.OpenFile(filepath.Join(dir, "f"), os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o644)
	if err != nil {
		t.Fatal(err)
	}
	if err := file.Close(); err != nil {
		t.Fatal(err)
	}

	for _, name := range []string{filepath.Dir(dir), dir, filepath.Join(dir, "f")} {
		info, err := os.Stat(name)
		if err != nil {
			t.Fatal(err)
		}
		if got, ok := fsx.OwnerOf(info); !ok || got != uid {
			t.Errorf("OwnerOf(%s) = %d, %t; want %d", name, got, ok, uid)
		}
	}
}
