package operate

import (
	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
)

// NewQuorum returns the quorum command.
func NewQuorum(app *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "quorum",
		Short: "Show the running controller quorum and change its voters",
		Long: `Show the state of a running cluster's KRaft controller quorum, or change which controllers are
voters.

Adding and removing voters requires a dynamic quorum (kraft.version 1). To convert a static quorum,
use 'kraftctl quorum make-dynamic'.`,
		RunE: cli.RunGroup,
	}
	cmd.AddCommand(newQuorumStatus(app), newAddController(app), newRemoveController(app), newMakeDynamic(app))
	return cmd
}
