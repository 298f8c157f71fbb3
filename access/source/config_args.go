package source

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// This file separates configuration files from other arguments, for commands that accept both.

// SplitConfigs separates the configuration files in args from the log directories, archives and
// addresses. If there are only configuration files, they also stand for their log directories, so
// both results list them. Otherwise they provide only settings, because they may have been copied
// from other machines.
func SplitConfigs(args []string) (paths, configs []string) {
	configs = sliceutil.Filter(args, isTextFile)
	if len(configs) == len(args) {
		return slices.Clone(args), configs
	}
	return sliceutil.Reject(args, isTextFile), configs
}

// SplitNodeConfigs is like [SplitConfigs], but lists each argument only once, and leaves the text files
// that do not configure a node among the paths.
func SplitNodeConfigs(args []string) (paths, configs []string) {
	isConfig := func(arg string) bool { return ClassifyPath(arg) == Config }
	return sliceutil.Reject(args, isConfig), sliceutil.Filter(args, isConfig)
}

// ExtractConfig is like [SplitConfigs], but accepts at most one configuration file for the
// settings, either in args or as flagValue, the value of --config. file is empty if there is none.
func ExtractConfig(args []string, flagValue string) (paths []string, file string, err error) {
	paths, configs := SplitConfigs(args)
	if flagValue != "" {
		isPath := func(name string) bool { return slices.Contains(paths, name) }
		configs = append([]string{flagValue}, slices.DeleteFunc(configs, isPath)...)
	}

	switch len(configs) {
	case 0:
		return paths, "", nil
	case 1:
		return paths, configs[0], nil
	default:
		return nil, "", MultipleConfigsError(configs)
	}
}

// MultipleConfigsError returns the usage error for several configuration files where only one
// is allowed. configs must have at least two elements.
func MultipleConfigsError(configs []string) error {
	return fault.AsUsage(fmt.Errorf("expected one configuration file, but got %s and %s", configs[0], configs[1]),
		"specify only one configuration file")
}

// AppendConfigs returns args followed by files, the values of --config. It rejects a value that is
// not a configuration file, which could otherwise be mistaken for a name.
func AppendConfigs(args, files []string) ([]string, error) {
	for _, file := range files {
		if ClassifyPath(file) != Config {
			return nil, unusableArgumentError(file, "a configuration file", "pass the node's server.properties with -c")
		}
	}
	return slices.Concat(args, files), nil
}

// configsIn returns the paths of the files in dir that may configure a node. It returns nil if dir
// is not a readable directory.
func configsIn(dir string) []string {
	entries, _ := fsx.OS{}.ReadDir(dir)
	var names []string
	for _, entry := range entries {
		if name := filepath.Join(dir, entry.Name()); ClassifyPath(name) == Config {
			names = append(names, name)
		}
	}
	return names
}

// OpenLogDirs is for a command that needs log directories or a node's configuration file. It returns
// nil and no error if the argument is to be read as such a file: it is text, or does not exist.
func (o *Opener) OpenLogDirs(argument string) ([]*metalog.Log, error) {
	kind := ClassifyPath(argument)
	mayHaveLogs := IsHost(argument) || kind == Directory || kind == Binary || kind == Stream
	if !mayHaveLogs {
		return nil, nil
	}
	_, logs, err := o.OpenLogs([]string{argument}, AllLogDirs)
	return logs, err
}

// HasLocalLogs reports whether argument is a directory or an archive on this machine with log directories.
func (o *Opener) HasLocalLogs(argument string) bool {
	if kind := ClassifyPath(argument); kind != Directory && kind != Binary {
		return false
	}
	logs, err := o.OpenLogDirs(argument)
	return err == nil && len(logs) > 0
}
