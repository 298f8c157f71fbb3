package find

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/validate/filekind"
)

var (
	errNotText = errors.New("not a text file, or UTF-16 without a byte order mark")
	errEmpty   = errors.New("the input is empty; if a command produced it, check whether that command failed")

	// ErrUTF16 is the error for a file in UTF-16 whose reader, such as Kafka, does not decode it.
	ErrUTF16 = errors.New("the file is encoded as UTF-16")
)

// ReadFile reads a file without decoding it. The authority identifies the users who can write to
// the file; it is the zero value on a file system without owners.
func ReadFile(fsys fsx.Reader, name string) (content []byte, authority fsx.Authority, err error) {
	if disk, hasOwners := fsys.(configReader); hasOwners {
		return disk.ReadConfig(name)
	}
	content, err = fsys.ReadFile(name)
	return content, authority, err
}

// decode returns the text of a file whose reader accepts a byte order mark, as Compose and kubectl do
// in YAML.
func decode(content []byte) ([]byte, error) {
	decoded := text.Decode(content)
	if text.IsBinary(decoded) {
		return nil, errNotText
	}
	return decoded, nil
}

// requireUndecodedText returns an error unless content is text to a reader that does not decode it.
func requireUndecodedText(content []byte) error {
	if !text.IsBinary(content) {
		return nil
	}
	if _, err := decode(content); err != nil {
		return err
	}
	return ErrUTF16
}

// RequireProperties returns an error if Kafka finds no settings in content because it is binary or
// UTF-16. A node does start if only some lines are, as after >> in PowerShell.
func RequireProperties(content []byte) error {
	if err := requireUndecodedText(content); err != nil && !filekind.IsNodeConfig(content) {
		return err
	}
	return nil
}

// setText sets the text of a file whose format is known.
func (f *inputFile) setText(content []byte) {
	switch f.format {
	case metaFormat:
		f.text = content
	case propertiesFormat:
		f.err = RequireProperties(content)
		if f.err == nil {
			f.text = content
		}
	default:
		f.text, f.err = decode(content)
	}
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

// withoutPath removes the path from a file system error, because the caller shows the path. It adds
// the fix for the usual errors.
func withoutPath(err error) error {
	if errors.Is(err, ErrUTF16) {
		return fmt.Errorf("%w; %s", err, java.NULBytes.Hint())
	}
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

// readIfRegular reads and decodes a file for the second time, which is impossible for a pipe. It returns
// nil on failure, because the first attempt reports the error.
func readIfRegular(fsys fsx.Reader, name string) []byte {
	if info, err := fsys.Stat(name); err != nil || !info.Mode().IsRegular() {
		return nil
	}
	content, _, err := ReadFile(fsys, name)
	if err != nil {
		return nil
	}
	decoded, _ := decode(content)
	return decoded
}
