package rescue

import (
	"context"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/remote"
	"github.com/kraftctl/kraftctl/rescue/restore"
)

// checkQuorumIsDown queries the controllers in the backup, and returns a conflict if the
// original quorum still has a leader.
//
// If controllers are reachable but no leader can be confirmed, it only prints a warning. They
// may be voters that were already restored and are waiting for a majority.
func checkQuorumIsDown(app *cli.App, plan *restore.Plan) error {
	// Only a log with a new Raft epoch can overwrite the logs of running voters.
	if !plan.StartsNewEpoch() {
		return nil
	}

	addresses := plan.ControllerAddresses()
	if len(addresses) == 0 {
		warnQuorumUnchecked(app, "the backup contains no controller addresses", doNotStartHint)
		return nil
	}
	if app.Opener.AllUnreachable(addresses) {
		return nil
	}

	cluster, err := app.Opener.Connect(remote.Options{Servers: addresses})
	if err != nil {
		return err
	}
	defer cluster.Close()

	status, err := quorum.Describe(context.Background(), cluster, addresses...)
	if err != nil {
		warnQuorumUnchecked(app, err.Error(),
			doNotStartHint+"; pass --command-config if the controllers require TLS or SASL")
		return nil
	}
	return plan.CheckRunningQuorum(status)
}

// doNotStartHint is the hint for a restore that could not rule out a running quorum.
const doNotStartHint = "do not start the restored node while a controller with newer metadata is running"

// warnQuorumUnchecked warns that the state of the original quorum is unknown.
func warnQuorumUnchecked(app *cli.App, reason, hint string) {
	app.Logf("kraftctl: warning: cannot confirm that the original quorum is down: %s\n",
		reason)
	app.Logf("  hint: %s\n", hint)
}
