package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/validate"
)

// LoadSettings reads the kraftctl settings file called name, which must exist. If name is
// empty, it reads the file in the working directory, and returns nil if there is none.
func LoadSettings(fsys fsx.Reader, name string) (*validate.Settings, error) {
	isOptional := name == ""
	if isOptional {
		name = validate.SettingsName
	}

	// After sudo -u kafka, the working directory is often one that the user cannot search
	// or list.
	_, err := os.Lstat(name) //nolint:forbidigo // the settings file, not a node
	if isOptional && (errors.Is(err, fs.ErrPermission) || errors.Is(err, fs.ErrNotExist)) {
		return nil, nil
	}

	text, err := fsys.ReadFile(name)
	if isOptional && errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, UsageError(fmt.Errorf("cannot read the kraftctl settings file: %w", err), "")
	}

	settings, err := validate.ParseSettings(text)
	if err != nil {
		return nil, UsageError(fmt.Errorf("%s: %w", name, err), "")
	}
	return settings, nil
}
