package command_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kraftctl/kraftctl/cmd/internal/command"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
)

// standardFlags lists the flags that have the same meaning in every command.
var standardFlags = []struct {
	name string
	// shorthand is reserved for this flag.
	shorthand string
	// needsShorthand is set if the flag must have its shorthand in every command.
	needsShorthand bool
	// synonyms are names from other tools, which must not be used in place of name.
	synonyms []string
}{
	{name: "output", shorthand: "o", needsShorthand: true},
	{name: "out", synonyms: []string{"output-file", "file", "dest"}},
	{name: "dry-run", synonyms: []string{"print", "preview", "plan-only"}},
	{name: "config", shorthand: "c", needsShorthand: true, synonyms: []string{"properties", "server-properties"}},
	{name: "at", synonyms: []string{"time", "when"}},
	{name: "from", synonyms: []string{"since", "start", "after"}},
	{name: "to", synonyms: []string{"end", "before"}},
	{name: "cluster-id", shorthand: "t"},
	{name: "kafka-version", synonyms: []string{"kafka"}},
	{name: "topic", synonyms: []string{"topics"}},
}

func TestFlagsAreConsistent(t *testing.T) {
	for _, cmd := range allCommands(command.Tree()) {
		if strings.HasPrefix(commandName(cmd), "completion") {
			continue // defined by cobra
		}
		cmd.LocalFlags().VisitAll(func(flag *pflag.Flag) {
			checkFlagName(t, cmd, flag)
			if flag.Name == "output" && !hasStandardFormats(flag) {
				t.Errorf("%s --output: register it with cli.RegisterOutput", cmd.CommandPath())
			}
		})
	}
}

// checkFlagName compares the name and the shorthand of flag with standardFlags.
func checkFlagName(t *testing.T, cmd *cobra.Command, flag *pflag.Flag) {
	t.Helper()
	for _, standard := range standardFlags {
		if slices.Contains(standard.synonyms, flag.Name) {
			t.Errorf("%s has the flag --%s, want --%s", cmd.CommandPath(), flag.Name, standard.name)
		}

		if flag.Name == standard.name {
			isAllowedOmission := flag.Shorthand == "" && !standard.needsShorthand
			if flag.Shorthand != standard.shorthand && !isAllowedOmission {
				t.Errorf("%s: --%s has the shorthand %q, want %q",
					cmd.CommandPath(), flag.Name, flag.Shorthand, standard.shorthand)
			}
			continue
		}

		if flag.Shorthand != "" && flag.Shorthand == standard.shorthand {
			t.Errorf("%s: --%s has the shorthand -%s, which is reserved for --%s",
				cmd.CommandPath(), flag.Name, flag.Shorthand, standard.name)
		}
	}
}

// hasStandardFormats reports whether an --output flag offers JSON, and text or YAML first.
func hasStandardFormats(flag *pflag.Flag) bool {
	choice, ok := flag.Value.(*cli.Value)
	if !ok || !slices.Contains(choice.Choices, cli.OutputJSON) {
		return false
	}
	first := choice.Choices[0]
	return first == cli.OutputText || first == cli.OutputYAML
}
