package cli

import (
	"fmt"
	"path/filepath"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// Configuration is the content of a configuration file, together with the permissions
// and the environment with which its references, such as ${file:PATH:KEY}, are resolved.
type Configuration struct {
	Text []byte
	Disk fsx.OS // the file system with the permissions of the node's user

	options   config.Options // for parsing Text, without the Kafka version and overrides
	authority fsx.Authority  // the permissions with which references in Text are resolved
}

// ReadConfig reads a configuration file that the user has named; see [App.ReadFile]. The
// owner of the file is assumed to be the user who runs the node.
func (app *App) ReadConfig(name string) (*Configuration, error) {
	text, authority, err := app.readWithAuthority(name)
	if err != nil {
		return nil, UnreadableConfig(err)
	}
	disk, err := authority.Disk()
	if err != nil {
		return nil, UnreadableConfig(err)
	}

	options := app.ReferenceOptions(authority)
	options.File = name
	options.Disk = disk
	options.FindJVM = app.jvmFinder(authority)
	return &Configuration{Text: text, Disk: disk, options: options, authority: authority}, nil
}

// ReadNodeConfigs calls [App.ReadConfig] for each name. It returns a usage error for a file
// that does not configure a Kafka node, such as meta.properties.
func (app *App) ReadNodeConfigs(names []string) ([]*Configuration, error) {
	var files []*Configuration
	for _, name := range names {
		file, err := app.ReadConfig(name)
		if err != nil {
			return nil, err
		}
		if filepath.Base(name) == metaprops.Name || !config.IsNodeConfig(file.Text) {
			return nil, UsageError(fmt.Errorf("file %s is not a Kafka server configuration file", name),
				"pass the node's server.properties or its log directory")
		}
		files = append(files, file)
	}
	return files, nil
}

// ReadConfigAs reads the configuration file of a running node, with the permissions of the
// node's user and the environment of the node's process.
func ReadConfigAs(disk fsx.OS, process *collect.Process, name string) (*Configuration, error) {
	content, err := disk.ReadFile(name)
	if err != nil {
		return nil, UnreadableConfig(err)
	}

	options := config.Options{
		File: name,
		Disk: disk,
		User: disk.User(),
		Env: func(key string) (string, bool) {
			value, ok := process.Env[key]
			return value, ok
		},
		FindJVM: func(*config.Node) config.JVM { return process.JVM(disk.ReadFile) },
	}
	return &Configuration{Text: content, Disk: disk, options: options}, nil
}

// ReadFile reads a file that the user has named. The file may be a pipe, and "-" means
// standard input.
func (app *App) ReadFile(name string) ([]byte, error) {
	text, _, err := app.readWithAuthority(name)
	return text, err
}

// readWithAuthority is like [App.ReadFile], but also returns the permissions with which
// references in the file may be resolved.
func (app *App) readWithAuthority(name string) ([]byte, fsx.Authority, error) {
	if name == inputfs.Stdin {
		return fsx.ReadConfigInput(app.In, "standard input")
	}
	return fsx.ReadConfigOrStream(name)
}

// ReferenceOptions returns the options that resolve the references of a configuration with
// the permissions in authority. If those are restricted to another user's permissions, the
// references cannot read kraftctl's environment.
func (app *App) ReferenceOptions(authority fsx.Authority) config.Options {
	options := config.Options{ReadFile: authority.ReadFile, User: authority.User(), Shared: authority.Shared()}
	if !authority.Restricted() {
		options.Env = app.LookupEnv
	}
	return options
}

// Options returns the options for parsing the file as the given Kafka version does.
func (c *Configuration) Options(version release.Release, overrides ...config.Property) config.Options {
	options := c.options
	options.Release = version
	options.Overrides = overrides
	return options
}

// Check parses the file and returns the problems that the given Kafka version finds in it.
func (c *Configuration) Check(version release.Release, overrides ...config.Property) *config.Verdict {
	return config.Check(c.Text, c.Options(version, overrides...))
}

// Parse parses the file as the given Kafka version does, in the form that package collect uses.
func (c *Configuration) Parse(version release.Release, overrides []config.Property) *collect.Config {
	return collect.ParseConfig(c.Text, c.Options(version, overrides...))
}
