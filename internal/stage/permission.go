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

// setOwnerHint sets the hint of err if it is a permission error that a new owner of dir would
// fix. The advice is always about dir itself. The path in the error may be a parent such as
// /var/lib, whose owner must not change.
func setOwnerHint(err error, dir string) {
	failure, ok := errors.AsType[*fault.Error](err)
	if !ok || !errors.Is(err, fs.ErrPermission) {
		return
	}

	user := fsx.User{UID: os.Geteuid(), GID: os.Getegid()}
	if denied, ok := errors.AsType[*fsx.DeniedError](err); ok {
		user = denied.User
	}
	// Root needs no advice. On Windows, which has no user IDs, the ID is negative.
	if user.UID == rootUID || user.UID < 0 {
		return
	}
	if hint := ownerHint(dir, user); hint != "" {
		failure.Hint = hint
	}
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
	if mayBeSystemDirectory(dir) {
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

// mayBeSystemDirectory reports whether dir is one of systemDirectories or cannot be resolved.
func mayBeSystemDirectory(dir string) bool {
	absolute, err := filepath.Abs(dir)
	if err != nil {
		return true
	}
	resolved, err := filepath.EvalSymlinks(absolute)
	return err != nil || slices.Contains(systemDirectories, resolved)
}
