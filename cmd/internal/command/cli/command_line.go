package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/internal/finding"
)

// addressFlags lists the flags whose value a command receives as an address among its arguments.
var addressFlags = []string{"bootstrap-controller", "bootstrap-server", "namespace"}

// Arguments reconstructs the unquoted words that follow the name of cmd, for use in a hint. It
// masks secrets, and omits the flags named in without.
func Arguments(cmd *cobra.Command, args []string, without ...string) []string {
	if cmd.Flags().Changed(fromEnvFlag) {
		without = slices.Concat(without, []string{"config", "cluster-id"}) // --from-env implies them
	}

	words := slices.Clone(args)
	cmd.Flags().Visit(func(f *pflag.Flag) {
		isInArgs := slices.Contains(addressFlags, f.Name) || f.Name == "config" && f.Hidden
		if !slices.Contains(without, f.Name) && !isInArgs && !isShortcut(f) {
			words = append(words, flagWords(f)...)
		}
	})
	return words
}

// SelectedFlags returns the words of [Arguments] that set one of the named flags.
func SelectedFlags(cmd *cobra.Command, names ...string) []string {
	var others []string
	cmd.Flags().Visit(func(f *pflag.Flag) {
		if !slices.Contains(names, f.Name) {
			others = append(others, f.Name)
		}
	})
	return Arguments(cmd, nil, others...)
}

// Suggest returns another kraftctl command for a hint, with the flags that reach the current target.
// name is a command such as "inspect ls". target is a resolved argument of the current command, or a
// part of one. Without a target, a pasted command would fail or read the default cluster.
func (app *App) Suggest(name, target string, args ...string) finding.Command {
	return finding.NewCommand("kraftctl", strings.Fields(name)...).With(target).With(args...).
		With(app.ConnectionArguments...)
}

// flagValues returns the elements of a list flag, or the only value of any other flag.
func flagValues(f *pflag.Flag) []string {
	if list, ok := f.Value.(pflag.SliceValue); ok {
		return list.GetSlice()
	}
	return []string{f.Value.String()}
}

// flagWords returns the command-line words that set f to its current value.
func flagWords(f *pflag.Flag) []string {
	name := "--" + f.Name
	values := flagValues(f)

	switch {
	case f.Value.Type() == "bool":
		if value := f.Value.String(); value != "true" {
			return []string{name + "=" + value}
		}
		return []string{name}
	case f.Value.Type() == "stringArray":
		// This type does not split its argument at commas, so the flag must be repeated.
		var words []string
		for _, value := range values {
			words = append(words, name, maskArgument(name, value))
		}
		return words
	default:
		return []string{name, maskArgument(name, source.PrintableFlagValue(name, strings.Join(values, ",")))}
	}
}
