package network

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/infer/peering"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/connection"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// AuthorizationCheck finds the nodes whose requests a voter's authorizer will deny.
var AuthorizationCheck = &check.Check{
	Subject:  "the authorizer",
	Rules:    []*finding.Rule{&rules.NotAuthorized.Rule},
	Needs:    facts.KindConfig | facts.KindVoters,
	Wants:    facts.KindMetadataLog,
	EachNode: checkAuthorization,
}

// FollowerAuthorizationCheck finds the brokers whose authorizer will deny the fetch requests of other
// brokers. For brokers that are all running, doctor reports that from the ACLs.
var FollowerAuthorizationCheck = &check.Check{
	Subject:  "authorization between brokers",
	Rules:    []*finding.Rule{&rules.NotAuthorized.Rule},
	Needs:    facts.KindConfig,
	Metadata: check.CurrentMetadata,
	Cluster:  checkFollowerAuthorization,
}

func checkAuthorization(p *check.Pass, controller *check.Node) {
	if !controller.IsVoter() || !controller.UsesStandardAuthorizer() {
		return
	}

	for _, client := range p.Nodes {
		// A controller connects to itself only for its broker role.
		needsNoConnection := client == controller && !client.IsBroker()
		if client.Exits() || needsNoConnection || !peering.AreConfigsKnown(client, controller) {
			continue
		}

		principal, isDenied := predictDenial(p, client, controller)
		if !isDenied {
			continue
		}

		f := deniedFinding(client, controller, principal)
		f.Fix = finding.Lines(rules.AddSuperUsersFix)
		if principal != "" {
			denied := append(deniedPrincipals(p.Nodes, controller), principal)
			f.Fix = finding.Lines(rules.SuperUsersFix(denied))
		}
		if principal == config.Anonymous {
			f.Fix = f.Fix.Casef("If you do not need ACLs").Thenf("Remove authorizer.class.name instead.")
		}

		// The controller itself and its fellow voters keep running. Any other node exits.
		if client == controller || client.IsVoterFor(controller) {
			p.NeverReady(client, f)
		} else {
			p.Exit(client, f, "Received cluster authorization error in response")
		}
	}
}

// predictDenial reports whether a controller will certainly deny the requests of a client.
// principal is empty if the client's principal is not known.
func predictDenial(p *check.Pass, client, controller *check.Node) (principal string, isDenied bool) {
	r := peering.Authorize(client, controller, connection.ToController, controller.Log.State.Image)
	if client != controller {
		listUnknownPrincipal(p, r)
	}

	// Other controllers may have ACLs that this one has not replicated yet.
	mayHaveACLs := p.IsPartial || p.Cluster.LiveMetadata.Known() || !controller.Facts.MetadataLog.Known()
	return r.Principal, r.FailsAt(connection.StepAuthorization) && (r.Principal != "" || !mayHaveACLs)
}

// listUnknownPrincipal lists the permissions as not checked if they depend on a principal that is not known.
func listUnknownPrincipal(p *check.Pass, r *connection.Result) {
	isAboutPrincipal := func(o connection.Obstacle) bool { return o.Reason == connection.UnknownPrincipal }
	if slices.ContainsFunc(r.Doubts, isAboutPrincipal) {
		p.Skip("whether the authorizer allows the nodes on listener "+r.Server.Listener,
			"kraftctl cannot determine their principals")
	}
}

func checkFollowerAuthorization(p *check.Pass) {
	brokers := startingBrokers(p)
	for _, leader := range brokers {
		if !leader.UsesStandardAuthorizer() {
			continue
		}

		var followers []int32
		var principals []string
		for _, follower := range brokers {
			if follower == leader || follower.Facts.Ready && leader.Facts.Ready {
				continue
			}
			r := peering.Authorize(follower, leader, connection.ToBroker, p.Metadata)
			listUnknownPrincipal(p, r)
			if r.FailsAt(connection.StepAuthorization) {
				followers = append(followers, follower.NodeID)
				if r.Principal != "" && !slices.Contains(principals, r.Principal) {
					principals = append(principals, r.Principal)
				}
			}
		}
		if len(followers) > 0 {
			p.Report(deniedFollowersFinding(leader, followers, principals))
		}
	}
}

// deniedFollowersFinding reports that a broker's authorizer will deny followers. principals has those
// of their principals that are known.
func deniedFollowersFinding(leader *check.Node, followers []int32, principals []string) finding.Finding {
	f := rules.NotAuthorized.Finding(leader.Place(config.SuperUsersKey, config.AuthorizerKey),
		"the authorizer on %s will not let %s replicate", leader.Title(), text.Nodes("broker", followers))
	f.Key = config.SuperUsersKey
	f.Why = "The brokers will start, but followers will fall out of sync, and writes with acks=all can time out."
	f.Fix = finding.Lines(rules.AddSuperUsersFix)
	if len(principals) > 0 {
		f.Fix = finding.Lines(rules.SuperUsersFix(principals))
	}
	for _, principal := range principals {
		f = f.WithEvidence(principal + " is not in super.users, and the ACLs do not allow it ClusterAction")
	}
	return f
}

// deniedFinding reports that a controller's authorizer will deny a client. principal is
// empty if the client's principal is not known.
func deniedFinding(client, controller *check.Node, principal string) finding.Finding {
	requests := "requests from " + client.Title()
	if client == controller {
		requests = "the node's own requests"
	}
	place := controller.Place("super.users", "authorizer.class.name")

	cause := "principal " + principal
	switch {
	case principal != "":
	case len(controller.SuperUsers()) == 0:
		cause = "super.users is not set"
	default:
		cause = "super.users has no certificate subject"
	}
	f := rules.NotAuthorized.Finding(place, "the authorizer on %s will deny %s (%s)",
		controller.Title(), requests, cause)
	f.Key = "super.users"
	return f
}

// deniedPrincipals returns the known principals that nodes use on the controller listener or
// the inter-broker listener, and that the super users and the ACLs on controller do not allow. Each
// broker stands for its peers, which may not have been given.
func deniedPrincipals(nodes []*check.Node, controller *check.Node) []string {
	metadata := controller.Log.State.Image
	var denied []string
	for _, n := range check.Configured(nodes) {
		denied = append(denied, peering.DeniedPrincipal(n, controller, connection.ToController, metadata)...)
		if n.IsBroker() {
			denied = append(denied, peering.DeniedPrincipal(n, n, connection.ToBroker, metadata)...)
		}
	}
	return denied
}

// RejectsVotesAtStart reports whether n is one of several controllers and rejects the votes
// of the others until the quorum has a leader. It assumes that they connect with the same
// principal as n.
func RejectsVotesAtStart(n *check.Node) bool {
	hasDynamicPeers := len(n.Voters) == 0 && len(n.BootstrapServers) > 1
	hasPeers := len(n.Voters) > 1 || hasDynamicPeers
	return n.IsController() && hasPeers &&
		peering.Authorize(n, n, connection.BetweenVoters, nil).FailsAt(connection.StepAuthorization)
}
