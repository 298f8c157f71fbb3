package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kraftctl/kraftctl/internal/text"
)

// CommandLine reconstructs the shell-quoted command line of cmd for use in a hint. It masks
// SCRAM credentials, and omits the flags named in without.
func CommandLine(cmd *cobra.Command, args []string, without ...string) string {
	words := append(strings.Fields(cmd.CommandPath()), args...)
	cmd.Flags().Visit(func(f *pflag.Flag) {
		if !slices.Contains(without, f.Name) {
			words = append(words, flagWords(f)...)
		}
	})
	return strings.Join(text.FormatEach(words, text.ShellQuote), " ")
}

// flagWords returns the command-line words that set f to its current value.
func flagWords(f *pflag.Flag) []string {
	name := "--" + f.Name
	values := []string{f.Value.String()}
	if list, ok := f.Value.(pflag.SliceValue); ok {
		values = list.GetSlice()
	}

	switch {
	case f.Value.Type() == "bool":
		if value := f.Value.String(); value != "true" {
			return []string{name + "=" + value}
		}
		return []string{name}
	case f.Name == "add-scram": // the values contain passwords
		return slices.Repeat([]string{name, "…"}, len(values))
	case f.Value.Type() == "stringArray":
		// This type does not split its argument at commas, so the flag must be repeated.
		var words []string
		for _, value := range values {
			words = append(words, name, value)
		}
		return words
	default:
		return []string{name, strings.Join(values, ",")}
	}
}
