package format

import (
	"bytes"
	"errors"
	"io/fs"
	"path/filepath"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/metaprops"
)

// blankHidingFS is a file system in which a blank meta.properties does not exist.
//
// A power failure can leave a meta.properties that is empty or holds only NUL bytes. Kafka
// then fails to start ("node ID not found"), although its tools consider the directory
// formatted. Hiding the file lets [Ensure] format the directory again.
type blankHidingFS struct {
	fsx.FS
}

// ReadFile implements [fsx.FS]. It returns [fs.ErrNotExist] for a blank meta.properties.
func (f blankHidingFS) ReadFile(name string) ([]byte, error) {
	data, err := f.FS.ReadFile(name)
	if err == nil && filepath.Base(name) == metaprops.Name && isBlank(data) {
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	}
	return data, err
}

// Stat implements [fsx.FS]. It returns [fs.ErrNotExist] for a blank meta.properties.
func (f blankHidingFS) Stat(name string) (fs.FileInfo, error) {
	if filepath.Base(name) == metaprops.Name {
		if _, err := f.ReadFile(name); errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
	}
	return f.FS.Stat(name)
}

// isBlank reports whether data consists only of NUL bytes and white space.
func isBlank(data []byte) bool {
	return len(bytes.Trim(data, "\x00 \t\r\n")) == 0
}

// removeBlankProperties removes blank meta.properties files from the given directories.
func removeBlankProperties(fsys fsx.FS, dirs []stage.Work) error {
	for _, work := range dirs {
		name := metaprops.FileIn(work.Dir)
		data, err := fsys.ReadFile(name)
		if err != nil || !isBlank(data) {
			continue // A missing or unreadable file is not known to be blank.
		}
		if err := fsys.Remove(name); err != nil {
			return err
		}
	}
	return nil
}
