package ensure

import (
	"context"
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/collect/online"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/diagnose/start"
	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// usesAuto reports whether [Run] chooses the cluster ID, or whether the node bootstraps a dynamic
// quorum. In a static quorum, --first-voter only selects the node that generates the cluster ID.
func (r *Request) usesAuto() bool {
	choosesQuorum := r.FirstVoter >= 0 && len(r.Node.Settings().Voters) == 0
	return choosesQuorum || r.Format.ClusterID == quorum.Auto
}

// ExplicitClusterID returns the value of --cluster-id, or "" if that value is "auto".
func (r *Request) ExplicitClusterID() string {
	if r.Format.ClusterID == quorum.Auto {
		return ""
	}
	return r.Format.ClusterID
}

// isDynamicController reports whether node is a controller without controller.quorum.voters.
func isDynamicController(node *config.Node) bool {
	return node.IsController() && len(node.Voters) == 0
}

// checkAutoFlags rejects uses of --first-voter and --cluster-id auto that do not fit the node's
// configuration. It must be called only if usesAuto is true. joinsQuorum is true for
// --no-initial-controllers.
func (r *Request) checkAutoFlags(node *config.Node, joinsQuorum bool) error {
	hasFirstVoter := r.FirstVoter >= 0

	switch {
	case isDynamicController(node) && !hasFirstVoter && !joinsQuorum:
		const hint = "for a new cluster, pass --first-voter and --first-deployment-until; to join an existing " +
			"cluster, pass --no-initial-controllers"
		return fault.New(fault.Usage, hint,
			"--cluster-id auto requires --first-voter on the controllers of a dynamic quorum")
	case r.FirstVoter == node.NodeID && !node.IsController():
		return fault.New(fault.Usage, "set --first-voter to the node ID of a controller",
			"invalid --first-voter: node %d does not have the controller role in process.roles", r.FirstVoter)
	case hasFirstVoter && len(node.Voters) > 1:
		return fault.New(fault.Usage, format.ClusterIDHint,
			"--cluster-id auto cannot bootstrap a static quorum that has more than one voter")
	}
	return nil
}

// resolveAuto replaces "auto" in a request: it sets the cluster ID, and whether the node
// bootstraps a new cluster or joins one. It returns a sentence that explains the choice, or a
// [*decisionError] if the choice depends on controllers that are not running.
func (r *Request) resolveAuto(
	ctx context.Context, cluster *facts.Cluster, req *format.Request,
) (explanation string, err error) {
	node := req.Node
	if err := r.checkAutoFlags(node, req.NoInitialControllers); err != nil {
		return "", err
	}

	newcomer := quorum.Newcomer{ID: node.NodeID, FirstVoter: r.FirstVoter, Until: r.FirstDeploymentUntil}
	newcomer.ClusterID, newcomer.Blank = format.ReadClusterID(node)
	if req.ClusterID != quorum.Auto {
		newcomer.ClusterID = req.ClusterID
	}
	decision, err := r.decideBootstrap(ctx, cluster, node, newcomer)
	if err != nil {
		return "", err
	}

	req.ClusterID = decision.ClusterID
	if req.ClusterID == "" {
		id, err := clusterid.New(r.Env.Rand)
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

// stepToBecomeVoter returns the step that adds a new controller of a dynamic quorum as a voter.
// The fix is empty if the node needs no such step. stored is the node before it is formatted.
func (r *Request) stepToBecomeVoter(stored *facts.Node, req *format.Request) finding.Fix {
	node := req.Node
	if !remainsObserver(stored, req) {
		return finding.Fix{}
	}

	// The values of the overrides are not printed, because they may be secrets.
	input := &r.Node.input
	run := "run"
	if len(input.Overrides) > 0 {
		run = "run this command with the same --set flags"
	}
	join := finding.NewCommand("kraftctl", "quorum", "add-controller", "-c", input.File.Name).
		With("--kafka-version", req.Release.String())
	return finding.Fixf("node %d will be an observer until it is added as a voter. After the node has started, %s.",
		node.NodeID, run).Run(join).
		Risky(risky.AddVoter, risky.Observed{risky.QuorumIsDynamic: isDynamicController(node)})
}

// remainsObserver reports whether req formats a controller that will not vote until the operator adds it.
func remainsObserver(stored *facts.Node, req *format.Request) bool {
	node := req.Node
	if !isDynamicController(node) {
		return false
	}
	if !req.NoInitialControllers {
		return false // the node is one of the initial voters
	}
	if req.Release >= release.V4_2 && node.Bool(config.AutoJoinKey) {
		return false // the controller adds itself
	}
	if dir := stored.Directory(node.MetadataLogDir); dir != nil && !dir.NeedsFormatting() {
		return false // the controller keeps the directory ID that identifies it
	}

	log := stored.MetadataLog
	if !log.Known() || log.Value.EndOffset <= 0 {
		return true
	}

	// A voter that has lost only its meta.properties gets its directory ID back from its log.
	return log.Value.State.Voters[node.NodeID] == nil
}

// decideBootstrap queries the other controllers if the decision depends on them. It repeats
// the query for the duration of --wait as long as waiting may help.
func (r *Request) decideBootstrap(
	ctx context.Context, cluster *facts.Cluster, node *config.Node, newcomer quorum.Newcomer,
) (quorum.Decision, error) {
	// Joining is always safe, so the peers are queried only if the node might bootstrap
	// (that is, Found is true), or cannot decide without them.
	withoutPeers, err := newcomer.Decide(nil)
	if err == nil && !withoutPeers.Found {
		return withoutPeers, nil
	}

	controllers, err := r.Env.Connector.Connect(quorum.ControllerOptions(node))
	if err != nil {
		return quorum.Decision{}, err
	}
	defer controllers.Close()

	var choice quorum.Decision
	decision := r.repeatWhileWaiting(ctx, cluster, func() start.Decision {
		peers := quorum.Peers(ctx, controllers)
		newcomer.Now = r.Env.Now()
		choice, err = newcomer.Decide(peers)

		// Decide uses the exit code for findings to report that other nodes must start first.
		if fault.KindOf(err) != fault.Findings {
			return start.Decision{Action: start.Format}
		}
		cause := facts.Unreachable
		if slices.ContainsFunc(peers, func(peer quorum.Peer) bool { return peer.Err != nil }) {
			cause = facts.NoAnswer
		}
		cluster.Time = newcomer.Now
		return start.AwaitCluster(cluster, facts.ReasonOf(cause, err))
	})
	if decision.Action != start.Format {
		return quorum.Decision{}, &decisionError{decision: decision}
	}
	return choice, err
}

// decisionError reports that formatting cannot be planned until other nodes are running, or until
// the operator has acted.
type decisionError struct {
	decision start.Decision // its action is [start.Wait] or [start.Refuse]
}

func (e *decisionError) Error() string { return e.decision.Blockers[0].Message }

// askForClusterID sets cluster.ReportedClusterIDs if --cluster-id is "auto" and the ID therefore
// comes from the node's disk, which may be the wrong one.
func (r *Request) askForClusterID(cluster *facts.Cluster) {
	node := cluster.Nodes[0]
	if r.Format.ClusterID != quorum.Auto {
		return // the checks compare the disk with --cluster-id
	}
	if node.ClusterID() == "" {
		return // the ID will come from the controllers
	}
	if node.Settings().IsOnlyController() {
		return // there is no other controller to query
	}
	cluster.ReportedClusterIDs = online.QueryClusterIDs(r.Env.Connector, node.Settings())
}

// askForClusterIDBeforeFormatting sets cluster.ReportedClusterIDs if a directory is about to get the ID
// from the command line, and the controllers have just answered. Their metadata does not contain the ID.
func (r *Request) askForClusterIDBeforeFormatting(cluster *facts.Cluster) {
	node := cluster.Nodes[0]
	if len(infer.PlannedDirectories(node)) == 0 {
		return
	}
	if r.ExplicitClusterID() == "" {
		return // the ID comes from the disk or from the controllers; see askForClusterID
	}
	if !cluster.LiveMetadata.Known() {
		return
	}
	if cluster.ReportedClusterIDs.Known() {
		return // an earlier round of the wait has the answer
	}
	if ids := online.QueryClusterIDs(r.Env.Connector, node.Settings()); ids.Known() { // old versions report no ID
		cluster.ReportedClusterIDs = ids
	}
}
