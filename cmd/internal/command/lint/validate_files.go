package lint

// This file decides which files "kraftctl validate" can read and write. The command often
// runs in CI on a pull request, whose author must not gain access to anything else.

import (
	"errors"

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

// loadSettings reads the file that --settings names, or else the settings file in the working directory,
// or else the one in the directory of the paths. pathFiles is the file system of the paths.
func (o *validateOptions) loadSettings(
	pathFiles fileSystem, paths []string,
) (settings *validate.Settings, notes []string, err error) {
	if o.settingsFile != "" {
		settings, err = o.readSettings(o.settingsFile, o.settingsFile)
		return settings, nil, err
	}

	name, err := cli.FindSettings(".")
	if err != nil {
		return nil, nil, err
	}
	if name != "" {
		settings, err = o.readSettings(name, ".")
		if errors.Is(err, fsx.ErrOutside) {
			note := name + " was ignored, because it is a symbolic link that " +
				"leads out of the working directory; to use the file, pass its target with --settings"
			return nil, []string{note}, nil
		}
		return settings, nil, err
	}

	name, err = cli.FindSettings(find.CommonDir(pathFiles, paths))
	if name == "" {
		return nil, nil, err
	}
	if info, statErr := pathFiles.Stat(name); statErr == nil && info.Mode().IsRegular() {
		settings, err = o.readSettings(name, name)
	}
	return settings, nil, err
}

// readSettings reads a settings file with the access that the path root allows.
func (o *validateOptions) readSettings(name, root string) (*validate.Settings, error) {
	files, err := o.filesUnder([]string{root})
	if err != nil {
		return nil, err
	}
	return cli.ReadSettings(files, name)
}
