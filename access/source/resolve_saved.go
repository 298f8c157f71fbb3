package source

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// shareableFlags lists the saved settings that may also apply to the other addresses of a command.
// Any other setting could send one cluster's credentials, or requests, to another cluster.
var shareableFlags = []string{"timeout", "remote-timeout", "kafka-version", "remote-command"}

// expandSavedWithConfig is like expandSaved, but also expands --config @NAME.
func (r *Resolver) expandSavedWithConfig(args []string) ([]string, error) {
	name := r.flag("config")
	if r.Needs.Config != ConfigIsBroker || !isSaved(name) {
		return r.expandSaved(args)
	}

	if len(args) == 0 {
		args = []string{name} // a default cluster must not receive the saved credentials
	}
	expanded, err := r.expandSaved(append(args, name))
	if err != nil {
		return nil, err
	}
	r.imply("config", expanded[len(args)])
	return expanded[:len(args)], nil
}

// expandSaved replaces each @NAME in args with its address, and implies the flags that are saved with it.
func (r *Resolver) expandSaved(args []string) ([]string, error) {
	var clusters []*savedCluster
	for i, arg := range args {
		switch {
		case r.Needs.Names != NoNames && i > r.Needs.FirstSource():
		case isSaved(arg):
			saved, err := r.findSaved(arg)
			if err != nil {
				return nil, err
			}
			args[i] = saved.Address
			clusters = append(clusters, saved)
		case IsCluster(arg) || IsPod(arg):
			clusters = append(clusters, &savedCluster{Address: arg})
		}
	}

	for _, saved := range clusters {
		for _, name := range sliceutil.Filter(sliceutil.SortedKeys(saved.Flags), r.usesSavedFlag) {
			if err := checkSharedFlag(saved, name, clusters); err != nil {
				return nil, err
			}
			r.implySavedFlag(saved, name)
		}
	}
	return args, nil
}

// usesSavedFlag reports whether the command takes the value of a flag from a saved cluster.
func (r *Resolver) usesSavedFlag(name string) bool {
	switch {
	case !r.hasFlag(name) || r.isSet(name):
		return false
	case strings.HasSuffix(name, clientFileFlag):
		// A saved file for one role would otherwise override the file that the user has passed.
		return !r.isSet(clientFileFlag)
	case strings.HasPrefix(name, "allow-"):
		return r.Needs.OnlyReads
	default:
		return !slices.Contains(r.Needs.UnsavedFlags, name)
	}
}

// checkSharedFlag returns an error if a setting of saved must not apply to all clusters of the command.
func checkSharedFlag(saved *savedCluster, name string, clusters []*savedCluster) error {
	for _, other := range clusters {
		if other.Flags[name] != saved.Flags[name] && !slices.Contains(shareableFlags, name) {
			return fault.AsUsage(
				fmt.Errorf("the saved setting %s.%s would also apply to %s", saved.Name, name, other.Address),
				"pass --"+name+" to use one value for all addresses, or read one cluster at a time")
		}
	}
	return nil
}

// implySavedFlag implies the saved value of a flag.
func (r *Resolver) implySavedFlag(saved *savedCluster, name string) {
	values := []string{saved.Flags[name]}
	if name == "resolve" { // the flag can be repeated, but a key cannot
		values = strings.Fields(strings.ReplaceAll(values[0], ",", " "))
	}
	for _, value := range values {
		invalid := fault.AsUsage(fmt.Errorf("%s: invalid value %q for %s.%s", saved.File, value, saved.Name, name),
			"use a value that --"+name+" accepts; see 'kraftctl help connect'")
		r.implied = append(r.implied, ImpliedFlag{Name: name, Value: value, IfInvalid: invalid})
	}
}
