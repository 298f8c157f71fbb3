package cli

import (
	"cmp"
	"errors"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// This file accepts the names that other tools use for kraftctl's flags. A synonym must mean exactly
// the same. A flag that overrides a refusal, or that declares a node dead, has none.

// flagBySynonym maps a synonym to the flag that it stands for.
var flagBySynonym = map[string]string{
	"as-of":         "at",
	"broker-id":     "broker",
	"config-file":   "config",
	"fail-on":       "fail-level",
	"format":        "output",
	"kind":          "type",
	"kube-context":  "context",
	"node-id":       "node",
	"output-file":   "out",
	"output-format": "output",
	"since":         "from",
	"type":          "kind",
	"until":         "to",

	// The flags of Kafka's tools.
	"broker-list":                 "bootstrap-server",
	"max-messages":                "limit",
	"override":                    "set",
	"unavailable-partitions":      "offline",
	"under-replicated-partitions": "under-replicated",
}

// A shortcut is a flag without a value that sets another flag.
type shortcut struct {
	name, shorthand string
	flag, value     string
}

var shortcuts = []shortcut{
	{name: "json", flag: "output", value: OutputJSON},
	{name: "follow", shorthand: "f", flag: "watch", value: "true"},
}

// AcceptSynonyms makes the command that args select accept the synonyms of its flags, unless it has a
// flag of its own with such a name. The help and the printed commands have only the real names.
func AcceptSynonyms(root *cobra.Command, args []string) {
	cmd, _, err := root.Find(args)
	if err != nil {
		return // cobra reports the error when it runs the command
	}
	applies := func(synonym, flag string) bool { return cmd.Flag(flag) != nil && cmd.Flag(synonym) == nil }

	for _, s := range shortcuts {
		if applies(s.name, s.flag) {
			s.register(cmd.Flags())
		}
	}

	accepted := map[string]string{}
	for synonym, flag := range flagBySynonym {
		if applies(synonym, flag) {
			accepted[synonym] = flag
		}
	}
	cmd.Flags().SetNormalizeFunc(func(_ *pflag.FlagSet, name string) pflag.NormalizedName {
		return pflag.NormalizedName(cmp.Or(accepted[name], name))
	})
}

// register adds s to flags as a hidden flag.
func (s shortcut) register(flags *pflag.FlagSet) {
	set := func(value string) error {
		if value != "true" {
			return errors.New("the flag does not take a value")
		}
		return flags.Set(s.flag, s.value)
	}
	flag := flags.VarPF(&Value{parse: set}, s.name, s.shorthand, "same as --"+s.flag+"="+s.value)
	flag.NoOptDefVal = "true"
	flag.Hidden = true
}

// isShortcut reports whether flag only sets another flag.
func isShortcut(flag *pflag.Flag) bool {
	return slices.ContainsFunc(shortcuts, func(s shortcut) bool { return s.name == flag.Name })
}
