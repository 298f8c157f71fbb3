package formatting

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
)

// NewRandomUUID returns the random-uuid command.
func NewRandomUUID(app *cli.App) *cobra.Command {
	var count int
	cmd := &cobra.Command{
		Use:     "random-uuid",
		Aliases: []string{"uuid", "generate-uuid"},
		Short:   "Generate a random cluster ID or directory ID",
		Long: `Generate random IDs in Kafka's UUID format (22 base64url characters).

To create a cluster, generate one ID and pass it to 'kraftctl format --cluster-id' on every node.
You can also use generated IDs as the directory IDs in --initial-controllers.`,
		Example: `  kraftctl random-uuid
  kraftctl random-uuid --count 3`,
		Args: cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			if count < 1 {
				return cli.UsageError(fmt.Errorf("invalid value %d for --count: must be at least 1", count), "")
			}
			return printIDs(app, count)
		},
	}
	cmd.Flags().IntVar(&count, "count", 1, "number of IDs to print, one per line")
	return cmd
}

// printIDs prints count random IDs, one per line.
func printIDs(app *cli.App, count int) error {
	for range count {
		id, err := clusterid.New(app.Rand)
		if err != nil {
			return err
		}
		if _, err := fmt.Fprintln(app.Out, id); err != nil {
			return err
		}
	}
	return nil
}
