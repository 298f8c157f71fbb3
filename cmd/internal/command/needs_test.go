package command

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
)

// A command that connects without declaring its needs would reject @NAME and --bootstrap-server. One
// that declares too much could be redirected by a forgotten variable, or act on saved consent.
func TestCommandsDeclareTheirNeeds(t *testing.T) {
	takesNoAddress := []string{"ensure", "format", "quorum add-controller"}
	leadsToChange := []string{
		"quorum remove-controller", "quorum make-dynamic", "recover plan", "recover apply", "recover verify",
	}

	app, end := new(cli.App).Scope()
	defer end()

	var visit func(cmd *cobra.Command)
	visit = func(cmd *cobra.Command) {
		for _, sub := range cmd.Commands() {
			visit(sub)
		}

		name := strings.TrimPrefix(cmd.CommandPath(), "kraftctl ")
		needs := app.NeedsOf(cmd)
		want := cmd.Flag("command-config") != nil && !slices.Contains(takesNoAddress, name)
		if got := needs != nil; got != want {
			t.Errorf("%s declares its needs: %t, want %t", name, got, want)
		}
		if needs == nil {
			return
		}

		onlyReads := !slices.Contains(leadsToChange, name)
		if needs().OnlyReads != onlyReads {
			t.Errorf("%s: OnlyReads = %t, want %t", name, needs().OnlyReads, onlyReads)
		}
		if (!onlyReads || name == "ready") && needs().Default != source.NoDefault {
			t.Errorf("%s has a default target, want none", name)
		}
	}
	visit(newRoot(app))
}
