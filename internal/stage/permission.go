package stage

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/text"
)

const rootUID = 0

// withOwnerHint adds advice to a permission error that concerns the directory dir. The
// advice is always about dir itself. The path in the error may be a parent such as
// /var/lib, whose owner must not change. The hint is set in err itself, which is returned.
func withOwnerHint(err error, dir string) error {
	failure, ok := errors.AsType[*fault.Error](err)
	if !ok || !errors.Is(err, fs.ErrPermission) {
		return err
	}

	user := fsx.User{UID: os.Geteuid(), GID: os.Getegid()}
	if denied, ok := errors.AsType[*fsx.DeniedError](err); ok {
		user = denied.User
	}
	// Root needs no advice. On Windows, which has no user IDs, the ID is negative.
	if user.UID == rootUID || user.UID < 0 {
		return err
	}
	if hint := ownerHint(dir, user); hint != "" {
		failure.Hint = hint
	}
	return err
}

// ownerHint returns advice for making user the owner of dir, or "" if that would not help.
func ownerHint(dir string, user fsx.User) string {
	if _, err := os.Lstat(dir); errors.Is(err, fs.ErrNotExist) {
		return fmt.Sprintf("create the directory for %s. As root, run: install -d -o %d -g %d %s",
			user, user.UID, user.GID, text.ShellQuote(dir))
	}

	// The remaining advice is for a directory that root owns, such as a volume that Docker
	// has created.
	info, err := os.Stat(dir)
	if err != nil {
		return ""
	}
	if owner, ok := fsx.OwnerOf(info); !ok || owner != rootUID {
		return ""
	}
	if !isDedicated(dir) {
		return fmt.Sprintf("%s belongs to root and is not used only by Kafka; "+
			"specify a new directory that belongs to %s", dir, user)
	}
	return fmt.Sprintf("%s belongs to root, but kraftctl is running as user %d. As root, run: chown %[2]d %s "+
		"(in Kubernetes, set fsGroup; in Podman, add :U to the volume)", dir, user.UID, text.ShellQuote(dir))
}

// systemDirectories belong to the operating system even when they are empty or unreadable.
var systemDirectories = []string{
	"/", "/boot", "/home", "/media", "/mnt", "/opt", "/root", "/srv", "/var/lib", "/var/opt",
}

// isDedicated reports whether dir is a log directory or an unused directory, so that
// changing its owner does not expose the files of other programs.
func isDedicated(dir string) bool {
	path, err := filepath.Abs(dir)
	if err == nil {
		path, err = filepath.EvalSymlinks(path)
	}
	if err != nil || slices.Contains(systemDirectories, path) {
		return false
	}

	// An unreadable directory counts as empty, because a new volume may be readable only by root.
	entries, _ := fsx.OS{}.ReadDir(dir)
	hasOtherFiles := false
	for _, entry := range entries {
		name := entry.Name()
		switch {
		case name == "meta.properties":
			return true
		case name != lostAndFound && !strings.HasPrefix(name, "."):
			hasOtherFiles = true
		}
	}
	return !hasOtherFiles
}
