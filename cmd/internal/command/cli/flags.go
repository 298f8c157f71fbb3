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
// flag, it remembers its text, so that [Arguments] can reproduce the command line.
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

// RegisterClusterID adds a flag for the ID of an existing cluster. It rejects an empty value, as from
// an unset shell variable.
func RegisterClusterID(cmd *cobra.Command, into *string, name, usage string) {
	RegisterFunc(cmd, name, usage, func(value string) error {
		if !isValidClusterID(value) {
			return errors.New("not a valid cluster ID; copy cluster.id from a node's meta.properties")
		}
		*into = value
		return nil
	})
}

// isValidClusterID reports whether s is a UUID that is not reserved. It need not be in
// canonical form, because Kafka 3.7 and later store any spelling.
func isValidClusterID(s string) bool {
	id, err := clusterid.Parse(s)
	if err != nil {
		return false
	}
	isReserved := id == clusterid.Zero || id == clusterid.One
	return !isReserved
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

// NoNodeID is the value of a node ID flag that was not passed.
const NoNodeID = -1

// RegisterNodeID adds a flag for a node ID. If the flag is absent, *id is [NoNodeID].
func RegisterNodeID(flags *pflag.FlagSet, id *int32, name, usage string) {
	flags.Int32Var(id, name, NoNodeID, usage)
	flags.Lookup(name).DefValue = "0" // pflag omits a zero default from the help
}

// DeferParseError makes flag accept an invalid value. The usage error is passed to report
// instead, so that the command can decide later whether it needs the flag.
func DeferParseError(flag *pflag.Flag, report func(error)) {
	tolerate := func(parse func(string) error) func(string) error {
		return func(value string) error {
			// A flag in place of the value means that the rest of the command line is misread too.
			err := parse(value)
			if err == nil || strings.HasPrefix(value, "-") {
				return err
			}
			report(UsageError(parseError(flag, value, err), ""))
			return nil
		}
	}

	// Completion finds the choices of a flag through the type of its value.
	if value, ok := flag.Value.(*Value); ok {
		value.parse = tolerate(value.parse)
		return
	}
	flag.Value = wrappedValue{Value: flag.Value, set: tolerate(flag.Value.Set)}
}

// wrappedValue replaces the Set method of a flag's value.
type wrappedValue struct {
	pflag.Value
	set func(string) error
}

// Set parses value.
func (v wrappedValue) Set(value string) error { return v.set(value) }

// selectorFlags select what a command reports on or acts on.
var selectorFlags = []string{"broker", "epoch", "grep", "group", "jq", "node", "partition", "path", "topic", "user"}

// RejectSecondSelector makes each of cmd's selector flags that holds one value reject another one. pflag
// would keep only the last value, and the command would then report nothing about the first.
func RejectSecondSelector(cmd *cobra.Command) {
	for _, name := range selectorFlags {
		flag := cmd.Flags().Lookup(name)
		if flag == nil {
			continue
		}
		if _, isList := flag.Value.(pflag.SliceValue); isList {
			continue
		}

		single := flag.Value
		flag.Value = wrappedValue{Value: single, set: func(value string) error {
			isSecond := flag.Changed && value != single.String()
			isTopicList := name == "topic" && strings.Contains(value, ",") // no topic name has a comma
			if isSecond || isTopicList {
				return errors.New("the flag takes only one value; run the command once for each value")
			}
			return single.Set(value)
		}}
	}
}
