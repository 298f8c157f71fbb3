package source

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/internal/fault"
)

// This file separates configuration files from other arguments, for commands that accept both.

// SplitConfigs separates the configuration files in args, which must not be empty, from the
// log directories, archives and addresses. It returns a usage error if there are only
// configuration files.
func SplitConfigs(args []string) (paths, configs []string, err error) {
	for _, arg := range args {
		if IsTextFile(arg) {
			configs = append(configs, arg)
		} else {
			paths = append(paths, arg)
		}
	}

	if len(paths) == 0 {
		return nil, nil, fault.AsUsage(
			fmt.Errorf("missing log directory argument (%s is a configuration file)", configs[0]),
			"also specify the node's log directory, such as /var/lib/kafka")
	}
	return paths, configs, nil
}

// ExtractConfig is like [SplitConfigs], but accepts at most one configuration file, either
// in args or as flagValue, the value of --config. file is empty if there is none.
func ExtractConfig(args []string, flagValue string) (paths []string, file string, err error) {
	paths, configs, err := SplitConfigs(args)
	if err != nil {
		return nil, "", err
	}
	if flagValue != "" {
		configs = slices.Insert(configs, 0, flagValue)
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
