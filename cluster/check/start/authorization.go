package start

import (
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/cluster/check"
	"github.com/kraftctl/kraftctl/cluster/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/validate/rules"
)

var authorizationCheck = &check.Check{
	Subject:  "the authorizer",
	Rules:    []*finding.Rule{&rules.NotAuthorized.Rule},
	Needs:    facts.KindConfig | facts.KindVoters,
	Wants:    facts.KindMetadataLog,
	Optional: facts.KindDirectories | facts.KindLiveMetadata | facts.KindStores,
	EachNode: checkAuthorization,
}

// checkAuthorization finds the nodes whose requests a voter's authorizer will deny.
func checkAuthorization(p *check.Pass, controller *check.Node) {
	if !controller.IsVoter() || !controller.UsesStandardAuthorizer() || controller.Unresolved("super.users") {
		return
	}

	for _, client := range p.Nodes {
		// A controller connects to itself only for its broker role.
		needsNoConnection := client == controller && !client.IsBroker()
		if client.Exits() || needsNoConnection {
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
	principal, isKnown := PrincipalOf(client, controller)
	if isKnown && !controller.IsSet("principal.builder.class") {
		return principal, !AllowsClusterAction(controller, principal, controller.Log.State.Image)
	}

	// Other controllers may have ACLs that this one has not replicated yet.
	hasOtherControllers := p.IsPartial || p.Cluster.LiveMetadata.Known()
	return "", !hasOtherControllers && deniesEveryPrincipal(controller)
}

// deniesEveryPrincipal reports whether a controller certainly has no super users, no ACLs,
// and no allow.everyone.if.no.acl.found=true.
func deniesEveryPrincipal(controller *check.Node) bool {
	const allowKey = "allow.everyone.if.no.acl.found"
	allowEveryone, _ := controller.ExplicitValue(allowKey)
	mayAllowEveryone := controller.Unresolved(allowKey) || strings.EqualFold(allowEveryone, "true")
	mayHaveACLs := !controller.Facts.MetadataLog.Known() || len(controller.Log.State.ACLs) > 0
	return !controller.IsSet("super.users") && !mayAllowEveryone && !mayHaveACLs
}

// deniedFinding reports that a controller's authorizer will deny a client. principal is
// empty if the client's principal is not known.
func deniedFinding(client, controller *check.Node, principal string) finding.Finding {
	requests := "requests from " + client.Title()
	if client == controller {
		requests = "the node's own requests"
	}
	place := controller.Place("super.users", "authorizer.class.name")

	var f finding.Finding
	if principal == "" {
		f = rules.NotAuthorized.Finding(place, "the authorizer on %s will deny %s (super.users is not set)",
			controller.Title(), requests)
	} else {
		f = rules.NotAuthorized.Finding(place, "the authorizer on %s will deny %s (principal %s)",
			controller.Title(), requests, principal)
	}
	f.Key = "super.users"
	return f
}

// deniedPrincipals returns the known principals that nodes use on the controller listener or
// the inter-broker listener, and that the super users and ACLs of controller do not allow. Each
// broker stands for its peers, which may not have been given.
func deniedPrincipals(nodes []*check.Node, controller *check.Node) []string {
	var denied []string
	for _, n := range nodes {
		if !n.Facts.Config.Known() || n.IsSet("principal.builder.class") {
			continue
		}

		links := []Link{controllerLink(n, controller)}
		if n.IsBroker() {
			links = append(links, BrokerLink(n, n))
		}
		for _, link := range links {
			principal, isKnown := PrincipalOn(link)
			if isKnown && !AllowsClusterAction(controller, principal, controller.Log.State.Image) {
				denied = append(denied, principal)
			}
		}
	}
	return denied
}

// PrincipalOf returns the principal with which a node connects to a controller.
func PrincipalOf(client, controller *check.Node) (principal string, isKnown bool) {
	return PrincipalOn(controllerLink(client, controller))
}

// PrincipalOn returns the principal that the server of a link assigns to the client.
func PrincipalOn(l Link) (principal string, isKnown bool) {
	principal, usesCertificate := l.client.PrincipalAt(l.clientListener, l.server.Node, l.serverListener)
	if usesCertificate && !l.server.IsSet("ssl.principal.mapping.rules") {
		if stores := stores(l.client, l.clientListener); stores != nil {
			principal = stores.Principal()
		}
	}
	return principal, principal != ""
}

// AllowsClusterAction reports whether a server allows principal the ClusterAction operation.
// It follows Kafka's StandardAuthorizerData.authorize, and assumes that the client's host
// matches every ALLOW rule, and no DENY rule for a single host.
func AllowsClusterAction(server *check.Node, principal string, metadata *image.Image) bool {
	if server.IsSuperUser(principal) {
		return true
	}

	// A DENY rule overrides every ALLOW rule.
	for _, acl := range metadata.ACLs {
		if DeniesClusterAction(acl, principal) {
			return false
		}
	}

	hasClusterACL := false
	for _, acl := range metadata.ACLs {
		if !coversCluster(acl) {
			continue
		}
		hasClusterACL = true
		if acl.Permission == "ALLOW" && coversClusterAction(acl) && coversPrincipal(acl, principal) {
			return true
		}
	}

	// This setting applies only to a resource without any ACL.
	allowEveryone, _ := server.ExplicitValue("allow.everyone.if.no.acl.found")
	return !hasClusterACL && strings.EqualFold(allowEveryone, "true")
}

// coversCluster reports whether an ACL applies to the cluster resource.
func coversCluster(acl *image.ACL) bool {
	return acl.ResourceType == "CLUSTER" && acl.PatternType == "LITERAL"
}

// coversPrincipal reports whether an ACL names principal, or all users.
func coversPrincipal(acl *image.ACL, principal string) bool {
	return acl.Principal == principal || acl.Principal == "User:*"
}

// RejectsVotesAtStart reports whether n is one of several controllers and rejects the votes
// of the others until the quorum has a leader. It assumes that they connect with the same
// principal as n.
func RejectsVotesAtStart(n *check.Node) bool {
	hasDynamicPeers := len(n.Voters) == 0 && len(n.BootstrapServers) > 1
	hasPeers := len(n.Voters) > 1 || hasDynamicPeers
	return n.IsController() && hasPeers && rejectsBeforeLoadingACLs(n, n)
}

// rejectsBeforeLoadingACLs reports whether a controller that has just started rejects a client.
// Until there is a leader, StandardAuthorizer cannot load the ACLs and accepts only super
// users, even with allow.everyone.if.no.acl.found=true (seen on 4.3.1).
func rejectsBeforeLoadingACLs(controller, client *check.Node) bool {
	if !controller.UsesStandardAuthorizer() || controller.Unresolved("super.users") {
		return false
	}
	if !controller.IsSet("super.users") {
		return true
	}
	principal, isKnown := PrincipalOf(client, controller)
	return isKnown && !controller.IsSet("principal.builder.class") && !controller.IsSuperUser(principal)
}

// voteAuthorizationFailure returns why a voter's authorizer will reject a candidate's vote
// requests. It returns nil unless the rejection is certain.
func voteAuthorizationFailure(candidate, voter *check.Node) *check.ConnectionFailure {
	// A running voter may have loaded the ACLs from an earlier leader.
	mayHaveLoadedACLs := voter.Facts.Readiness.Value.Listening
	mayHaveOverrides := voter.Facts.Config.Certainty != facts.Observed
	if mayHaveLoadedACLs || mayHaveOverrides || !rejectsBeforeLoadingACLs(voter, candidate) {
		return nil
	}
	return &check.ConnectionFailure{
		Cause:  "the controllers are not in super.users",
		Detail: fmt.Sprintf("the authorizer on %s will reject vote requests from %s", voter.Title(), candidate.Title()),
		Why: "Until a leader is elected, StandardAuthorizer accepts requests only from super users, even if ACLs or " +
			"allow.everyone.if.no.acl.found would allow them. The controllers therefore reject each other's vote " +
			"requests.",
		Fix: rules.AddSuperUsersFix,
	}
}

// DeniesClusterAction reports whether acl denies ClusterAction to principal. It ignores a
// rule for a single host, because a broker's address is not known.
func DeniesClusterAction(acl *image.ACL, principal string) bool {
	deniesAllHosts := acl.Permission == "DENY" && acl.Host == "*"
	return deniesAllHosts && coversCluster(acl) && coversPrincipal(acl, principal) && coversClusterAction(acl)
}

// coversClusterAction reports whether an ACL applies to the ClusterAction operation, which
// brokers need for replication and for requests to the controller.
func coversClusterAction(acl *image.ACL) bool {
	return acl.Operation == "ALL" || acl.Operation == "CLUSTER_ACTION"
}
