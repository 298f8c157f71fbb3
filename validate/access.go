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

// restrict records the authority of a file that can refer to variables and other files.
// Compose files include and override each other, so a restriction applies to all of them.
func (f *finder) restrict(authority fsx.Authority) {
	if authority.Restricted() && !slices.Contains(f.restrictions, authority) {
		f.restrictions = append(f.restrictions, authority)
	}
}

// lookupEnv looks up a variable that a Compose file refers to.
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
		if authority == fileAuthority && !fileAuthority.Shared() {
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

// owner returns the owner of a directory that a Compose file mounts, or -1 if the
// directory does not exist.
func (f *finder) owner(dir string) (uid int, known bool) {
	if !f.isWithinRoots(dir) {
		return 0, false
	}

	info, err := f.fsys.Stat(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return -1, true
	}

	if err != nil || info.Mode().Perm()&0o002 != 0 { // a world-writable directory suits any user
		return 0, false
	}
	return fsx.OwnerOf(info)
}

// isWithinRoots reports whether a file is below one of the roots, after resolving links.
func (f *finder) isWithinRoots(name string) bool {
	resolve := func(p string) string {
		if links, ok := f.fsys.(interface{ EvalSymlinks(string) (string, error) }); ok {
			if followed, err := links.EvalSymlinks(p); err == nil {
				return followed
			}
		}
		return p
	}
	return slices.ContainsFunc(f.roots, func(root string) bool {
		relative, err := filepath.Rel(resolve(root), resolve(name))
		return err == nil && filepath.IsLocal(relative)
	})
}

// withoutPath removes the path from a file system error, because the caller shows the path.
func withoutPath(err error) error {
	var at *fs.PathError
	switch {
	case errors.As(err, &at) && errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("the file is missing or is a broken symbolic link (%w)", at.Err)
	case errors.As(err, &at) && errors.Is(err, fs.ErrPermission):
		return fmt.Errorf("%w; run kraftctl as a user who can read the file", at.Err)
	case errors.As(err, &at):
		return at.Err
	}
	return err
}

var errNotText = errors.New("not a text file")

// readFile reads a text file. If name is [Stdin] and in is not nil, it reads in instead.
func readFile(fsys fsx.FS, in io.Reader, name string) (text []byte, authority fsx.Authority, err error) {
	disk, hasOwners := fsys.(configReader)
	switch {
	case name == Stdin && in != nil:
		text, authority, err = fsx.ReadConfigInput(in, name)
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

// controlBytes is 1 for each byte that text does not contain. A lookup avoids a mispredicted
// branch at the end of each line of a repository.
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
