package source

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// This file separates configuration files from other arguments, for commands that accept both.

// SplitConfigs separates the configuration files in args from the log directories, archives and
// addresses. If there are only configuration files, they also stand for their log directories, so
// both results list them. Otherwise they provide only settings, because they may have been copied
// from other machines.
func SplitConfigs(args []string) (paths, configs []string) {
	configs = sliceutil.Filter(args, IsTextFile)
	if len(configs) == len(args) {
		return slices.Clone(args), configs
	}
	return sliceutil.Reject(args, IsTextFile), configs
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

// ConfigsIn returns the paths of the files in dir that may configure a node. It returns nil if dir
// is not a readable directory.
func ConfigsIn(dir string) []string {
	entries, _ := fsx.OS{}.ReadDir(dir)
	var names []string
	for _, entry := range entries {
		if name := filepath.Join(dir, entry.Name()); ClassifyPath(name) == Config {
			names = append(names, name)
		}
	}
	return names
}
