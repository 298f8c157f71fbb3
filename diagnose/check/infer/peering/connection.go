package peering

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/kraft/connection"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// RestoreAddressesFix is the fix for voters whose addresses have all changed.
const RestoreAddressesFix = "Restore the previous controller addresses, then change them one controller at a time. " +
	"Until a leader is elected, voters connect to the addresses recorded in the metadata log."

// VoteRequestFailure returns why a candidate cannot ask a voter for its vote, or nil.
func VoteRequestFailure(p *check.Pass, candidate, voter *check.Node) *check.ConnectionFailure {
	if candidate == voter {
		return nil
	}

	if candidate.HasDynamicQuorum() && voter.Facts.Config.Known() {
		if address, ok := candidate.RecordedAddress(voter.NodeID); ok && !voter.MayListenAt(address) {
			return &check.ConnectionFailure{
				Cause: "a controller's address has changed",
				Detail: fmt.Sprintf("the metadata log lists %s at %s, but the node no longer listens there",
					voter.Title(), address.HostPort),
				Fix: RestoreAddressesFix,
			}
		}
	}

	return ControllerFailure(p, candidate, voter, connection.BetweenVoters, nil)
}

// ControllerFailure returns why a node cannot connect to a controller, or nil. SCRAM users
// are looked up in metadata, which is nil before there is a leader.
func ControllerFailure(
	p *check.Pass, client, controller *check.Node, kind connection.Kind, metadata *image.Image,
) *check.ConnectionFailure {
	// In a dynamic quorum, the leader tells a node where the voters are; see network.QuorumListsCheck.
	usesVoterList := len(client.Voters) > 0 && !client.HasDynamicQuorum() && !controller.HasDynamicQuorum()
	lacksAddress := usesVoterList && !slices.ContainsFunc(client.Voters, controller.MayListenAt)
	if lacksAddress && AreConfigsKnown(client, controller) {
		return &check.ConnectionFailure{
			Cause: "wrong controller address",
			Detail: fmt.Sprintf("none of the controller addresses in %s matches a listener of %s",
				client.File, controller.Title()),
			Fix: fmt.Sprintf("Correct the address of %s in controller.quorum.voters in %s.",
				controller.Title(), client.SettingsLocation()),
		}
	}

	if identity.Compare(client.Facts.Owner(), controller.Facts.Owner()).IsOtherCluster {
		return &check.ConnectionFailure{
			IsOtherCluster: true,

			Cause: "cluster ID mismatch",
			Detail: fmt.Sprintf("%s has cluster ID %s, but %s has %s",
				client.Title(), client.Facts.ClusterID(), controller.Title(), controller.Facts.ClusterID()),
			Why: "Controllers reject requests from another cluster with INCONSISTENT_CLUSTER_ID.",
			Fix: fmt.Sprintf("Check that the correct disks are mounted on %s and %s.\nIf a new node got the wrong "+
				"cluster ID, see 'kraftctl explain cluster-id-differs'.", client.Title(), controller.Title()),
		}
	}

	if !AreConfigsKnown(client, controller) {
		return nil
	}
	if len(client.ControllerListenerNames) == 0 || len(controller.ControllerListenerNames) == 0 {
		return &check.ConnectionFailure{
			Cause: "controller.listener.names is not set",
			Detail: fmt.Sprintf("%s cannot connect to %s without a controller listener",
				client.Title(), controller.Title()),
			Fix: "Set controller.listener.names on every node.",
		}
	}

	a := Connect(client, controller, kind, metadata)
	a.ListDoubts(p)
	switch {
	case a.FailsAt(connection.StepListener) && client.IsVoter():
		return nil // network.VoterListenerNamesCheck chooses the voter to blame
	case a.FailsAt(connection.StepLogin):
		return nil // network.JAASCheck predicts an exit
	case a.FailsAt(connection.StepAuthorization) && kind == connection.BetweenVoters:
		return voteAuthorizationFailure(client, controller)
	case a.FailsAt(connection.StepAuthorization):
		return nil // see network.AuthorizationCheck
	}
	return a.DescribeFailure()
}

// AreConfigsKnown reports whether the listeners and security settings of two nodes are known.
// If they are not, the nodes are taken to be able to connect.
func AreConfigsKnown(a, b *check.Node) bool {
	return a.Facts.Config.Known() && b.Facts.Config.Known()
}

// An Attempt is the predicted outcome of a connection between two nodes.
type Attempt struct {
	connection.Result
	ClientNode, ServerNode *check.Node
	Stores                 *connection.Stores // nil unless the stores of both ends were opened
}

// Connect predicts the outcome of a connection. metadata is nil if it is unknown.
func Connect(client, server *check.Node, kind connection.Kind, metadata *image.Image) *Attempt {
	from, to, stores := Ends(client, server, kind)
	result := connection.Connect(from, to, kind, connection.Facts{Stores: stores, Metadata: metadata})
	return &Attempt{Result: result, ClientNode: client, ServerNode: server, Stores: stores}
}

// Authorize predicts whether the authorizer of server allows the requests of client.
func Authorize(client, server *check.Node, kind connection.Kind, metadata *image.Image) *connection.Result {
	from, to, stores := Ends(client, server, kind)
	return new(connection.Authorize(from, to, kind, connection.Facts{Stores: stores, Metadata: metadata}))
}

// Ends returns the ends of a connection, with the facts that the configurations do not show.
func Ends(
	client, server *check.Node, kind connection.Kind,
) (*connection.Client, *connection.Server, *connection.Stores) {
	from, to := connection.Ends(client.Node, server.Node, kind)
	from.Keystore, from.JAASFile = findKeystore(client, &from.End), FindJAASFile(client)
	to.Keystore, to.JAASFile = findKeystore(server, &to.End), FindJAASFile(server)
	return from, to, compareStores(client, server, from.Listener, to.Listener, kind)
}

// DescribeFailure describes why the connection fails. It returns nil unless the failure is certain.
func (a *Attempt) DescribeFailure() *check.ConnectionFailure {
	switch {
	case a.Failure == nil:
		return nil
	case a.Failure.Reason == connection.CertificateRejected:
		return a.certificateFailure()
	}
	x := rules.Explain(a.Result, *a.Failure, a.ClientNode.Title(), a.ServerNode.Title())
	return &check.ConnectionFailure{Cause: x.Cause, Detail: x.Detail, Fix: x.Fix}
}

// ListDoubts lists the client's credentials as not checked if a plugin or an unresolved reference hides
// them. The checks of the stores, the JAAS entries and the authorizer list the doubts about other steps.
func (a *Attempt) ListDoubts(p *check.Pass) {
	for _, doubt := range a.Doubts {
		isAboutCredentials := doubt.Step == connection.StepMechanism || doubt.Step == connection.StepCredentials
		isHidden := doubt.Reason == connection.UsesPlugin || doubt.Reason == connection.UnknownValue
		if isAboutCredentials && isHidden {
			x := rules.Explain(a.Result, doubt, a.ClientNode.Title(), a.ServerNode.Title())
			p.Skip("the SASL credentials of "+a.ClientNode.Title(), x.Detail)
		}
	}
}

// voteAuthorizationFailure describes that a candidate is not a super user of a voter. It
// returns nil unless the voter will certainly reject the candidate's vote requests.
func voteAuthorizationFailure(candidate, voter *check.Node) *check.ConnectionFailure {
	// A running voter may have loaded the ACLs from an earlier leader.
	mayHaveLoadedACLs := voter.Facts.Readiness.Value.Listening
	mayHaveOverrides := voter.Facts.Config.Certainty != facts.Observed
	if mayHaveLoadedACLs || mayHaveOverrides {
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

// FindJAASFile tells whether Kafka is started with a JAAS file. The environment of kraftctl does not
// show that a node that is already ready lacks one.
func FindJAASFile(n *check.Node) connection.Presence {
	switch usesFile := n.Facts.UsesJAASFile; {
	case usesFile.Known() && usesFile.Value:
		return connection.Exists
	case usesFile.Known() && !n.Facts.Ready:
		return connection.Missing
	}
	return connection.MayExist
}

// DeniedPrincipal returns the principal of client if it is known and server certainly denies it
// ClusterAction. The result has at most one element.
func DeniedPrincipal(client, server *check.Node, kind connection.Kind, metadata *image.Image) []string {
	r := Authorize(client, server, kind, metadata)
	if r.FailsAt(connection.StepAuthorization) && r.Principal != "" {
		return []string{r.Principal}
	}
	return nil
}
