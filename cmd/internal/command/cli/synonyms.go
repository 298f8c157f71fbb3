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
	"at-offset":     "at",
	"broker-id":     "broker",
	"config-file":   "config",
	"fail-on":       "fail-level",
	"format":        "output",
	"from-offset":   "from",
	"kind":          "type",
	"kube-context":  "context",
	"last":          "tail",
	"node-id":       "node",
	"offset":        "at",
	"output-file":   "out",
	"output-format": "output",
	"since":         "from",
	"to-offset":     "to",
	"type":          "kind",
	"until":         "to",

	// The flags of Kafka's tools.
	"broker-list":                 "bootstrap-server",
	"max-messages":                "limit",
	"override":                    "set",
	"principal":                   "user",
	"unavailable-partitions":      "offline",
	"under-min-isr-partitions":    "under-min-isr",
	"under-replicated-partitions": "under-replicated",
}

// synonymsByCommand has the synonyms that would be ambiguous in other commands. For example, --version
// could also mean the metadata.version in format.
var synonymsByCommand = map[string]map[string]string{
	"kraftctl validate": {"target-version": "kafka-version", "version": "kafka-version"},
	"kraftctl preflight": {
		"target-version": "kafka-version", "to": "kafka-version", "to-version": "kafka-version",
		"upgrade-to": "kafka-version", "version": "kafka-version",
	},
	"kraftctl doctor": {"version": "kafka-version"},
	"kraftctl init":   {"dir": "out", "output-dir": "out", "version": "kafka-version"},
	"kraftctl inspect impact": {
		"broker": "down", "broker-id": "down", "brokers": "down", "controller": "down",
		"node": "down", "node-id": "down", "nodes": "down", "stop": "down",
	},
	"kraftctl inspect brokers":    {"id": "broker", "node": "broker", "node-id": "broker"},
	"kraftctl inspect dump":       {"head": "limit"},
	"kraftctl inspect partitions": {"node": "broker", "node-id": "broker"},
	"kraftctl inspect timeline":   {"last": "limit", "tail": "limit"},
	"kraftctl inspect topics":     {"name": "topic", "node": "broker", "node-id": "broker"},
}

// argumentFlags maps a command to the flag that other commands have in place of its argument.
var argumentFlags = map[string]string{"kraftctl init": "out"}

// A shortcut is a flag that sets another flag. It takes a value only if it has none of its own.
type shortcut struct {
	name, shorthand string
	flag, value     string
}

var shortcuts = []shortcut{
	{name: "json", flag: "output", value: OutputJSON},
	{name: "follow", shorthand: "f", flag: "watch", value: "true"},
	{name: "number", shorthand: "n", flag: "count"},
	{name: "strict", flag: "fail-level", value: "warning"},
}

// AcceptSynonyms makes the command that args select accept the synonyms of its flags, unless it has a
// flag of its own with such a name. The help and the printed commands have only the real names.
func AcceptSynonyms(root *cobra.Command, args []string) {
	cmd, _, err := root.Find(args)
	if err != nil {
		return // cobra reports the error when it runs the command
	}
	applies := func(synonym, flag string) bool { return cmd.Flag(flag) != nil && cmd.Flag(synonym) == nil }

	if name, ok := argumentFlags[cmd.CommandPath()]; ok {
		registerArgumentFlag(cmd, name)
	}
	for _, s := range shortcuts {
		if applies(s.name, s.flag) {
			s.register(cmd.Flags())
		}
	}

	accepted := map[string]string{}
	for _, synonyms := range []map[string]string{flagBySynonym, synonymsByCommand[cmd.CommandPath()]} {
		for synonym, flag := range synonyms {
			if applies(synonym, flag) {
				accepted[synonym] = flag
			}
		}
	}
	cmd.Flags().SetNormalizeFunc(func(_ *pflag.FlagSet, name string) pflag.NormalizedName {
		return pflag.NormalizedName(cmp.Or(accepted[name], name))
	})
}

// registerArgumentFlag adds a hidden flag whose value cmd receives as its first argument.
func registerArgumentFlag(cmd *cobra.Command, name string) {
	value := cmd.Flags().String(name, "", "same as the argument")
	cmd.Flag(name).Hidden = true

	type handler = func(*cobra.Command, []string) error
	withValue := func(next handler) handler {
		return func(cmd *cobra.Command, args []string) error {
			if *value != "" {
				args = append([]string{*value}, args...)
			}
			return next(cmd, args)
		}
	}
	cmd.Args = withValue(cmd.Args)
	cmd.RunE = withValue(cmd.RunE)
}

// register adds s to flags as a hidden flag.
func (s shortcut) register(flags *pflag.FlagSet) {
	set := func(value string) error {
		if s.value != "" && value != "true" {
			return errors.New("the flag does not take a value")
		}
		return flags.Set(s.flag, cmp.Or(s.value, value))
	}
	flag := flags.VarPF(&Value{parse: set}, s.name, s.shorthand, "sets --"+s.flag)
	flag.Hidden = true
	if s.value != "" {
		flag.NoOptDefVal = "true"
	}
}

// isShortcut reports whether flag only sets another flag.
func isShortcut(flag *pflag.Flag) bool {
	return flag.Hidden && slices.ContainsFunc(shortcuts, func(s shortcut) bool { return s.name == flag.Name })
}
