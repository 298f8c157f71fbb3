package startup

import (
	"fmt"
	"io"
	"os"
	"runtime"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/internal/text"
)

// NewInstall returns the command that copies the running binary to a directory.
func NewInstall(app *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "install DIR",
		Short: "Copy the kraftctl binary to a directory or shared volume",
		Long: `Copy the running kraftctl binary to DIR/kraftctl. The directory must exist.

Use this command in place of cp, because the kraftctl container image has no shell and no cp. Run it
in an init container to copy kraftctl to a volume that Kafka's container also mounts. Kafka's
readiness probe can then run 'kraftctl ready'.

The command is safe to run at every start. An identical DIR/kraftctl is left as it is, and a
different file is replaced atomically.`,
		Example: `  kraftctl install /opt/kraftctl`,
		Args:    cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			return install(app, args[0])
		},
	}
}

// install copies the running binary to dir, unless dir already has an identical copy.
func install(app *cli.App, dir string) error {
	source, err := os.Executable()
	if err != nil {
		return fmt.Errorf("cannot find the running kraftctl binary: %w", err)
	}
	target := fsx.Join(dir, "kraftctl")
	if runtime.GOOS == "windows" {
		target += ".exe"
	}

	disk := fsx.OS{}
	open := func() (io.ReadCloser, error) { return disk.Open(source) }
	ctx, stop := cli.Interruptible()
	defer stop()
	changed, err := stage.InstallProgram(ctx, disk, target, open)
	if err != nil {
		return err
	}

	format := "%s is already up to date.\n"
	if changed {
		format = "Installed %s.\n"
	}
	_, err = fmt.Fprintf(app.Out, format, text.Escape(target))
	return err
}
