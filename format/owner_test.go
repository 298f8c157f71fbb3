package format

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
		{name: "no account and no group", input: "123456", wantUID: 123456, wantGID: unchangedGID},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			got, err := parseOwner(test.input)
			if err != nil {
				t.Fatalf("parseOwner(%q) failed: %v", test.input, err)
			}
			want := fsx.Owned{UID: test.wantUID, GID: test.wantGID}
			if got != want {
				t.Errorf("parseOwner(%q) = %+v, want %+v", test.input, got, want)
			}
		})
	}
}

func TestParseOwnerRejectsInvalidInput(t *testing.T) {
	tests := []struct {
		name  string
		input string
	}{
		{name: "empty", input: ""},
		{name: "group without user", input: ":0"},
		{name: "unknown user", input: "no-such-user"},
		{name: "unknown group", input: "root:no-such-group"},
		{name: "negative user ID", input: "-1"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if got, err := parseOwner(test.input); err == nil {
				t.Errorf("parseOwner(%q) = %+v, want an error", test.input, got)
			}
		})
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

	disk := fsx.Owned{UID: uid, GID: unchangedGID}
	dir := filepath.Join(t.TempDir(), "a", "b")
	if _, err := fsx.MkdirAll(disk, dir, 0o755); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(dir, "f")
	file, err := disk.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o644)
	if err != nil {
		t.Fatal(err)
	}
	if err := file.Close(); err != nil {
		t.Fatal(err)
	}

	for _, name := range []string{filepath.Dir(dir), dir, path} {
		info, err := os.Stat(name)
		if err != nil {
			t.Fatal(err)
		}
		if got, ok := fsx.OwnerOf(info); !ok || got != uid {
			t.Errorf("OwnerOf(%s) = %d, %t; want %d", name, got, ok, uid)
		}
	}
}
