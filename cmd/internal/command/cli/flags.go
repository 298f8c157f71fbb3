package cli

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/text"
)

// Value is a [pflag.Value] that is parsed by a function. Unlike the value of a pflag Func
// flag, it remembers its text, so that [CommandLine] can reproduce the command line.
type Value struct {
	Choices []string // the valid values if the flag is an enumeration; otherwise nil

	text  string                   // the last value that was set, or the default
	parse func(value string) error // validates the value and stores the result
}

// String returns the value as the user typed it.
func (v *Value) String() string { return v.text }

// Type returns the name of the type in help texts.
func (*Value) Type() string { return "string" }

// Set stores and parses the value.
func (v *Value) Set(value string) error {
	v.text = value
	return v.parse(value)
}

// RegisterFunc adds a flag whose value is passed to parse.
func RegisterFunc(cmd *cobra.Command, name, usage string, parse func(value string) error) {
	cmd.Flags().Var(&Value{parse: parse}, name, usage)
}

// Optional returns a flag value that sets *into only if the flag is passed. This
// distinguishes an empty value from an absent flag.
func Optional(into **string) *Value {
	return &Value{parse: func(value string) error {
		*into = &value
		return nil
	}}
}

// RegisterChoice adds a flag whose value must be one of choices. The first is the default.
func RegisterChoice(cmd *cobra.Command, into *string, name, shorthand, usage string, choices ...string) {
	parse := func(value string) error {
		if !slices.Contains(choices, value) {
			return fmt.Errorf("must be %s", text.Or(choices))
		}
		*into = value
		return nil
	}

	*into = choices[0]
	cmd.Flags().VarP(&Value{Choices: choices, text: choices[0], parse: parse}, name, shorthand, usage)
}

// RegisterClusterID adds the --cluster-id flag of commands that can clone a cluster. It
// rejects an empty value, as from an unset shell variable, because the clone would then
// keep the ID of the original cluster.
func RegisterClusterID(cmd *cobra.Command, into *string) {
	const usage = "create an independent clone of the cluster with this new cluster `ID`"
	RegisterFunc(cmd, "cluster-id", usage, func(value string) error {
		if value == "" {
			return errors.New("must not be empty; generate a cluster ID with 'kraftctl random-uuid'")
		}

		id, err := clusterid.Parse(value)
		isCanonical := err == nil && id.String() == value
		isReserved := id == clusterid.Zero || id == clusterid.One
		if !isCanonical || isReserved {
			return errors.New("not a valid cluster ID; generate one with 'kraftctl random-uuid'")
		}

		*into = value
		return nil
	})
}

// RegisterDigest adds the --digest flag. It rejects an empty value, as from an unset shell
// variable, because the archive would then not be checked.
func RegisterDigest(cmd *cobra.Command, into *string) {
	const usage = "fail unless the archive has this `digest` (see 'kraftctl backup ls')"
	RegisterFunc(cmd, "digest", usage, func(value string) error {
		digest, err := hex.DecodeString(value)
		if err != nil || len(digest) != sha256.Size {
			return errors.New("must be 64 hexadecimal digits, as printed by 'kraftctl backup ls'")
		}
		*into = strings.ToLower(value)
		return nil
	})
}

// noNodeID is the value of a node ID flag that was not passed.
const noNodeID = -1

// RegisterNodeID adds a flag for a node ID. If the flag is absent, *id is -1.
func RegisterNodeID(flags *pflag.FlagSet, id *int32, name, usage string) {
	flags.Int32Var(id, name, noNodeID, usage)
	flags.Lookup(name).DefValue = "0" // pflag omits a zero default from the help
}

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
		// A true value is written as --flag, and a false one as --flag=false.
		return []string{strings.TrimSuffix(name+"="+values[0], "=true")}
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
