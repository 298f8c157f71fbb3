package controllers

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/diagnose/check/nodestate"
	"github.com/kraftctl/kraftctl/diagnose/health/internal/logfindings"
	"github.com/kraftctl/kraftctl/diagnose/start/election"
	"github.com/kraftctl/kraftctl/diagnose/start/metadatalog"
	"github.com/kraftctl/kraftctl/diagnose/start/network"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/validate/rules"
)

var brokerForController = finding.Register(finding.Rule{
	Slug:     "controller-address-is-broker",
	Severity: finding.Error,
	What:     "A controller address in a node's configuration file points to a broker listener.",
	Why:      "A node cannot join the cluster through a broker listener, so it will never become ready.",
	Fix: "Set controller.quorum.bootstrap.servers to the addresses of the controllers. They usually listen on " +
		"port 9093.",
})

var damagedLeader = finding.Register(finding.Rule{
	Slug:     "leader-metadata-corrupt",
	Severity: finding.Error,
	What:     "The active controller returns metadata records that cannot be decoded.",
	Why:      "The controller may fail to restart, and a controller with a new disk may be unable to catch up.",
	Fix:      "Run 'kraftctl doctor' with the log directories of all controllers to find the corrupt file.",
})

// ControllersRespondCheck reports the queries of the controllers that found no leader or
// were rejected.
var ControllersRespondCheck = &check.Check{
	Subject: "the controllers",
	Needs:   facts.KindQuorum,
	Cluster: checkControllersRespond,
}

// ControllersHaveVotersCheck reports the controllers of a leaderless quorum that have metadata but
// no voters. Before a start, that is only a suspicion, because a leader could still send them the
// voters of a quorum that has become dynamic.
var ControllersHaveVotersCheck = &check.Check{
	Subject: "the voters",
	Needs:   facts.KindQuorum,
	Wants: facts.KindConfig | facts.KindVoters | facts.KindMetadataLog | facts.KindReadiness |
		facts.KindLeader,
	Cluster: checkControllersHaveVoters,
}

// QuorumHealthCheck reports the problems of [infer.AssessQuorum], except what nodes.DownNodesCheck reports.
var QuorumHealthCheck = &check.Check{
	Subject: "the controller quorum",
	Needs:   facts.KindQuorum | facts.KindLeader,
	Cluster: checkQuorumHealth,
}

// LeaderMetadataCheck reports why the metadata log could not be fetched from the active
// controller.
var LeaderMetadataCheck = &check.Check{
	Subject: "the metadata log of the active controller",
	Needs:   facts.KindQuorum,
	Wants:   facts.KindLeader,
	Cluster: checkLeaderMetadata,
}

func checkControllersRespond(p *check.Pass) {
	for _, query := range p.Cluster.Quorums {
		if repeatsOtherQuery(p, query) {
			continue
		}
		client := infer.NodeOfQuery(p, query)
		reason := query.Status.Reason

		// If the user passed the address, a rejected login or a closed connection only
		// shows that kraftctl's client settings are wrong.
		usedNodeSettings := client != nil
		isLoginRefused := usedNodeSettings && reason.Cause == facts.LoginRefused
		isConnectionClosed := usedNodeSettings && reason.Cause == facts.ConnectionClosed

		switch {
		case query.Status.Known():
			reportBrokerListeners(p, query, query.BrokerListeners...)
		case usedNodeSettings && reason.Cause == facts.LoginRefusedByBroker:
			// The settings for the controller listener rarely suit a broker listener, so
			// the failed login is only a symptom of the wrong address.
			p.MarkChecked(check.AreaControllers)
			reportBrokerListeners(p, query, reason.Server)
		case isLoginRefused:
			p.MarkChecked(check.AreaControllers)
			f := clusterrules.ControllersUnavailable.At(client.QuorumPlace(),
				"%s cannot authenticate to the controllers", client.Title())
			f.Why = "A node that cannot authenticate to the controllers cannot join the cluster."
			f.Key = "sasl.jaas.config"
			f.IsSymptom = false
			f.Fix = finding.Advice(text.Sentence(reason.Hint))
			p.Report(f.WithEvidence(reason.Message))
		case reason.Cause == facts.NoLeader || isConnectionClosed:
			p.MarkChecked(check.AreaControllers)
			reportMissingLeader(p, query)
		case infer.IsHandshakeRejected(client, reason):
			p.MarkChecked(check.AreaControllers)
			p.Report(advice.RejectionFinding(client, client.ControllerListenerName(), reason))
		default:
			p.SkipUnknown(cmp.Or(reason.Subject, "the controllers"), reason)
		}
	}
}

// repeatsOtherQuery reports whether a query went through a local broker, and the state of the quorum
// is reported for the nodes' configuration files instead.
func repeatsOtherQuery(p *check.Pass, query *facts.QuorumQuery) bool {
	isConclusive := func(other *facts.QuorumQuery) bool {
		return other != query && (other.Status.Known() || other.Status.Reason.Cause == facts.NoLeader)
	}
	hasOwnCluster := p.Cluster.BrokerView != nil // the cluster with the files has a copy of the query
	return query.IsViaLocalBroker && (hasOwnCluster || slices.ContainsFunc(p.Cluster.Quorums, isConclusive))
}

// reportMissingLeader reports that a query found no leader, with the likely cause if the
// nodes' files show one.
func reportMissingLeader(p *check.Pass, query *facts.QuorumQuery) {
	var down, rejectingVotes []int32
	for _, n := range check.Configured(p.AllNodes) {
		if n.IsController() && n.Facts.IsDown() {
			down = append(down, n.NodeID)
		}
		if network.RejectsVotesAtStart(n) {
			rejectingVotes = append(rejectingVotes, n.NodeID)
		}
	}

	reason := query.Status.Reason
	f := clusterrules.ControllersUnavailable.At(infer.PlaceOfQuery(p, query), "%s", reason.Message).
		WithEvidence(reason.Details...)
	voter, isBlocked := blockedVoter(infer.NodeOfQuery(p, query), query)
	switch {
	case len(rejectingVotes) > 0:
		f = withAuthorizerCause(f, rejectingVotes)
	case isBlocked:
		f.Message += fmt.Sprintf(", and controller %d responds locally but not at %s", voter.ID, voter.HostPort)
		f.Key = config.VotersKey
		f.Fix = finding.Advice("Check the DNS name, firewall and port forwarding of each voter's address.").
			Then(startControllersFix(p, down, ""))
	case p.Cluster.BrokerView != nil:
		f = f.WithEvidence("the broker answers other requests, so either the quorum has no leader or the broker " +
			"cannot reach the leader")
		for _, node := range infer.NodeStates(p).Nodes {
			if node.State == nodestate.Unreachable { // it may also be a controller
				f = f.WithEvidence(fmt.Sprintf("node %d does not answer: %s", node.ID, node.Evidence[0]))
			}
		}
		f.Fix = finding.Advice("Check that a majority of the controllers is running, and that the brokers can " +
			"connect to the controller listener.")
	case len(down) == 1 && p.LocalNode(down[0]).IsOnlyVoter():
		f.Fix = advice.StartNodesFix("node", down...)
		if infer.HasEmptyLog(p.LocalNode(down[0])) {
			f.Fix = advice.OnlyIfClusterIsNew(f.Fix)
		}
	case reason.IsSilent:
		f.Fix = finding.Advice("If a controller accepts connections but does not respond, check whether its " +
			"process is suspended, or is stalled by garbage collection or a disk.").
			Then(startControllersFix(p, down, ""))
	default:
		f.Fix = startControllersFix(p, down, reason.Hint)
	}

	// A setting that is known to be wrong is a more likely cause than lost disks.
	f.IsSymptom = f.Key == ""
	if f.IsSymptom {
		f = withSuspectedLoss(p, withStoppedMajority(p.Census, f))
	}
	isWaiting := func(n *check.Node) bool { return !n.Facts.Ready && infer.ShowsProcess(n.Facts) }
	if n, found := sliceutil.Find(p.GivenNodes, isWaiting); found && f.IsSymptom {
		f = f.WithEvidence(logfindings.DescribeActivity(n)...)
	}

	// With the disks of a node, withSuspectedLoss has added the whole command.
	if len(p.GivenNodes)+len(p.Cluster.Pods) == 0 && reason.Cause == facts.NoLeader {
		f.Fix = f.Fix.Casef("If the disks of at least half of the controllers are permanently lost").
			Thenf("Pass the surviving nodes to 'kraftctl recover plan', and list the lost nodes in --dead.").
			See(lostQuorumTopic)
	}
	p.Report(f)
}

func checkControllersHaveVoters(p *check.Pass) {
	if !p.Census.IsQueried || !p.Census.LacksLeader {
		return
	}

	// The simulated start leaves out the controllers that are already running.
	if f, isLost := advice.FindLostVoters(p); isLost && !slices.ContainsFunc(p.Predictions(), advice.PlansRecovery) {
		p.Report(f)
	}

	for _, n := range sliceutil.Filter(check.Configured(p.AllNodes), isStuckWithoutVoters) {
		f := clusterrules.NoVoters.At(n.QuorumPlace(),
			"%s is not set on %s, and its metadata log has no voters", config.VotersKey, n.Title())
		f.Key = config.VotersKey
		f.Why = "A controller without voters cannot start an election. Setting " +
			"controller.quorum.bootstrap.servers does not make a static quorum dynamic."
		f.Fix = finding.Fixf("Restore the previous value of %s on every node that lacks it.", config.VotersKey).
			Thenf("Restart those nodes.").Does(finding.Restart()).See("static-voters")
		p.Supersede(f)
	}
}

// isStuckWithoutVoters reports whether a controller that has run before is now waiting without
// any voters, or cannot start without them.
func isStuckWithoutVoters(n *check.Node) bool {
	isKnown := n.Facts.MetadataLog.Known() && n.Log.State != nil && !n.Unresolved(config.VotersKey)
	if !n.IsController() || !isKnown || !n.HasMetadataRecords() || len(n.EffectiveVoterIDs()) > 0 {
		return false
	}

	// A controller that last voted for itself resumes as a candidate, and exits (seen on 4.3.1).
	wasCandidate := n.Log.QuorumState != nil && n.Log.QuorumState.VotedID == n.NodeID
	return n.Facts.Readiness.Value.Listening || wasCandidate
}

// blockedVoter returns the static voter entry of n if the controller responds on its own machine,
// but has not answered query at the address in that entry. n may be nil.
func blockedVoter(n *check.Node, query *facts.QuorumQuery) (config.Voter, bool) {
	if n == nil || !n.Facts.Readiness.Value.ControllerResponds || n.Facts.IsRemote || query.IsForwarded {
		return config.Voter{}, false
	}
	return sliceutil.Find(n.Voters, func(voter config.Voter) bool {
		return voter.ID == n.NodeID && slices.Contains(query.SilentServers, voter.HostPort.String())
	})
}

// withAuthorizerCause attributes a missing leader to the authorizers of some controllers.
func withAuthorizerCause(f finding.Finding, controllers []int32) finding.Finding {
	f.Why = "Until a leader is elected, StandardAuthorizer cannot load the ACLs and accepts requests only from " +
		"super users. The controllers therefore reject each other's vote requests with AuthorizerNotReadyException " +
		"and cannot elect a leader."
	f.Fix = finding.Lines(rules.AddSuperUsersFix).
		Thenf("Start or restart the nodes.").Does(finding.Restart(controllers...))
	f.Key = "super.users"
	return f.WithEvidence("possible cause: StandardAuthorizer is enabled, but super.users does not list " +
		"the controllers' principals on " + text.Nodes("node", controllers))
}

// startControllersFix returns the advice for a quorum without a leader. down lists the controllers that
// are known to be stopped, and hint is a clause with the next step if all controllers are running.
func startControllersFix(p *check.Pass, down []int32, hint string) finding.Fix {
	var given, voters []int32
	for _, n := range check.Configured(p.AllNodes) {
		given = append(given, n.NodeID)
		voters = append(voters, n.EffectiveVoterIDs()...)
	}
	slices.Sort(voters)
	unseen := sliceutil.Reject(slices.Compact(voters), func(id int32) bool { return slices.Contains(given, id) })
	notDown := sliceutil.Reject(given, func(id int32) bool { return slices.Contains(down, id) })

	var fix finding.Fix
	if len(down) > 0 {
		fix = advice.StartNodesFix("node", down...)
	}
	switch {
	case len(unseen) > 0:
		fix = fix.Thenf("Start Kafka on %s, unless it is running.", text.Nodes("controller", unseen)).
			Does(finding.StartOthers(notDown...))
	case len(down) == 0:
		fix = fix.Thenf("Start the controllers that are down.").Does(finding.StartOthers(notDown...))
	case len(voters) == 0:
		fix = fix.Thenf("Start any other controller that is down.").Does(finding.StartOthers(notDown...))
	}

	if len(down) == 0 && hint != "" {
		fix = fix.Thenf("If the controllers are running, %s.", hint)
	}
	return fix.See(lostQuorumTopic)
}

// reportBrokerListeners reports configured controller addresses that lead to a broker.
func reportBrokerListeners(p *check.Pass, query *facts.QuorumQuery, brokers ...string) {
	// If the query has failed, the configuration of another node may lead to the controllers.
	var servers string
	if query.Status.Known() {
		servers = query.Status.Value.BootstrapServers()
	} else if leader := p.Cluster.LeaderQuery(); leader != nil {
		servers = leader.Status.Value.BootstrapServers()
	}

	client := infer.NodeOfQuery(p, query)
	for _, server := range brokers {
		f := brokerForController.At(infer.PlaceOfQuery(p, query),
			"%s expects a controller at %s, but that address is a broker listener", client.Title(), server)
		f.Fix = finding.Advice("Configure the addresses of the controllers instead. " +
			"Controllers usually listen on port 9093.")
		if servers != "" {
			f.Fix = finding.Advice("Configure the addresses of the controllers instead: " +
				"controller.quorum.bootstrap.servers=" + servers)
		}
		p.Report(f)
	}
}

func checkQuorumHealth(p *check.Pass) {
	leader := infer.QueryToAssess(p.Cluster)
	if leader == nil {
		return
	}
	p.MarkChecked(check.AreaControllers)
	status := leader.Status.Value
	assessment := infer.AssessQuorum(p, leader)

	lacksRegistrations := !p.Cluster.LiveMetadata.Known() || p.Cluster.BrokerView != nil
	hasNoRole := func(node nodestate.Node) bool { return len(node.Roles) == 0 }
	mayMissControllers := status.IsDynamic() && len(leader.Probes.NonVoters) == 0 && lacksRegistrations
	if mayMissControllers && slices.ContainsFunc(infer.NodeStates(p).Nodes, hasNoRole) {
		p.Skip("whether an observer is a controller", "the metadata log could not be read")
	}
	if leader.IsForwarded && !p.Cluster.Advertised.Known() {
		p.Skip("the advertised addresses", "kraftctl is connected through a port-forward, which bypasses the DNS "+
			"names and Kubernetes Services that clients use")
	}
	for _, skipped := range assessment.NotChecked {
		p.Skip(skipped.What, skipped.Because)
	}

	hasDownVoter := slices.ContainsFunc(status.VoterIDs(), func(id int32) bool { return infer.IsDownVoter(p, id) })
	for _, f := range assessment.Findings {
		isAboutDownVoter := check.HasRule(f, quorum.VoterBehind) && infer.IsDownVoter(p, *f.NodeID)
		if isAboutDownVoter || hasDownVoter && quorum.FollowsFromStoppedVoter(f) {
			continue
		}

		// The advice names nodes by their IDs, which must therefore be unique.
		if check.HasRule(f, quorum.TwoLeaders) && !status.SharesNodeIDs(leader.Probes.Rival(status)) {
			f = election.WithSplitBrainAdvice(p, f)
		}
		p.Report(attributeToLocalNode(p, f))
	}
}

// attributeToLocalNode points a finding about a controller to the controller's configuration
// file, if that is known. If the controller is only an observer, the fix becomes the
// command that adds it to the quorum.
func attributeToLocalNode(p *check.Pass, f finding.Finding) finding.Finding {
	if f.NodeID == nil {
		return f
	}
	n := p.LocalNode(*f.NodeID)
	if n == nil {
		return f
	}

	f.Place = n.Place()
	if n.Facts.IsObserver {
		isDynamic := len(n.Voters) == 0 || n.HasDynamicQuorum()
		f.Fix = finding.Fixf("Add controller %d to the voters.", n.NodeID).
			Run(finding.NewCommand("kraftctl", "quorum", "add-controller", "-c", n.File).With(p.VersionFlag()...)).
			Risky(risky.AddVoter, risky.Observed{risky.QuorumIsDynamic: isDynamic})
	}
	return f
}

func checkLeaderMetadata(p *check.Pass) {
	if view := p.Cluster.BrokerView; view != nil {
		listViewGaps(p, view)
		return
	}

	for _, query := range p.Cluster.Quorums {
		failure := query.MetadataFailure
		if failure == nil {
			continue
		}

		skipped := failure.Skipped(string(check.AreaPartitions))
		if failure.Cause == facts.OtherDistribution {
			p.Report(metadatalog.DistributionFinding(infer.PlaceOfQuery(p, query), *failure))
		}
		if failure.Cause == facts.CorruptMetadata {
			place := finding.Place{File: failure.Server}
			f := damagedLeader.At(place, "the active controller's metadata log is corrupt")
			p.Report(f.WithEvidence(failure.Message))
			skipped.Because = "the active controller's metadata log is corrupt, and no other metadata log is available"
		}
		if !p.Cluster.LiveMetadata.Known() {
			p.SkipItem(skipped)
		}
	}
}

// listViewGaps lists the checks that have run without their facts, because a broker cannot supply them.
func listViewGaps(p *check.Pass, view *facts.BrokerView) {
	for _, gap := range view.Gaps() {
		p.SkipUnknown(gap.What, gap.Reason)
	}

	skipped := finding.Skipped{
		What:    "the recent changes, ACLs and other listeners",
		Because: "kraftctl used the metadata of the broker at " + view.Server + "; " + kafka.LogRequirement,
	}
	for _, query := range p.Cluster.Quorums {
		if failure := query.MetadataFailure; failure != nil {
			cause := failure.Message
			if len(failure.Details) > 0 {
				cause = failure.Details[0]
			}
			skipped.Because += " (" + cause + ")"
			skipped.IsFailure = query.HasReachedController && failure.IsFailure()
			break
		}
	}
	p.SkipItem(skipped)
}
