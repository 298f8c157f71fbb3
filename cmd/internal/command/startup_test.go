package command

import (
	"testing"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
)

func TestFrequentCommandsAreBuiltAlone(t *testing.T) {
	app, end := new(cli.App).Scope()
	defer end()
	allocationsOfAll := testing.AllocsPerRun(3, func() { newRoot(app) })

	for name := range frequentCommands {
		args := []string{name}
		alone, _, err := newRootFor(app, args).Find(args)
		if err != nil || alone.Name() != name {
			t.Fatalf("the tree for %s has the command %s (%v)", name, alone.Name(), err)
		}
		inFullTree, _, _ := newRoot(app).Find(args)
		want := inFullTree.UsageString()
		if got := alone.UsageString(); got != want {
			t.Errorf("usage of %s alone:\n%s\nwant:\n%s", name, got, want)
		}

		limit := allocationsOfAll / 8
		if name == "inspect" { // it has about half of all commands
			limit = allocationsOfAll * 2 / 3
		}
		if got := testing.AllocsPerRun(3, func() { newRootFor(app, args) }); got > limit {
			t.Errorf("building %s takes %.0f allocations, want at most %.0f", name, got, limit)
		}
	}
}
