package check

import (
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
)

var notAuthorized = finding.Register(finding.Rule{
	Slug:     "not-authorized",
	Severity: finding.Error,
	What: "A controller's authorizer denies requests from other nodes, because their principal is not in " +
		"super.users and no ACL grants it ClusterAction.",
	Why: "A denied controller cannot take part in elections, and a denied broker exits or never becomes ready.",
	Fix: "Add the nodes' principals to super.users on every node. If the nodes connect as User:ANONYMOUS, first " +
		"enable authentication on the controller listener (SASL, or SSL with ssl.client.auth=required).",
})

func init() {
	register(check{
		subject:  "the authorizer",
		stage:    stageAuthorization,
		needs:    collect.KindConfig,
		eachNode: checkAuthorization,
	})
}

// anonymous is the principal of a connection that is not authenticated.
const anonymous = "User:ANONYMOUS"

// checkAuthorization finds the nodes whose requests a voter's authorizer will deny.
func checkAuthorization(p *pass, controller *node) {
	if !controller.isVoter() || !controller.usesStandardAuthorizer() || controller.Unresolved("super.users") {
		return
	}

	for _, client := range p.nodes {
		// A controller connects to itself only for its broker role.
		needsNoConnection := client == controller && !client.IsBroker()
		if client.exits() || needsNoConnection {
			continue
		}

		principal, isDenied := p.predictDenial(client, controller)
		if !isDenied {
			continue
		}

		f := deniedFinding(client, controller, principal)
		// The controller itself and its fellow voters keep running. Any other node exits.
		if client == controller || client.isVoterFor(controller) {
			p.neverReady(client, f)
		} else {
			p.exit(client, f, "Received cluster authorization error in response")
		}
	}
}

// usesStandardAuthorizer reports whether the node uses Kafka's own authorizer, which is the
// only one whose decisions can be predicted.
func (n *node) usesStandardAuthorizer() bool {
	class, _ := n.Text("authorizer.class.name")
	return strings.HasSuffix(class, ".StandardAuthorizer")
}

// predictDenial reports whether a controller will certainly deny the requests of a client.
// principal is empty if the client's principal is not known.
func (p *pass) predictDenial(client, controller *node) (principal string, isDenied bool) {
	principal, isKnown := principalOf(client, controller)
	if isKnown && !controller.IsSet("principal.builder.class") {
		return principal, !allowsClusterAction(controller, principal, controller.log.State.Image)
	}

	// Other controllers may have ACLs that this one has not replicated yet.
	hasOtherControllers := p.isPartial || p.cluster.LiveMetadata.Known()
	return "", !hasOtherControllers && deniesEveryPrincipal(controller)
}

// deniesEveryPrincipal reports whether a controller certainly has no super users, no ACLs,
// and no allow.everyone.if.no.acl.found=true.
func deniesEveryPrincipal(controller *node) bool {
	const allowKey = "allow.everyone.if.no.acl.found"
	allowEveryone, _ := controller.ExplicitValue(allowKey)
	mayAllowEveryone := controller.Unresolved(allowKey) || strings.EqualFold(allowEveryone, "true")
	mayHaveACLs := !controller.facts.MetadataLog.Known() || len(controller.log.State.ACLs) > 0
	return !controller.IsSet("super.users") && !mayAllowEveryone && !mayHaveACLs
}

// deniedFinding reports that a controller's authorizer will deny a client. principal is
// empty if the client's principal is not known.
func deniedFinding(client, controller *node, principal string) finding.Finding {
	requests := "requests from " + client.Title()
	if client == controller {
		requests = "the node's own requests"
	}
	place := controller.Place("super.users", "authorizer.class.name")

	var f finding.Finding
	if principal == "" {
		f = notAuthorized.At(place, "the authorizer on %s will deny %s (super.users is not set)",
			controller.Title(), requests)
	} else {
		f = notAuthorized.At(place, "the authorizer on %s will deny %s (principal %s)",
			controller.Title(), requests, principal)
	}
	f.Key = "super.users"
	f.Fix = superUsersFix(principal)
	return f
}

// superUsersFix returns advice on how to authorize principal, which is empty if not known.
func superUsersFix(principal string) string {
	switch principal {
	case "":
		return "Add the principals of all controllers and brokers to super.users on every node."
	case anonymous:
		return "Enable authentication on the controller listener (SASL, or SSL with ssl.client.auth=required), " +
			"and add the nodes' principals to super.users on every node. Alternatively, remove " +
			"authorizer.class.name. Adding User:ANONYMOUS to super.users would give every unauthenticated " +
			"client full access."
	default:
		return fmt.Sprintf("Add %s to super.users on every node.", principal)
	}
}

// principalOf returns the principal with which a node connects to a controller.
func principalOf(client, controller *node) (principal string, isKnown bool) {
	return principalOn(controllerLink(client, controller))
}

// principalOn returns the principal that the server of a link assigns to the client.
func principalOn(l link) (principal string, isKnown bool) {
	settings, err := l.client.ClientProperties(l.clientListener)
	if err != nil || l.clientListener == "" {
		return "", false
	}

	switch protocol := settings["security.protocol"]; {
	case strings.HasPrefix(protocol, "SASL"):
		login, parseErr := config.ParseLogin(settings["sasl.jaas.config"])
		if parseErr != nil || login.Options["username"] == "" {
			return "", false
		}
		return "User:" + login.PrintableUsername(), true

	case protocol == "SSL" && l.server.clientAuth(l.serverListener) != "none":
		stores := l.client.stores(l.clientListener)
		if stores == nil || l.server.IsSet("ssl.principal.mapping.rules") {
			return "", false
		}
		return stores.Principal(), stores.Principal() != ""

	default:
		return anonymous, true
	}
}

// allowsClusterAction reports whether a server allows principal the ClusterAction operation.
// It follows Kafka's StandardAuthorizerData.authorize, and assumes that the client's host
// matches every ALLOW rule, and no DENY rule for a single host.
func allowsClusterAction(server *node, principal string, metadata *image.Image) bool {
	if isSuperUser(server, principal) {
		return true
	}

	// A DENY rule overrides every ALLOW rule.
	for _, acl := range metadata.ACLs {
		if deniesClusterAction(acl, principal) {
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

// isSuperUser reports whether principal is in the server's super.users, which is separated
// by semicolons.
func isSuperUser(server *node, principal string) bool {
	superUsers, _ := server.ExplicitValue("super.users")
	for user := range strings.SplitSeq(superUsers, ";") {
		if strings.TrimSpace(user) == principal {
			return true
		}
	}
	return false
}

// rejectsVotesAtStart reports whether n is one of several controllers and rejects the votes
// of the others until the quorum has a leader. It assumes that they connect with the same
// principal as n.
func rejectsVotesAtStart(n *node) bool {
	hasDynamicPeers := len(n.Voters) == 0 && len(n.BootstrapServers) > 1
	hasPeers := len(n.Voters) > 1 || hasDynamicPeers
	return n.IsController() && hasPeers && rejectsBeforeLoadingACLs(n, n)
}

// rejectsBeforeLoadingACLs reports whether a controller that has just started rejects a client.
// Until there is a leader, StandardAuthorizer cannot load the ACLs and accepts only super
// users, even with allow.everyone.if.no.acl.found=true (seen on 4.3.1).
func rejectsBeforeLoadingACLs(controller, client *node) bool {
	if !controller.usesStandardAuthorizer() || controller.Unresolved("super.users") {
		return false
	}
	if !controller.IsSet("super.users") {
		return true
	}
	principal, isKnown := principalOf(client, controller)
	return isKnown && !controller.IsSet("principal.builder.class") && !isSuperUser(controller, principal)
}

// voteAuthorizationFailure returns why a voter's authorizer will reject a candidate's vote
// requests. It returns nil unless the rejection is certain.
func voteAuthorizationFailure(candidate, voter *node) *connectionFailure {
	// A running voter may have loaded the ACLs from an earlier leader.
	mayHaveLoadedACLs := voter.facts.Readiness.Value.Listening
	mayHaveOverrides := voter.facts.Config.Certainty != collect.Observed
	if mayHaveLoadedACLs || mayHaveOverrides || !rejectsBeforeLoadingACLs(voter, candidate) {
		return nil
	}
	return &connectionFailure{
		cause:  "the controllers are not in super.users",
		detail: fmt.Sprintf("the authorizer on %s will reject vote requests from %s", voter.Title(), candidate.Title()),
		why: "Until a leader is elected, StandardAuthorizer accepts requests only from super users, even if ACLs or " +
			"allow.everyone.if.no.acl.found would allow them. The controllers therefore reject each other's vote " +
			"requests.",
		fix: "Add the principals of all controllers and brokers to super.users on every node. If the nodes " +
			"connect as User:ANONYMOUS, first enable authentication on the controller listener.",
	}
}

// deniesClusterAction reports whether acl denies ClusterAction to principal. It ignores a
// rule for a single host, because a broker's address is not known.
func deniesClusterAction(acl *image.ACL, principal string) bool {
	deniesAllHosts := acl.Permission == "DENY" && acl.Host == "*"
	return deniesAllHosts && coversCluster(acl) && coversPrincipal(acl, principal) && coversClusterAction(acl)
}

// coversClusterAction reports whether an ACL applies to the ClusterAction operation, which
// brokers need for replication and for requests to the controller.
func coversClusterAction(acl *image.ACL) bool {
	return acl.Operation == "ALL" || acl.Operation == "CLUSTER_ACTION"
}
