package command_test

import (
	"slices"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kraftctl/kraftctl/cmd/internal/command"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
)

// grammar are the flags that mean the same in every command, with their shorthands, and the names that other tools have for them.
var grammar = []struct {
	name, shorthand string
	not             []string
}{
	{"output", "o", nil},
	{"out", "", []string{"output-file", "file", "dest"}},
	{"dry-run", "", []string{"print", "preview", "plan-only"}},
	{"config", "c", []string{"properties", "server-properties"}},
	{"at", "", []string{"time", "when"}},
	{"from", "", []string{"since", "start", "after"}},
	{"to", "", []string{"end", "before"}},
	{"cluster-id", "t", nil},
	{"kafka-version", "", []string{"kafka"}},
	{"topic", "", []string{"topics"}},
}

// TestGrammar walks the command tree: a flag means the same everywhere.
func TestGrammar(t *testing.T) {
	var visit func(cmd *cobra.Command)
	visit = func(cmd *cobra.Command) {
		if cmd.Name() == "completion" {
			return
		}
		cmd.LocalFlags().VisitAll(func(f *pflag.Flag) { checkFlag(t, cmd, f) })
		for _, sub := range cmd.Commands() {
			visit(sub)
		}
	}
	visit(command.Tree())
}

func checkFlag(t *testing.T, cmd *cobra.Command, f *pflag.Flag) {
	for _, g := range grammar {
		switch {
		case slices.Contains(g.not, f.Name):
			t.Errorf("%s --%s: call it --%s", cmd.CommandPath(), f.Name, g.name)
		case f.Name == g.name && f.Shorthand != "" && f.Shorthand != g.shorthand, f.Name != g.name && f.Shorthand != "" && f.Shorthand == g.shorthand:
			t.Errorf("%s: -%s is not --%s", cmd.CommandPath(), f.Shorthand, f.Name)
		case f.Name == g.name && (f.Name == "output" || f.Name == "config") && f.Shorthand == "":
			t.Errorf("%s --%s has no -%s", cmd.CommandPath(), f.Name, g.shorthand)
		}
	}
	if f.Name != "output" {
		return
	}
	forms, ok := f.Value.(*cli.Value)
	if !ok || !slices.Contains(forms.Words, cli.OutputJSON) || !slices.Contains([]string{cli.OutputText, cli.OutputYAML}, forms.Words[0]) {
		t.Errorf("%s --output: register it with cli.RegisterOutput", cmd.CommandPath())
	}
}
