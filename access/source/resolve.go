package source

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fault"
)

// Flags are the parsed flags of a command, by their names without dashes.
type Flags interface {
	// Value returns the value of a flag, and whether the command has that flag.
	Value(name string) (value string, exists bool)
	// Changed reports whether a flag has been passed.
	Changed(name string) bool
}

// An ImpliedFlag is a value that the command must use as if the user had passed it.
type ImpliedFlag struct {
	Name, Value string
	IfInvalid   error // the error to report if the flag rejects Value; nil for the flag's own error
}

// A Resolver turns all notations of a target into complete addresses and ordinary flags: HOST:PORT,
// @NAME, the --bootstrap flags, --namespace and the defaults. A command sees only the result, so the
// commands that it prints also work in another shell or for another user.
type Resolver struct {
	Opener  *Opener
	Needs   Needs
	Flags   Flags
	ProcDir string // where [FromLocalNode] looks for a process; if it is empty, there is no such default

	implied []ImpliedFlag
}

// Resolve returns args with the target from the command line, or else with the default target. It
// does not use the network, so it can run before the arguments are validated.
func (r *Resolver) Resolve(args []string) ([]string, error) {
	if r.Needs.Config == ConfigLocatesLogs {
		args = r.Opener.WithoutRepeatedNodes(args)
	}
	readsOneLog := r.Needs.Names != NoNames || r.Needs.Config == ConfigIsBroker
	if readsOneLog || r.Needs.SkipsDataDirs {
		args = r.Opener.withoutDataDirs(args)
	}
	args = r.Needs.moveObjectTypeFirst(args)

	args, err := r.AddExplicitTarget(r.Needs.moveSourceFirst(args))
	hasTargetInFlag := r.Needs.Config == ConfigIsTarget && r.Flags.Changed("config")
	if err == nil && !hasTargetInFlag && r.Needs.lacksSource(args) {
		args, err = r.addDefaultTarget(args)
	}
	if err != nil {
		return nil, err
	}
	if err := RejectPasswords(args...); err != nil {
		return nil, err
	}

	// With DIR, --bootstrap-server is probably meant as the target of an export, which the command explains.
	if r.Needs.ObjectTypes != nil && r.Flags.Changed("bootstrap-server") {
		return args, nil
	}
	return args, r.Needs.rejectSecondSource(args)
}

// ImpliedFlags returns the flags that belong to the resolved target, such as those of a saved cluster.
func (r *Resolver) ImpliedFlags() []ImpliedFlag { return r.implied }

func (r *Resolver) imply(name, value string) {
	r.implied = append(r.implied, ImpliedFlag{Name: name, Value: value})
}

// isSet reports whether a flag has been passed or implied.
func (r *Resolver) isSet(name string) bool {
	return r.Flags.Changed(name) || slices.ContainsFunc(r.implied, func(f ImpliedFlag) bool { return f.Name == name })
}

// flag returns the value that was passed for a flag, or "" if the command does not have it.
func (r *Resolver) flag(name string) string {
	value, _ := r.Flags.Value(name)
	return value
}

func (r *Resolver) hasFlag(name string) bool {
	_, exists := r.Flags.Value(name)
	return exists
}

// AddExplicitTarget returns a copy of args that has the addresses in the arguments and flags, each
// with its scheme.
func (r *Resolver) AddExplicitTarget(args []string) ([]string, error) {
	// An unset variable, as in -b "$BROKERS", must not select the default cluster.
	for _, name := range []string{"bootstrap-controller", "bootstrap-server"} {
		if r.Flags.Changed(name) && r.flag(name) == "" {
			return nil, fault.AsUsage(fmt.Errorf(`invalid value "" for --%s: must be HOST:PORT`, name), "")
		}
	}

	if address := cmp.Or(r.flag("bootstrap-controller"), r.flag("bootstrap-server")); address != "" {
		args = r.insert(args, ClusterAddress(address))
	} else {
		args = r.addSchemes(args)
	}

	args, err := r.expandSavedWithConfig(args)
	if err != nil || !r.Flags.Changed("namespace") {
		return args, err
	}
	return r.addNamespace(args)
}

// insert returns a copy of args that includes a target that is not among them.
func (r *Resolver) insert(args []string, target string) []string {
	// The arguments have not been validated yet, so there may be too few.
	return slices.Insert(slices.Clone(args), min(r.Needs.FirstSource(), len(args)), target)
}

// addSchemes returns a copy of args in which each HOST:PORT has the prefix kafka://.
func (r *Resolver) addSchemes(args []string) []string {
	normalized := slices.Clone(args)
	for i, arg := range args {
		isName := i > 0 && r.Needs.OneBareAddress
		if !isName && !r.Needs.OnlyDisks && isBareAddress(arg) {
			normalized[i] = ClusterAddress(arg)
		}
	}
	return normalized
}

// addNamespace applies --namespace to args. As in kubectl, an argument can name an object in it.
func (r *Resolver) addNamespace(args []string) ([]string, error) {
	namespace := r.flag("namespace")
	isNumber := strings.Trim(namespace, "0123456789") == ""
	for i, arg := range args {
		switch {
		case IsCluster(arg) || IsPod(arg):
			if inAddress, _ := splitNamespace(arg); inAddress != namespace {
				err := fmt.Errorf("--namespace %s conflicts with the address %s", namespace, arg)
				return nil, fault.AsUsage(err, "remove --namespace")
			}
		case isNumber && r.Needs.Names != NoNames && MayBeSource(arg):
			return nil, fault.AsUsage(fmt.Errorf("cannot combine --namespace %s with %s", namespace, arg),
				"-n is short for --namespace; to limit the output, pipe it to 'head -n "+namespace+"' instead")
		case isNumber && ClassifyPath(arg) != Missing:
			// The user means a number of lines, as in tail, so kubectl must not be asked about the path.
		case r.Needs.Names == NoNames && mayBeWorkloadName(arg):
			args[i] = namespaceAddress(namespace, arg)
		}
	}
	if slices.ContainsFunc(args, IsKubernetes) {
		return args, nil
	}
	return r.insert(args, namespaceAddress(namespace, "")), nil
}
