package connections

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/diagnose/check/replicadiff"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/kafkatool"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/connection"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// BrokerPermissionsCheck reports that the ACLs deny ClusterAction to a running broker. The
// finding describes the first denial, and its fix covers all of them.
var BrokerPermissionsCheck = &check.Check{
	Subject: "the permissions of the brokers",
	Rules:   []*finding.Rule{clusterrules.BrokersLockedOut},
	Needs:   facts.KindConfig,
	Wants:   facts.KindReadiness | facts.KindLiveMetadata | facts.KindLeader,
	Cluster: checkBrokerPermissions,
}

func checkBrokerPermissions(p *check.Pass) {
	if denied, firstServer := infer.FindLockout(p); len(denied) > 0 {
		metadata, place := infer.LastKnownMetadata(p)
		f := lockoutFinding(denied[0], firstServer, place)
		f.Fix = lockoutFix(denied, metadata).Or(f.Fix.Does(finding.Restart()))
		p.Report(f)
	}
}

// lockoutFinding describes the denial of ClusterAction to principal on server.
func lockoutFinding(principal string, server *check.Node, place finding.Place) finding.Finding {
	f := clusterrules.BrokersLockedOut.At(place, "the ACLs deny ClusterAction to the brokers' principal (%s)",
		principal)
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
		return finding.Lines(rules.SuperUsersFix(denied)).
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
	tool := controllerConnection(metadata)
	for _, acl := range denyRules(metadata) {
		isDenied := func(principal string) bool { return connection.DeniesClusterAction(acl, principal) }
		if slices.ContainsFunc(principals, isDenied) {
			commands = append(commands, tool.RemoveACL(toolACL(acl)))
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
		commands = append(commands, tool.AddACL(grant))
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

// toolACL returns acl as the input of kafka-acls.sh.
func toolACL(acl *image.ACL) kafkatool.ACL {
	return kafkatool.ACL{
		ResourceType: acl.ResourceType,
		ResourceName: acl.ResourceName,
		PatternType:  acl.PatternType,
		Principal:    acl.Principal,
		Host:         acl.Host,
		Operation:    acl.Operation,
		Permission:   acl.Permission,
	}
}

// controllerConnection returns how a Kafka tool connects to the active
// controller. Before Kafka 3.7, controllers do not register, and a broker is used instead.
func controllerConnection(metadata *image.Image) kafkatool.Connection {
	const plaintext = 0 // SecurityProtocol.PLAINTEXT

	controller := metadata.Controllers[metadata.Leader.ID]
	if controller == nil && len(metadata.Controllers) > 0 {
		lowestID := slices.Min(slices.Collect(maps.Keys(metadata.Controllers)))
		controller = metadata.Controllers[lowestID]
	}
	if controller == nil || len(controller.Endpoints) == 0 {
		return replicadiff.BrokerConnection(metadata)
	}

	endpoint := controller.Endpoints[0]
	address := text.AddressOrPlaceholder(endpoint.Address(), "CONTROLLER:PORT")
	tool := kafkatool.Connection{Address: address, IsController: true}
	if endpoint.Protocol != plaintext {
		tool.ConfigFile = kafkatool.ClientFile
	}
	return tool
}
