package command

import (
	"slices"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
)

// HasConnectionFlags reports whether cmd has any of the flags that "kraftctl help connect" describes.
func HasConnectionFlags(cmd *cobra.Command) bool {
	return slices.ContainsFunc(cli.ConnectionFlags, func(name string) bool { return cmd.Flag(name) != nil })
}

// hideConnectionFlags removes the connection flags from the help of cmd and its subcommands. It
// is called only to print help, because the shell does not complete hidden flags.
func hideConnectionFlags(cmd *cobra.Command) {
	for _, name := range cli.ConnectionFlags {
		if flag := cmd.Flag(name); flag != nil {
			flag.Hidden = true
		}
	}
	for _, sub := range cmd.Commands() {
		hideConnectionFlags(sub)
	}
}
