package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/validate"
)

// maxSettingsSize is the size limit of a settings file in bytes, and allows thousands of entries. Decoding
// YAML can take 300 times the size of the text in memory.
const maxSettingsSize = 256 << 10

// DefaultSettings reads and checks the settings file in the working directory, for a command that fails on
// warnings. It returns nil if there is none. The facts of the linter list the harmless unknown rules as
// not checked.
func DefaultSettings(fsys fsx.Reader) (*validate.Settings, error) {
	name, err := FindSettings(".")
	if name == "" {
		return nil, err
	}
	settings, err := ReadSettings(fsys, name)
	if err != nil {
		return nil, err
	}
	_, err = CheckSettingsRules(settings, finding.Warning)
	return settings, err
}

// FindSettings returns the path of the kraftctl settings file in dir, or "" if there is none.
func FindSettings(dir string) (string, error) {
	var found []string
	for _, name := range validate.SettingsNames {
		// After sudo -u kafka, the working directory is often one that the user cannot search
		// or list.
		path := filepath.Join(dir, name)
		_, linkErr := os.Lstat(path) //nolint:forbidigo // the settings file, not a node
		_, targetErr := fsx.OS{}.Stat(path)
		if linkErr == nil && !errors.Is(targetErr, fs.ErrNotExist) {
			found = append(found, path)
		}
	}

	switch len(found) {
	case 0:
		return "", nil
	case 1:
		return found[0], nil
	default:
		return "", UsageError(fmt.Errorf("found two kraftctl settings files, %s and %s", found[0], found[1]),
			"move all settings to one of the files, and delete the other file")
	}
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
	settings.File = name
	return settings, nil
}

// CheckSettingsRules returns a note for each unknown rule in settings, or a usage error if the command
// was meant to fail on such a rule. settings may be nil.
func CheckSettingsRules(settings *validate.Settings, failLevel finding.Severity) (notes []string, err error) {
	name := settings.FileName()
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
