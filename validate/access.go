package validate

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"slices"

	"github.com/kraftctl/kraftctl/internal/fsx"
)

// This file controls what a configuration can make the linter read.
//
// The authority of a file stands for the users who could have written it. If root checks a
// Compose file that another user can write, that file must not be able to pull root's
// variables or private files into the report. Such an authority is called a restriction.

// restrict records the authority of a file that can refer to variables and other files.
// Compose files include and override each other, so a restriction applies to all of them.
func (f *finder) restrict(authority fsx.Authority) {
	if authority.Restricted() && !slices.Contains(f.restrictions, authority) {
		f.restrictions = append(f.restrictions, authority)
	}
}

// lookupEnv looks up a variable that a Compose file refers to. Under a restriction, all
// variables appear to be unset.
func (f *finder) lookupEnv(name string) (string, bool) {
	if len(f.restrictions) > 0 {
		f.envWithheld = true
		return "", false
	}
	return f.env(name)
}

// readReferenced reads a file that a Compose file refers to.
func (f *finder) readReferenced(name string) ([]byte, error) {
	if f.env == nil && !f.isWithinRoots(name) {
		return nil, errors.New("the file is outside the given paths; pass --resolve to read it")
	}

	text, fileAuthority, err := readFile(f.fsys, nil, name)
	if err != nil {
		return nil, err
	}

	// Every user who could have written the reference must own the file or be able to read it.
	for _, authority := range f.restrictions {
		ownsFile := authority == fileAuthority && !fileAuthority.Shared()
		if ownsFile {
			continue
		}
		permitted, err := authority.ReadFile(name)
		if err != nil {
			return nil, err
		}
		if !bytes.Equal(permitted, text) {
			return nil, errors.New("the file changed while it was being read")
		}
	}

	f.restrict(fileAuthority)
	f.cover(name)
	return text, nil
}

// missingDirOwner is the owner that [finder.owner] reports for a directory that does not exist.
const missingDirOwner = -1

// owner returns the owner of a directory that a Compose file mounts. ok is false if the
// owner cannot be determined or does not matter.
func (f *finder) owner(dir string) (uid int, ok bool) {
	if !f.isWithinRoots(dir) {
		return 0, false
	}

	info, err := f.fsys.Stat(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return missingDirOwner, true
	}
	if err != nil {
		return 0, false
	}

	const writableByOthers = 0o002
	if info.Mode().Perm()&writableByOthers != 0 {
		return 0, false // the directory suits any user
	}
	return fsx.OwnerOf(info)
}

// isWithinRoots reports whether a file is below one of the roots, after resolving links.
func (f *finder) isWithinRoots(name string) bool {
	return slices.ContainsFunc(f.roots, func(root string) bool {
		relative, err := filepath.Rel(f.resolveLinks(root), f.resolveLinks(name))
		return err == nil && filepath.IsLocal(relative)
	})
}

// resolveLinks returns name with its symbolic links resolved. It returns name unchanged if
// that fails, or if the file system has no links.
func (f *finder) resolveLinks(name string) string {
	resolver, ok := f.fsys.(interface{ EvalSymlinks(string) (string, error) })
	if !ok {
		return name
	}

	resolved, err := resolver.EvalSymlinks(name)
	if err != nil {
		return name
	}
	return resolved
}

// withoutPath removes the path from a file system error, because the caller shows the path.
func withoutPath(err error) error {
	pathErr, ok := errors.AsType[*fs.PathError](err)
	if !ok {
		return err
	}

	switch {
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("the file is missing or is a broken symbolic link (%w)", pathErr.Err)
	case errors.Is(err, fs.ErrPermission):
		return fmt.Errorf("%w; run kraftctl as a user who can read the file", pathErr.Err)
	default:
		return pathErr.Err
	}
}

var errNotText = errors.New("not a text file")

// readFile reads a text file, and returns errNotText for a binary one. If name is [Stdin]
// and stdin is not nil, the text comes from stdin.
func readFile(fsys fsx.FS, stdin io.Reader, name string) (text []byte, authority fsx.Authority, err error) {
	disk, hasOwners := fsys.(configReader)
	switch {
	case name == Stdin && stdin != nil:
		text, authority, err = fsx.ReadConfigInput(stdin, name)
	case hasOwners:
		text, authority, err = disk.ReadConfig(name)
	default:
		text, err = fsys.ReadFile(name)
	}

	if err == nil && isBinary(text) {
		return nil, authority, errNotText
	}
	return text, authority, err
}

// configReader is a file system whose files have owners, such as fsx.OS.
type configReader interface {
	ReadConfig(name string) ([]byte, fsx.Authority, error)
}

// isBinary reports whether more than a tenth of the bytes are control characters. A few
// are tolerated, because Kafka reads them as part of a value.
func isBinary(text []byte) bool {
	control := 0
	for _, b := range text {
		control += int(controlBytes[b])
	}
	return control*10 > len(text)
}

// controlBytes is 1 for each control character that is unusual in text, and 0 for all other
// bytes. isBinary runs on every file of a repository, and the table lets it count without a
// branch, which would be mispredicted at each newline.
var controlBytes = func() (table [256]uint8) {
	for b := range byte(' ') {
		const escape = 0x1b // starts a terminal color sequence
		isSpace := '\t' <= b && b <= '\r'
		if !isSpace && b != escape {
			table[b] = 1
		}
	}
	return table
}()
