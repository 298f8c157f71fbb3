package lint

// This file decides which files "kraftctl validate" can read and write. The command often
// runs in CI on a pull request, whose author must not gain access to anything else.

import (
	"cmp"
	"errors"
	"path/filepath"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/validate"
	"github.com/kraftctl/kraftctl/validate/find"
)

// fileSystem is [fsx.Confined], or [fsx.OS] if the user passed --resolve-references.
type fileSystem interface {
	fsx.Reader

	// ReadConfig returns the content of a file and the authority of whoever can write it.
	ReadConfig(name string) ([]byte, fsx.Authority, error)

	// Resolve returns the path at which a file is to be replaced.
	Resolve(name string) (string, error)
}

// filesUnder returns the file system for the given arguments; see [find.Confine]. The
// files in alsoReadable are added without their directories.
func (o *validateOptions) filesUnder(paths []string, alsoReadable ...string) (fileSystem, error) {
	if o.resolve {
		return fsx.OS{}, nil
	}

	confined, err := find.Confine(paths)
	if err != nil {
		return nil, cli.UsageError(err, "")
	}
	for _, name := range alsoReadable {
		if err := confined.AllowFile(name); err != nil {
			return nil, err
		}
	}
	return confined, nil
}

// environment returns the linter's access to the variables, which is nil without --resolve-references.
func (o *validateOptions) environment(app *cli.App) func(string) (string, bool) {
	if !o.resolve {
		return nil
	}
	return app.LookupEnv
}

// settingsInPaths returns the settings file in the directory of the paths. It returns "" if there
// is none, or if the working directory has one, which takes precedence.
func settingsInPaths(files fileSystem, paths []string) string {
	if _, err := (fsx.OS{}).Stat(validate.SettingsName); err == nil {
		return ""
	}

	name := filepath.Join(find.CommonDir(files, paths), validate.SettingsName)
	if info, err := files.Stat(name); err != nil || !info.Mode().IsRegular() {
		return ""
	}
	return name
}

// loadSettings reads the file that --settings names, or the one in the working directory. It
// ignores the latter if it is a link to another place, and returns a note about that.
func (o *validateOptions) loadSettings() (settings *validate.Settings, notes []string, err error) {
	files, err := o.filesUnder([]string{cmp.Or(o.settingsFile, ".")})
	if err != nil {
		return nil, nil, err
	}
	if o.settingsFile != "" {
		settings, err = cli.ReadSettings(files, o.settingsFile)
		return settings, nil, err
	}

	settings, err = cli.SettingsInWorkingDir(files)
	if errors.Is(err, fsx.ErrOutside) {
		notes = append(notes, validate.SettingsName+" was ignored, because it is a symbolic link that "+
			"leads out of the working directory; to use the file, pass its target with --settings")
		return nil, notes, nil
	}
	return settings, nil, err
}
