package fsx

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"slices"
	"strconv"
	"sync/atomic"

	"github.com/kraftctl/kraftctl/internal/fault"
)

// PermissionHint is the general advice for a permission error; see [PermissionHintFor].
const PermissionHint = "run this command as the user that owns the files (usually kafka)"

// User is a local user account.
type User struct {
	UID, GID int
	Groups   []int // the supplementary groups

	// Reason explains in errors why root acts as this user. It completes the phrase
	// "user 1000, who ...", as in "owns the configuration file".
	Reason string
}

const (
	// rootID is the user ID of root.
	rootID = 0

	// nobodyID is the ID of the user and the group that have no permissions of their own.
	nobodyID = 65534
)

// keepsProcessPermissions is set by [KeepProcessPermissions].
var keepsProcessPermissions atomic.Bool

// KeepProcessPermissions turns off the protections for root for the rest of the process: it
// then never acts as another user, and follows every symbolic link. It is for the drop-ins,
// which must succeed wherever Kafka's tools do.
func KeepProcessPermissions() {
	keepsProcessPermissions.Store(true)
}

// protectsRoot reports whether the process runs as root and must not let other users direct
// its permissions. Every protection for root depends on this function.
func protectsRoot() bool {
	return os.Geteuid() == rootID && !keepsProcessPermissions.Load()
}

// UserWithID returns the user with the given ID, including the user's groups. A user
// without an account gets the group of "nobody".
func UserWithID(uid int) User {
	u := User{UID: uid, GID: nobodyID}
	account, err := user.LookupId(strconv.Itoa(uid))
	if err != nil {
		return u
	}
	if gid, err := strconv.Atoi(account.Gid); err == nil {
		u.GID = gid
	}
	groups, _ := account.GroupIds() // on error, the user merely has fewer permissions
	for _, group := range groups {
		if gid, err := strconv.Atoi(group); err == nil && gid != u.GID {
			u.Groups = append(u.Groups, gid)
		}
	}
	return u
}

// WithReason returns u with the given Reason.
func (u User) WithReason(reason string) User {
	u.Reason = reason
	return u
}

// String returns the user's name, or a text such as "user 1000" if there is no account.
func (u User) String() string {
	if account, err := user.LookupId(strconv.Itoa(u.UID)); err == nil {
		return account.Username
	}
	return fmt.Sprintf("user %d", u.UID)
}

// The permission bits for other users.
const (
	otherRead  fs.FileMode = 0o4
	otherWrite fs.FileMode = 0o2
)

// CanRead reports whether the permission bits of a file allow u to read it. Access control lists
// are ignored.
func (u User) CanRead(info fs.FileInfo) bool { return u.hasPermissions(info, otherRead) }

// CanModify is like [User.CanRead], but requires the permission to write as well.
func (u User) CanModify(info fs.FileInfo) bool { return u.hasPermissions(info, otherRead|otherWrite) }

func (u User) hasPermissions(info fs.FileInfo, needed fs.FileMode) bool {
	const (
		ownerShift = 6
		groupShift = 3
	)

	owner, hasOwner := OwnerOf(info)
	if !hasOwner || u.UID == rootID {
		return true
	}

	// Move the bits that apply to u to the position of the bits for other users.
	granted := info.Mode().Perm()
	group := GroupOf(info)
	switch {
	case owner == u.UID:
		granted >>= ownerShift
	case group == u.GID || slices.Contains(u.Groups, group):
		granted >>= groupShift
	}
	return granted&needed == needed
}

// wrapPermissionError wraps a permission error in a [*DeniedError] that names u. It returns
// other errors unchanged.
func (u User) wrapPermissionError(err error) error {
	if !errors.Is(err, fs.ErrPermission) {
		return err
	}

	// Callers look for a PathError, so keep it outermost and wrap only its cause.
	if pathErr, ok := errors.AsType[*fs.PathError](err); ok {
		return &fs.PathError{Op: pathErr.Op, Path: pathErr.Path, Err: u.wrapPermissionError(pathErr.Err)}
	}
	return &DeniedError{User: u, Err: err}
}

// DeniedError reports that root acted with the permissions of another user, and that those
// were not sufficient.
type DeniedError struct {
	User User
	Err  error
}

func (e *DeniedError) Error() string {
	who := e.User.String()
	if e.User.Reason != "" {
		who += ", who " + e.User.Reason
	}
	return fmt.Sprintf("%v for %s (kraftctl runs as root, but uses the permissions of %s)", e.Err, e.User, who)
}

func (e *DeniedError) hint() string {
	return fmt.Sprintf("give %[1]s access to the path and its parent directories, or use a path that %[1]s can access",
		e.User)
}

func (e *DeniedError) Unwrap() error { return e.Err }

// As makes the error a failure with a hint; see [fault.As].
func (e *DeniedError) As(target any) bool {
	return fault.As(target, fault.Failure, e, e.hint())
}

// PermissionHintFor returns the advice for the permission error err. If root already acted
// as another user, running the command as that user would not help.
func PermissionHintFor(err error) string {
	if denied, ok := errors.AsType[*DeniedError](err); ok {
		return denied.hint()
	}
	return PermissionHint
}
