package manifest

// This file finds the cluster ID that an init container passes to "kraftctl ensure".

import (
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/validate/manifest/shell"
)

// isEnsure reports whether a command is "kraftctl ensure". In kraftctl's own image, the
// program is the entry point and does not appear in the manifest.
func isEnsure(args []string) bool {
	if args[0] == "ensure" {
		return true
	}
	return path.Base(args[0]) == "kraftctl" && slices.Contains(args, "ensure")
}

// onlyEnsuresFromEnv reports whether the container's whole command is "kraftctl ensure --from-env".
func (c *container) onlyEnsuresFromEnv() bool {
	words := c.words()
	return flagValue(words, "--from-env") != "" && isEnsure(words)
}

// readClusterIDOfEnsure sets the cluster ID to the one with which an init container formats
// the storage, if the manifest shows it.
func (c *container) readClusterIDOfEnsure(r *Result) {
	if c.pod == nil {
		return
	}
	for _, spec := range c.pod.spec.list("initContainers") {
		initContainer := c.pod.newContainer(spec, c.Name)
		cmd := initContainer.interpret(r, isEnsure)
		if len(cmd.starts) != 1 {
			continue
		}
		id := flagValue(cmd.starts[0].Args, "--cluster-id")
		isExplicit := id != "" && id != "auto"
		isConcrete := shell.IsKnown(id) && anyMarker(id) == ""
		if isExplicit && isConcrete {
			c.ClusterID = id
			c.ClusterIDPlace = c.pod.placeOf("--cluster-id", cmd.sources, spec.Place)
		}
	}
}

// flagValue returns the last value of a flag, given as "--name VALUE" or "--name=VALUE".
func flagValue(args []string, name string) string {
	value := ""
	for i, arg := range args {
		if inline, ok := strings.CutPrefix(arg, name+"="); ok {
			value = inline
		} else if arg == name && i+1 < len(args) {
			value = args[i+1]
		}
	}
	return value
}
