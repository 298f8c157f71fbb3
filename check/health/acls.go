package health

import (
	"fmt"
	"maps"
	"slices"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/check/start"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

var brokersLockedOut = finding.Register(finding.Rule{
	Slug:     "acl-locks-out-brokers",
	Severity: finding.Error,
	What:     "The ACLs of a running cluster deny ClusterAction to the principal that the brokers use.",
	Why:      "Brokers without ClusterAction cannot replicate partitions or send heartbeats to the controllers.",
	Fix: "Revert the ACL change, or add the brokers' principal to super.users " +
		"on every node and restart the nodes.",
})

var everyoneDenied = finding.Register(finding.Rule{
	Slug:     "acl-denies-everyone",
	Severity: finding.Warning,
	What: "A DENY ACL for all principals (User:*) on all hosts blocks an operation that clients need, such as " +
		"reading or writing a topic.",
	Why: "A DENY rule overrides every ALLOW rule, so only super users can perform the operation.",
	Fix: "Remove the ACL with kafka-acls.sh.",
})

func init() {
	register(check.Check{
		Subject: "the permissions of the brokers",
		Rules:   []*finding.Rule{brokersLockedOut},
		Needs:   collect.KindConfig,
		Wants:   collect.KindReadiness | collect.KindLiveMetadata | collect.KindLeader,
		Optional: collect.KindStores | collect.KindStoredMetadata | collect.KindMetadataLog |
			collect.KindRecentChanges,
		Cluster: checkBrokerPermissions,
	})
	register(check.Check{
		Subject:  "the ACLs",
		Rules:    []*finding.Rule{everyoneDenied},
		Optional: collect.KindRecentChanges,
		Metadata: check.ObservedMetadata,
		Cluster:  checkDenyAllACLs,
	})
}

// checkBrokerPermissions reports that the ACLs deny ClusterAction to a running broker. It
// stops at the first denial.
func checkBrokerPermissions(p *check.Pass) {
	metadata, place := lastKnownMetadata(p)
	if metadata == nil {
		return
	}
	// Without any ACL, the fault is in the configuration, which the simulated start reports.
	if p.FindingOf(start.NotAuthorized) != nil && len(metadata.ACLs) == 0 {
		return
	}

	for _, client := range check.Configured(p.AllNodes) {
		if !client.IsBroker() || !client.Facts.Readiness.Value.Listening {
			continue
		}
		for _, server := range check.Configured(p.AllNodes) {
			if principal, isDenied := deniedPrincipal(client, server, metadata); isDenied {
				p.Report(lockoutFinding(principal, server, place, metadata, recentChanges(p)))
				return
			}
		}
	}
}

// deniedPrincipal returns the principal with which the broker client connects to server,
// if server certainly denies ClusterAction to that principal.
func deniedPrincipal(client, server *check.Node, metadata *image.Image) (principal string, isDenied bool) {
	hasUnknownPrincipals := server.IsSet("principal.builder.class") || server.Unresolved("super.users")
	if !start.UsesStandardAuthorizer(server) || hasUnknownPrincipals {
		return "", false
	}

	if server.IsController() {
		controllerPrincipal, isKnown := start.PrincipalOf(client, server)
		if isKnown && !start.AllowsClusterAction(server, controllerPrincipal, metadata) {
			return controllerPrincipal, true
		}
	}

	// Brokers connect to each other only if there are several. client and server may be the
	// same node, whose settings then represent those of the brokers that were not given.
	if server.IsBroker() && len(metadata.Brokers) > 1 {
		brokerPrincipal, isKnown := start.PrincipalOn(start.BrokerLink(client, server))
		if isKnown && !start.AllowsClusterAction(server, brokerPrincipal, metadata) {
			return brokerPrincipal, true
		}
	}
	return "", false
}

// lockoutFinding describes the denial of ClusterAction to principal on server, with the
// ACL changes that may have caused it and the commands that undo it.
func lockoutFinding(
	principal string, server *check.Node, place finding.Place, metadata *image.Image, changes []recentChange,
) finding.Finding {
	f := brokersLockedOut.At(place, "the ACLs deny ClusterAction to the brokers' principal (%s)", principal)
	f = f.WithEvidence(fmt.Sprintf("the ACLs apply to %s because it is not in super.users on %s",
		principal, server.Title()))
	if principal == start.Anonymous {
		f = f.WithEvidence("every unauthenticated client is also " + start.Anonymous +
			", and gets the same permissions as the brokers")
	}

	for _, change := range changes {
		isACL := change.Kind == timeline.ACLAdded || change.Kind == timeline.ACLRemoved
		if isACL && canBreakBrokers(change) && len(f.Changes) < maxChangesPerFinding {
			f.Changes = append(f.Changes, change.summary)
		}
	}

	advice, commands := restoreClusterActionCommands(principal, metadata)
	areAllPrintable := !slices.ContainsFunc(commands, finding.Command.IsZero)
	if areAllPrintable {
		f.Fix = finding.Fixf("Either add %s to super.users and restart every node, or %s: %s",
			principal, advice, finding.Sequence(commands...))
	}
	return f
}

// restoreClusterActionCommands returns the commands that allow principal ClusterAction, and
// a clause that describes them. A command is zero if it cannot be printed safely.
func restoreClusterActionCommands(principal string, metadata *image.Image) (advice string, commands []finding.Command) {
	// Brokers forward ACL requests to the controller, which requires ClusterAction itself.
	connection := controllerConnection(metadata)
	for _, acl := range denyRules(metadata) {
		if start.DeniesClusterAction(acl, principal) {
			commands = append(commands, ACLCommand(connection, acl, "--remove", "--force"))
		}
	}
	if len(commands) > 0 {
		return "remove the DENY rule", commands
	}

	grant := &image.ACL{
		ResourceType: "CLUSTER",
		PatternType:  "LITERAL",
		Principal:    principal,
		Host:         "*",
		Operation:    "CLUSTER_ACTION",
		Permission:   "ALLOW",
	}
	return "grant ClusterAction to the brokers", []finding.Command{ACLCommand(connection, grant, "--add")}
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
		f := denyAllFinding(acl, place, metadata)
		f.Changes = changesOfACL(acl, recentChanges(p))
		p.Report(f)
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
	if command := ACLCommand(brokerConnection(metadata), acl, "--remove", "--force"); !command.IsZero() {
		f.Fix = finding.Fixf("Remove the ACL: %s", command)
	}
	return f
}

// changesOfACL returns the changes that concern acl and are still in effect.
func changesOfACL(acl *image.ACL, changes []recentChange) []finding.Change {
	// The ACL in a change has no ID.
	withoutID := *acl
	withoutID.ID = clusterid.Zero

	var summaries []finding.Change
	for _, change := range changes {
		concernsACL := change.Edit.ACL != nil && *change.Edit.ACL == withoutID
		if concernsACL && !change.summary.Superseded {
			summaries = append(summaries, change.summary)
		}
	}
	return summaries
}
