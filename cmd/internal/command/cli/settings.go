package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/validate"
)

// DefaultSettings reads the kraftctl settings file in the working directory. It returns nil if
// there is none.
func DefaultSettings(fsys fsx.Reader) (*validate.Settings, error) {
	// After sudo -u kafka, the working directory is often one that the user cannot search
	// or list.
	_, err := os.Lstat(validate.SettingsName) //nolint:forbidigo // the settings file, not a node
	if errors.Is(err, fs.ErrPermission) || errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}

	settings, err := ReadSettings(fsys, validate.SettingsName)
	if errors.Is(err, fs.ErrNotExist) { // a dangling link
		return nil, nil
	}
	return settings, err
}

// ReadSettings reads the kraftctl settings file called name, which must exist.
func ReadSettings(fsys fsx.Reader, name string) (*validate.Settings, error) {
	text, err := fsys.ReadFile(name)
	if err != nil {
		return nil, UsageError(fmt.Errorf("cannot read the kraftctl settings file: %w", err), "")
	}

	settings, err := validate.ParseSettings(text)
	if err != nil {
		return nil, UsageError(fmt.Errorf("%s: %w", name, err), "")
	}
	return settings, nil
}
