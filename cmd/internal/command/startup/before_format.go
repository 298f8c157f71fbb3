package startup

import (
	"context"

	"github.com/kraftctl/kraftctl/access/collect/online"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/ensure"
	"github.com/kraftctl/kraftctl/format"
)

// GuardFormat is the [formatting.Guard] of the format command. If a leader of the plan's cluster
// answers, it applies the refusals of ensure.
func GuardFormat(app *cli.App, config *cli.ConfigOptions, plan *format.Plan) error {
	if !online.HasLeader(app.Opener.Kafka, plan.Node, plan.ClusterID) {
		return nil
	}

	// format has already accepted the version.
	node, err := loadNode(app, config, func(error) {})
	if err != nil {
		return err
	}

	restoreGC := app.CollectLessOften()
	defer restoreGC()
	return ensure.RefusePlan(context.Background(), EnsureEnv(app), node, plan)
}
