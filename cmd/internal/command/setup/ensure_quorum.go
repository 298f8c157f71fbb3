package setup

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/forecast"
	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/quorum"
)

// auto is the value of --quorum and --cluster-id that leaves the choice to ensure.
const auto = "auto"

// usesAuto reports whether --quorum or --cluster-id is "auto".
func (o *ensureOptions) usesAuto() bool {
	return o.quorum == auto || o.req.ClusterID == auto
}

// explicitClusterID returns the value of --cluster-id, or "" if that value is "auto".
func (o *ensureOptions) explicitClusterID() string {
	if o.req.ClusterID == auto {
		return ""
	}
	return o.req.ClusterID
}

// isDynamicController reports whether node is a controller without controller.quorum.voters.
func isDynamicController(node *config.Node) bool {
	return node.IsController() && len(node.Voters) == 0
}

// checkAutoFlags rejects uses of "auto" that do not fit the node's configuration. It must be
// called only if usesAuto is true, so that either --quorum or --cluster-id is "auto".
// joinsQuorum is true for --no-initial-controllers.
func (o *ensureOptions) checkAutoFlags(node *config.Node, joinsQuorum bool) error {
	hasFirstVoter := o.firstVoter >= 0
	needsQuorumMode := isDynamicController(node) && !joinsQuorum

	switch {
	case o.quorum == auto && !hasFirstVoter:
		return cli.UsageError(errors.New("--quorum auto requires --first-voter"),
			"pass --first-voter with the node ID of the controller that bootstraps the cluster; use the "+
				"same ID on every node")
	case o.quorum == auto && len(node.Voters) > 0:
		return cli.UsageError(
			errors.New("--quorum auto requires a dynamic quorum, "+
				"but controller.quorum.voters configures a static quorum"),
			"remove --quorum auto")
	case o.quorum != auto && needsQuorumMode:
		return cli.UsageError(
			errors.New("--cluster-id auto requires --quorum auto on the controllers of a dynamic quorum"),
			"add --quorum auto, or add --no-initial-controllers to join an existing cluster")
	case o.firstVoter == node.NodeID && !node.IsController():
		return cli.UsageError(
			fmt.Errorf("invalid --first-voter: node %d does not have the controller role in process.roles",
				o.firstVoter),
			"set --first-voter to the node ID of a controller")
	case hasFirstVoter && len(node.Voters) > 1:
		return cli.UsageError(
			errors.New("--cluster-id auto cannot bootstrap a static quorum that has more than one voter"),
			format.ClusterIDHint)
	}
	return nil
}

// resolveAuto replaces "auto" in a request: it sets the cluster ID, and whether the node
// bootstraps a new cluster or joins one. It returns a sentence that explains the choice, or a
// [*waitError] if the choice depends on controllers that are not running.
func (o *ensureOptions) resolveAuto(
	app *cli.App, cluster *collect.Cluster, req *format.Request,
) (explanation string, err error) {
	node := req.Node
	if err := o.checkAutoFlags(node, req.NoInitialControllers); err != nil {
		return "", err
	}

	newcomer := quorum.Newcomer{ID: node.NodeID, FirstVoter: o.firstVoter, Until: o.until}
	newcomer.ClusterID, newcomer.Blank = format.ReadClusterID(node)
	if o.req.ClusterID != auto {
		newcomer.ClusterID = o.req.ClusterID
	}
	decision, err := o.decideBootstrap(app, cluster, node, newcomer)
	if err != nil {
		return "", err
	}

	req.ClusterID = decision.ClusterID
	if req.ClusterID == "" {
		id, err := clusterid.New(app.Rand)
		if err != nil {
			return "", err
		}
		req.ClusterID = id.String()
	}

	bootstraps := decision.Found
	req.Standalone = isDynamicController(node) && bootstraps
	req.NoInitialControllers = isDynamicController(node) && !bootstraps

	action := "join the cluster"
	if bootstraps {
		action = "bootstrap a new cluster"
	}
	return fmt.Sprintf("node %d will %s: %s", node.NodeID, action, decision.Reason), nil
}

// decideBootstrap queries the other controllers if the decision depends on them. It repeats
// the query for the duration of --wait as long as waiting may help.
func (o *ensureOptions) decideBootstrap(
	app *cli.App, cluster *collect.Cluster, node *config.Node, newcomer quorum.Newcomer,
) (quorum.Decision, error) {
	// Joining is always safe, so the peers are queried only if the node might bootstrap
	// (that is, Found is true), or cannot decide without them.
	withoutPeers, err := newcomer.Decide(nil)
	if err == nil && !withoutPeers.Found {
		return withoutPeers, nil
	}

	controllers, err := app.Connect(quorum.ControllerOptions(node))
	if err != nil {
		return quorum.Decision{}, err
	}
	defer controllers.Close()

	var choice quorum.Decision
	decision := o.repeatWhileWaiting(app, cluster, func() forecast.Decision {
		peers := quorum.Peers(context.Background(), controllers)
		newcomer.Now = app.Now()
		choice, err = newcomer.Decide(peers)

		// Decide uses the exit code for findings to report that other nodes must start first.
		if cli.ExitCode(err) != int(cli.ExitFindings) {
			return forecast.Decision{Action: forecast.Format}
		}
		cause := collect.Unreachable
		if slices.ContainsFunc(peers, func(peer quorum.Peer) bool { return peer.Err != nil }) {
			cause = collect.NoAnswer
		}
		cluster.Time = newcomer.Now
		return forecast.AwaitCluster(cluster, collect.ReasonOf(cause, err))
	})
	if decision.Action == forecast.Wait {
		return quorum.Decision{}, &waitError{decision: decision}
	}
	return choice, err
}

// waitError reports that formatting cannot be planned until other nodes are running.
type waitError struct {
	decision forecast.Decision // its action is [forecast.Wait]
}

func (e *waitError) Error() string { return e.decision.Blockers[0].Message }

// askForClusterID sets cluster.ReportedClusterIDs if --cluster-id is "auto" and the ID therefore
// comes from the node's disk, which may be the wrong one.
func (o *ensureOptions) askForClusterID(app *cli.App, cluster *collect.Cluster) {
	node := cluster.Nodes[0]
	if o.req.ClusterID == auto && node.ClusterID() != "" && !quorum.IsOnlyController(node.Settings()) {
		cluster.ReportedClusterIDs = collect.QueryClusterIDs(app, node.Settings())
	}
}
