package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/validate"
)

// maxSettingsSize is the size limit of a settings file in bytes, and allows thousands of entries. Decoding
// YAML can take 300 times the size of the text in memory.
const maxSettingsSize = 256 << 10

// DefaultSettings is [SettingsInWorkingDir] and [CheckSettingsRules] for a command that fails on warnings.
// The facts of the linter list the harmless unknown rules as not checked.
func DefaultSettings(fsys fsx.Reader) (*validate.Settings, error) {
	settings, err := SettingsInWorkingDir(fsys)
	if err != nil {
		return nil, err
	}
	_, err = CheckSettingsRules(settings, validate.SettingsName, finding.Warning)
	return settings, err
}

// SettingsInWorkingDir reads the kraftctl settings file in the working directory. It returns nil if
// there is none.
func SettingsInWorkingDir(fsys fsx.Reader) (*validate.Settings, error) {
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
	if len(text) > maxSettingsSize || fsx.IsTooLarge(err) {
		err = fmt.Errorf("%s exceeds the size limit of %d KiB", name, maxSettingsSize>>10)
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

// CheckSettingsRules returns a note for each unknown rule in the settings file called name, or a usage
// error if the command was meant to fail on such a rule. settings may be nil.
func CheckSettingsRules(
	settings *validate.Settings, name string, failLevel finding.Severity,
) (notes []string, err error) {
	harmless, mayHideFault := settings.UnknownRules(failLevel)
	if len(mayHideFault) > 0 {
		return nil, UsageError(fmt.Errorf("%s: %w", name, validate.CheckSlug(mayHideFault[0])),
			"correct or remove the entry under severities; kraftctl's changelog names the successors of removed rules")
	}

	for _, slug := range harmless {
		notes = append(notes, fmt.Sprintf("%s: an entry has no effect: %v", name, validate.CheckSlug(slug)))
	}
	return notes, nil
}
