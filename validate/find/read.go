package find

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/java"
)

// UTF16Hint is the fix for a file for which [java.IsUTF16] is true.
const UTF16Hint = "save the file as ASCII, or as UTF-8 without a byte order mark; in PowerShell, use " +
	"Set-Content -Encoding ascii instead of >"

var (
	errNotText = errors.New("not a text file")
	errUTF16   = errors.New("the file is encoded as UTF-16; " + UTF16Hint)
	errEmpty   = errors.New("the input is empty; if a command produced it, check whether that command failed")
)

// ReadFile reads a text file, and returns errNotText for a binary one. The authority identifies
// the users who can write to the file; it is the zero value on a file system without owners.
func ReadFile(fsys fsx.Reader, name string) (text []byte, authority fsx.Authority, err error) {
	if disk, hasOwners := fsys.(configReader); hasOwners {
		text, authority, err = disk.ReadConfig(name)
	} else {
		text, err = fsys.ReadFile(name)
	}
	if err == nil {
		text, err = requireText(text)
	}
	return text, authority, err
}

// requireText returns content, or an error if Kafka could not use it as text.
func requireText(content []byte) ([]byte, error) {
	if java.IsUTF16(content) {
		return nil, errUTF16
	}
	if isBinary(content) {
		return nil, errNotText
	}
	return content, nil
}

// isBlank reports whether text has nothing but blank lines, comments and YAML document separators.
func isBlank(text []byte) bool {
	for line := range bytes.Lines(text) {
		line = bytes.TrimSpace(line)
		if len(line) > 0 && line[0] != '#' && string(line) != "---" {
			return false
		}
	}
	return true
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

// readIfRegular reads a file for the second time, which is impossible for a pipe. It returns nil on
// failure, because the first attempt reports the error.
func readIfRegular(fsys fsx.Reader, name string) []byte {
	if info, err := fsys.Stat(name); err != nil || !info.Mode().IsRegular() {
		return nil
	}
	data, _, _ := ReadFile(fsys, name)
	return data
}
