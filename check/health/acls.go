package health

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/check/disks"
	"github.com/kraftctl/kraftctl/check/start"
	"github.com/kraftctl/kraftctl/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/kafkatool"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/validate"
)

var brokersLockedOut = finding.Register(finding.Rule{
	Slug:     "acl-locks-out-brokers",
	Severity: finding.Error,
	Impact:   finding.Outage,
	Effects:  finding.Effects{InCluster: []*finding.Rule{&validate.NotAuthorized.Rule}},
	What:     "The ACLs of a running cluster deny ClusterAction to the principal that the brokers use.",
	Why:      "Brokers without ClusterAction cannot replicate partitions or send heartbeats to the controllers.",
	Fix:      validate.AddSuperUsersFix + "\nRestart the nodes, unless you revert the ACL change instead.",
})

var everyoneDenied = finding.Register(finding.Rule{
	Slug:     "acl-denies-everyone",
	Severity: finding.Warning,
	Impact:   finding.Outage,
	What: "A DENY ACL for all principals (User:*) on all hosts blocks an operation that clients need, such as " +
		"reading or writing a topic.",
	Why: "A DENY rule overrides every ALLOW rule, so only super users can perform the operation.",
	Fix: "Remove the ACL with kafka-acls.sh.",
})

var brokerPermissionsCheck = &check.Check{
	Subject:  "the permissions of the brokers",
	Rules:    []*finding.Rule{brokersLockedOut},
	Needs:    facts.KindConfig,
	Wants:    facts.KindReadiness | facts.KindLiveMetadata | facts.KindLeader,
	Optional: facts.KindStores | facts.KindStoredMetadata | facts.KindMetadataLog,
	Cluster:  checkBrokerPermissions,
}

var denyAllACLsCheck = &check.Check{
	Subject:  "the ACLs",
	Rules:    []*finding.Rule{everyoneDenied},
	Metadata: check.ObservedMetadata,
	Cluster:  checkDenyAllACLs,
}

// checkBrokerPermissions reports that the ACLs deny ClusterAction to a running broker. The
// finding describes the first denial, and its fix covers all of them.
func checkBrokerPermissions(p *check.Pass) {
	if denied, firstServer := findLockout(p); len(denied) > 0 {
		metadata, place := lastKnownMetadata(p)
		f := lockoutFinding(denied[0], firstServer, place)
		f.Fix = lockoutFix(denied, metadata).Or(f.Fix)
		p.Report(f)
	}
}

// findLockout returns the principals of running brokers to which the ACLs deny ClusterAction, and
// the first node that denies one of them.
func findLockout(p *check.Pass) (denied []string, firstServer *check.Node) {
	// Without any ACL, the fault is in the configuration, which the simulated start reports.
	metadata, _ := lastKnownMetadata(p)
	if metadata == nil || len(metadata.ACLs) == 0 && p.Predicts(&validate.NotAuthorized.Rule) {
		return nil, nil
	}

	for _, client := range check.Configured(p.AllNodes) {
		if !client.IsBroker() || !client.Facts.Readiness.Value.Listening {
			continue
		}
		for _, server := range check.Configured(p.AllNodes) {
			for _, principal := range deniedPrincipals(client, server, metadata) {
				if firstServer == nil {
					firstServer = server
				}
				if !slices.Contains(denied, principal) {
					denied = append(denied, principal)
				}
			}
		}
	}
	return denied, firstServer
}

// deniedPrincipals returns the principals with which the broker client connects to server,
// and to which server certainly denies ClusterAction.
func deniedPrincipals(client, server *check.Node, metadata *image.Image) []string {
	hasUnknownPrincipals := server.IsSet("principal.builder.class") || server.Unresolved("super.users")
	if !server.UsesStandardAuthorizer() || hasUnknownPrincipals {
		return nil
	}

	var denied []string
	if server.IsController() {
		controllerPrincipal, isKnown := start.PrincipalOf(client, server)
		if isKnown && !start.AllowsClusterAction(server, controllerPrincipal, metadata) {
			denied = append(denied, controllerPrincipal)
		}
	}

	// Brokers connect to each other only if there are several. client and server may be the
	// same node, whose settings then represent those of the brokers that were not given.
	if server.IsBroker() && len(metadata.Brokers) > 1 {
		brokerPrincipal, isKnown := start.PrincipalOn(start.BrokerLink(client, server))
		if isKnown && !start.AllowsClusterAction(server, brokerPrincipal, metadata) {
			denied = append(denied, brokerPrincipal)
		}
	}
	return denied
}

// lockoutFinding describes the denial of ClusterAction to principal on server.
func lockoutFinding(principal string, server *check.Node, place finding.Place) finding.Finding {
	f := brokersLockedOut.At(place, "the ACLs deny ClusterAction to the brokers' principal (%s)", principal)
	f = f.WithEvidence(fmt.Sprintf("the ACLs apply to %s because it is not in super.users on %s",
		principal, server.Title()))
	if principal == config.Anonymous {
		f = f.WithEvidence("every unauthenticated client is also " + config.Anonymous +
			", and gets the same permissions as the brokers")
	}
	return f
}

// lockoutFix returns the advice that allows ClusterAction to the denied principals. It is empty
// if a command cannot be printed safely.
func lockoutFix(denied []string, metadata *image.Image) finding.Fix {
	// An ACL for this principal would let every unauthenticated client act as a broker.
	if slices.Contains(denied, config.Anonymous) {
		return finding.Lines(validate.SuperUsersFix(denied)).
			Thenf("Restart the nodes to apply the changes.").Does(finding.Restart())
	}

	advice, commands := restoreClusterActionCommands(denied, metadata)
	if slices.ContainsFunc(commands, finding.Command.IsZero) {
		return finding.Fix{}
	}
	return finding.Casef("Without a restart").Thenf("%s", advice).Run(finding.Sequence(commands...)).
		Casef("Alternatively").
		Thenf("Add %s to super.users and restart every node.", strings.Join(denied, ";")).Does(finding.Restart())
}

// restoreClusterActionCommands returns the commands that allow the principals ClusterAction,
// and a sentence that describes them. A command is zero if it cannot be printed safely.
func restoreClusterActionCommands(
	principals []string, metadata *image.Image,
) (advice string, commands []finding.Command) {
	// Brokers forward ACL requests to the controller, which requires ClusterAction itself.
	connection := controllerConnection(metadata)
	for _, acl := range denyRules(metadata) {
		isDenied := func(principal string) bool { return start.DeniesClusterAction(acl, principal) }
		if slices.ContainsFunc(principals, isDenied) {
			commands = append(commands, connection.RemoveACL(toolACL(acl)))
		}
	}
	if len(commands) > 0 {
		return "Remove the DENY rule.", commands
	}

	for _, principal := range principals {
		grant := kafkatool.ACL{
			ResourceType: "CLUSTER",
			PatternType:  "LITERAL",
			Principal:    principal,
			Host:         "*",
			Operation:    "CLUSTER_ACTION",
			Permission:   "ALLOW",
		}
		commands = append(commands, connection.AddACL(grant))
	}
	return "Grant ClusterAction to the brokers.", commands
}

// denyRules returns the DENY rules in a stable order.
func denyRules(metadata *image.Image) []*image.ACL {
	acls := slices.Collect(maps.Values(metadata.ACLs))
	acls = slices.DeleteFunc(acls, func(acl *image.ACL) bool { return acl.Permission != "DENY" })
	slices.SortFunc(acls, func(a, b *image.ACL) int { return slices.Compare(a.ID[:], b.ID[:]) })
	return acls
}

// essentialOperations lists, by resource type, the operations that clients cannot do without.
var essentialOperations = map[string][]string{
	"TOPIC":            {"ALL", "READ", "WRITE", "DESCRIBE"},
	"GROUP":            {"ALL", "READ", "DESCRIBE"},
	"TRANSACTIONAL_ID": {"ALL", "WRITE", "DESCRIBE"},
}

// checkDenyAllACLs reports the ACLs that deny an essential operation to every principal.
func checkDenyAllACLs(p *check.Pass) {
	metadata, place := p.ObservedMetadata()
	if metadata == nil {
		return
	}

	blocking := sliceutil.Filter(denyRules(metadata), blocksEveryone)
	for _, acl := range blocking[:min(len(blocking), maxValueFindings)] {
		p.Report(denyAllFinding(acl, place, metadata))
	}
}

// blocksEveryone reports whether a DENY rule covers an essential operation for all
// principals on all hosts.
func blocksEveryone(acl *image.ACL) bool {
	isEssential := slices.Contains(essentialOperations[acl.ResourceType], acl.Operation)
	return isEssential && acl.Principal == "User:*" && acl.Host == "*"
}

// denyAllFinding describes an ACL that blocks everyone, and how to remove it.
func denyAllFinding(acl *image.ACL, place finding.Place, metadata *image.Image) finding.Finding {
	const maxNameLength = 40
	f := everyoneDenied.At(place, "an ACL denies %s to all principals on %s %q (%s pattern)",
		acl.Operation, acl.ResourceType, text.Truncate(acl.ResourceName, maxNameLength), acl.PatternType)
	if command := disks.BrokerConnection(metadata).RemoveACL(toolACL(acl)); !command.IsZero() {
		f.Fix = finding.Advice("Remove the ACL.").Run(command)
	}
	return f
}

// describeImplicitDenials returns a clause for the topics and for the groups if an ACL covers all of them, but
// none lets a client use any. Such an ACL, even one that only allows, overrides allow.everyone.if.no.acl.found.
func describeImplicitDenials(metadata *image.Image) []string {
	var clauses []string
	for _, resourceType := range []string{"TOPIC", "GROUP"} {
		var coversAll, allowsUse bool
		for _, acl := range metadata.ACLs {
			if acl.ResourceType == resourceType {
				isUse := slices.Contains([]string{"ALL", "READ", "WRITE"}, acl.Operation)
				coversAll = coversAll || acl.ResourceName == "*" && acl.PatternType == "LITERAL"
				allowsUse = allowsUse || isUse && acl.Permission == "ALLOW"
			}
		}
		if coversAll && !allowsUse {
			clauses = append(clauses, "the ACLs allow only super users to use a "+strings.ToLower(resourceType))
		}
	}
	return clauses
}
