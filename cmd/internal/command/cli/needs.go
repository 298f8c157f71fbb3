package cli

import (
	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/access/source"
)

// Declare states what cmd needs from its arguments. The command then accepts every notation of a
// target, and receives only paths and complete addresses.
func (app *App) Declare(cmd *cobra.Command, needs source.Needs) {
	app.DeclareFunc(cmd, func() source.Needs { return needs })
}

// DeclareFunc is like [App.Declare] for needs that depend on the flags of cmd.
func (app *App) DeclareFunc(cmd *cobra.Command, needs func() source.Needs) {
	if app.needs == nil {
		app.needs = map[*cobra.Command]func() source.Needs{}
	}
	app.needs[cmd] = needs
}

// NeedsOf returns what cmd has declared, or nil if it takes its arguments literally.
func (app *App) NeedsOf(cmd *cobra.Command) func() source.Needs {
	return app.needs[cmd]
}
