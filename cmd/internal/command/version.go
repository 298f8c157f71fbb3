package command

import (
	"runtime/debug"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
)

// versionReport is the JSON output of the version command.
type versionReport struct {
	// FormatVersion is the version of the report's format, not of kraftctl.
	FormatVersion int `json:"version"`
	cli.VersionInfo
}

// newVersion returns the version command.
func newVersion(app *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "version",
		Short: "Show kraftctl's version and the supported Kafka versions",
		Long:  `Print the version, commit, Go version and platform of this build, and the supported Kafka versions.`,
		Example: `  kraftctl version
  kraftctl version --output json`,
		Args: cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			build, _ := debug.ReadBuildInfo() // nil if the binary has no build information
			info := cli.CurrentVersion(build)
			return app.Print(versionReport{FormatVersion: 1, VersionInfo: info}, info.WriteText)
		},
	}
	app.RegisterOutput(cmd)
	return cmd
}
