package command

import (
	"testing"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
)

// A frequent command is built without the other commands, which must not change its flags.
func TestFrequentCommandsHaveTheSameUsageAlone(t *testing.T) {
	app, end := new(cli.App).Scope()
	defer end()

	for name := range frequentCommands {
		t.Run(name, func(t *testing.T) {
			got := usageOf(t, newRootFor(app, []string{name}), name)
			want := usageOf(t, newRoot(app), name)
			if got != want {
				t.Errorf("usage when built alone:\n%s\nwant the usage in the full tree:\n%s", got, want)
			}
		})
	}
}

// usageOf returns the usage text of the named subcommand of root.
func usageOf(t *testing.T, root *cobra.Command, name string) string {
	t.Helper()
	cmd, _, err := root.Find([]string{name})
	if err != nil {
		t.Fatalf("Find(%q) failed: %v", name, err)
	}
	if cmd.Name() != name {
		t.Fatalf("Find(%q) returned the command %q", name, cmd.Name())
	}
	return cmd.UsageString()
}

// Building a frequent command must cost only a fraction of building the full tree. The
// number of allocations stands in for the startup time, which is too noisy to test.
func TestFrequentCommandsAreBuiltAlone(t *testing.T) {
	const (
		runs               = 3
		maxFraction        = 1.0 / 8
		maxInspectFraction = 2.0 / 3 // about half of all commands are below inspect
	)
	app, end := new(cli.App).Scope()
	defer end()
	fullTreeAllocs := testing.AllocsPerRun(runs, func() { newRoot(app) })

	for name := range frequentCommands {
		limit := fullTreeAllocs * maxFraction
		if name == "inspect" {
			limit = fullTreeAllocs * maxInspectFraction
		}

		args := []string{name}
		got := testing.AllocsPerRun(runs, func() { newRootFor(app, args) })
		if got > limit {
			t.Errorf("building %s takes %.0f allocations, want at most %.0f", name, got, limit)
		}
	}
}
