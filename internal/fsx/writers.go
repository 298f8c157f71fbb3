package fsx

import (
	"fmt"
	"io/fs"
	"os"
	"slices"

	"github.com/kraftctl/kraftctl/internal/text"
)

// sharedWrite has the write permissions of the group and of others. With an access control list, the
// group's permission also stands for the named users and groups.
const sharedWrite = 0o022

// UntrustedError reports a file or directory that another user can change.
type UntrustedError struct {
	Name   string
	Reason string // a clause
	Hint   string
}

func (e *UntrustedError) Error() string { return "cannot trust " + e.Name + ", because " + e.Reason }

// CheckWriters applies the rule that ssh has for its configuration. It returns an [*UntrustedError]
// unless only the owner can write the file or directory that info describes, and the owner is root,
// the current user or one of otherOwners. On platforms without user IDs, every file is trusted.
func CheckWriters(name string, info fs.FileInfo, otherOwners ...int) error {
	owner, hasOwner := OwnerOf(info)
	switch {
	case !hasOwner:
		return nil
	case !isTrustedUser(owner, otherOwners):
		return &UntrustedError{
			Name:   name,
			Reason: fmt.Sprintf("user %d owns it", owner),
			Hint: fmt.Sprintf("run kraftctl as that user or, if you trust the content, run as root: chown -R %d %s",
				os.Geteuid(), text.ShellQuote(name)),
		}
	case info.Mode()&sharedWrite != 0:
		return &UntrustedError{
			Name:   name,
			Reason: "other users can write it",
			Hint:   "if you trust the content, run: chmod go-w " + text.ShellQuote(name),
		}
	default:
		return nil
	}
}

func isTrustedUser(uid int, others []int) bool {
	return uid == rootID || uid == os.Geteuid() || slices.Contains(others, uid)
}

// OpenTrusted opens a file that passes [CheckWriters]. It checks the open file, so nobody can replace
// the file between the check and the read.
func OpenTrusted(name string, otherOwners ...int) (*os.File, error) {
	opened, err := OS{}.openRegular(name)
	if err != nil {
		return nil, err
	}

	err = CheckWriters(name, opened.info, otherOwners...)
	if worker := opened.opener.worker; worker != nil && !isTrustedUser(worker.user.UID, otherOwners) {
		err = &UntrustedError{
			Name:   name,
			Reason: fmt.Sprintf("user %d owns a symbolic link in its path", worker.user.UID),
			Hint:   "replace the link with a copy that you own",
		}
	}
	if err != nil {
		_ = opened.file.Close() // nothing was read
		return nil, err
	}
	return opened.file, nil
}
