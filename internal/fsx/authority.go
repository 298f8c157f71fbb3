package fsx

import (
	"errors"
	"io"
	"io/fs"
	"os"

	"github.com/kraftctl/kraftctl/internal/fault"
)

// An Authority determines whose permissions apply to the files and environment
// variables that a configuration file refers to. Whoever can write the configuration
// chooses those references, so root must not follow them with more permissions than
// that user has.
//
// The zero value stands for the permissions of the current process. It applies when
// kraftctl does not run as root, and to a file that only root can write.
type Authority struct {
	// owner is the ID of the user who owns the file or a symbolic link in its path. It is
	// rootID unless root acts for another user.
	owner  int
	reason string // why owner was chosen; see User.Reason

	// shared is set if root owns the file, but other users can write it. group is then the
	// ID of a group whose permissions all of those users have.
	shared bool
	group  int
}

// ErrSharedConfig reports that root did not read a file because other users can write
// the configuration that refers to the file.
var ErrSharedConfig = errors.New(
	"kraftctl does not use root's permissions for a configuration file that other users can modify")

// SharedConfigHint is the advice for ErrSharedConfig.
const SharedConfigHint = "remove the configuration file's group and other write permissions (chmod go-w), " +
	"or run the command as the Kafka user"

// Restricted reports whether a user other than root can write the configuration. Root's
// environment variables must not be used for such a configuration.
func (a Authority) Restricted() bool { return a != Authority{} }

// Shared reports whether root owns the configuration but other users can write it.
func (a Authority) Shared() bool { return a.shared }

// User returns the name of the configuration's owner if root acts for that user, and ""
// otherwise.
func (a Authority) User() string {
	if a.owner == rootID {
		return ""
	}
	return User{UID: a.owner}.String()
}

// Disk returns the file system with the permissions of the configuration's owner. It is
// for the node's log directories; see ReadFile for other files.
func (a Authority) Disk() (OS, error) {
	if a.owner == rootID {
		return OS{}, nil
	}
	return As(UserWithID(a.owner).WithReason(a.reason))
}

// ReadFile reads a file that the configuration refers to. For a shared configuration, it
// reads only what all of the configuration's writers can read, and otherwise returns an
// error that wraps ErrSharedConfig.
func (a Authority) ReadFile(name string) ([]byte, error) {
	if a.shared {
		return readAsGroup(a.group, name)
	}
	disk, err := a.Disk()
	if err != nil {
		return nil, err
	}
	return disk.ReadFile(name)
}

// readAsGroup reads a file as a user who has only the permissions of the group gid.
func readAsGroup(gid int, name string) ([]byte, error) {
	disk, err := As(User{UID: nobodyID, GID: gid})
	if err != nil {
		// Root cannot switch to that user, so the file is treated as unreadable.
		return nil, sharedConfigError(name)
	}
	data, err := disk.ReadFile(name)
	if errors.Is(err, fs.ErrPermission) {
		return nil, sharedConfigError(name)
	}
	return data, err
}

func sharedConfigError(name string) error {
	return fault.New(fault.Usage, SharedConfigHint, "cannot read %s: %w", name, ErrSharedConfig)
}

// ReadConfig reads a regular file and returns the authority for its references. The
// content and the authority come from the same descriptor, so replacing the file cannot
// combine one user's content with another user's permissions.
func (o OS) ReadConfig(name string) ([]byte, Authority, error) {
	opened, err := o.openRegular(name)
	if err != nil {
		return nil, Authority{}, err
	}
	defer opened.file.Close()
	return readConfig(opened.file, opened.opener, name)
}

// ReadConfigOrStream is like [OS.ReadConfig], but also accepts what [OpenStream] accepts.
func ReadConfigOrStream(name string) ([]byte, Authority, error) {
	file, opener, err := openFileOrStream(name)
	if err != nil {
		return nil, Authority{}, err
	}
	defer file.Close()
	return readConfig(file, opener, name)
}

// ReadConfigInput reads a configuration from standard input. Input that is redirected from
// a file has the authority of that file. The caller is responsible for what a pipe carries.
func ReadConfigInput(in io.Reader, name string) ([]byte, Authority, error) {
	if file, ok := in.(*os.File); ok {
		info, err := file.Stat()
		if err != nil {
			return nil, Authority{}, err
		}
		if info.Mode().IsRegular() {
			return readConfig(file, OS{}, name)
		}
	}
	data, err := ReadAll(in, name)
	return data, Authority{}, err
}

// readConfig returns the content and the authority of a file that was opened through opener.
func readConfig(file *os.File, opener OS, name string) ([]byte, Authority, error) {
	info, err := file.Stat()
	if err != nil {
		return nil, Authority{}, err
	}
	authority := authorityOf(file, info, opener)
	data, err := ReadAll(file, name)
	return data, authority, err
}

// authorityOf returns the authority of a file that was opened through opener.
func authorityOf(file *os.File, info fs.FileInfo, opener OS) Authority {
	owner, hasOwner := OwnerOf(info)
	if !protectsRoot() || !hasOwner {
		return Authority{}
	}

	// The opener acts for another user if the path led through a symbolic link of that user.
	if opener.worker != nil {
		return Authority{owner: opener.worker.user.UID, reason: "controls the path to the configuration file"}
	}
	if owner != rootID {
		return Authority{owner: owner, reason: "owns the configuration file"}
	}

	// Root owns the file, so the authority depends on who else can write it.
	switch {
	case info.Mode()&sharedWrite == 0:
		return Authority{}
	case info.Mode()&otherWrite != 0 || hasACL(file):
		// With an access control list, the group bits are the mask for the named users and
		// groups, which need not belong to the file's group.
		return Authority{shared: true, group: nobodyID}
	default:
		return Authority{shared: true, group: GroupOf(info)}
	}
}
