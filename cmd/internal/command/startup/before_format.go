package startup

import (
	"context"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/ensure"
	"github.com/kraftctl/kraftctl/format"
)

// GuardFormat is the [formatting.Guard] of the format command. If the cluster is known to have run, it
// applies the refusals of ensure.
func GuardFormat(app *cli.App, config *cli.ConfigOptions, plan *format.Plan) error {
	restoreGC := app.CollectLessOften()
	defer restoreGC()

	return ensure.RefusePlan(context.Background(), EnsureEnv(app), plan, func() (*ensure.Node, error) {
		return loadNode(app, config, func(error) {}) // format has already accepted the version
	})
}
