package start

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/cluster/check"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/kraft/connection"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/validate/rules"
)

const restoreAddressesFix = "Restore the previous controller addresses, then change them one controller at a time. " +
	"Until a leader is elected, voters connect to the addresses recorded in the metadata log."

// voteRequestFailure returns why a candidate cannot ask a voter for its vote, or nil.
func voteRequestFailure(p *check.Pass, candidate, voter *check.Node) *check.ConnectionFailure {
	if candidate == voter {
		return nil
	}

	if candidate.HasDynamicQuorum() && voter.Facts.Config.Known() {
		if address, ok := candidate.RecordedAddress(voter.NodeID); ok && !voter.MayListenAt(address) {
			return &check.ConnectionFailure{
				Cause: "a controller's address has changed",
				Detail: fmt.Sprintf("the metadata log lists %s at %s, but the node no longer listens there",
					voter.Title(), address.HostPort),
				Fix: restoreAddressesFix,
			}
		}
	}

	return controllerFailure(p, candidate, voter, connection.BetweenVoters, nil)
}

// controllerFailure returns why a node cannot connect to a controller, or nil. SCRAM users
// are looked up in metadata, which is nil before there is a leader.
func controllerFailure(
	p *check.Pass, client, controller *check.Node, kind connection.Kind, metadata *image.Image,
) *check.ConnectionFailure {
	// In a dynamic quorum, the leader tells a node where the voters are; see checkQuorumLists.
	usesVoterList := len(client.Voters) > 0 && !client.HasDynamicQuorum() && !controller.HasDynamicQuorum()
	lacksAddress := usesVoterList && !slices.ContainsFunc(client.Voters, controller.MayListenAt)
	if lacksAddress && areConfigsKnown(client, controller) {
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
			Cause: "cluster ID mismatch",
			Detail: fmt.Sprintf("%s has cluster ID %s, but %s has %s",
				client.Title(), client.Facts.ClusterID(), controller.Title(), controller.Facts.ClusterID()),
			Why: "Controllers reject requests from another cluster with INCONSISTENT_CLUSTER_ID.",
			Fix: fmt.Sprintf("Check that the correct disks are mounted on %s and %s.\nIf a new node was formatted "+
				"with the wrong cluster ID, format an empty directory for it with the cluster ID of the other nodes.",
				client.Title(), controller.Title()),
		}
	}

	if !areConfigsKnown(client, controller) {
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

	a := connect(client, controller, kind, metadata)
	a.listDoubts(p)
	switch {
	case a.FailsAt(connection.StepListener) && client.IsVoter():
		return nil // checkVoterListenerNames chooses the voter to blame
	case a.FailsAt(connection.StepLogin):
		return nil // checkJAAS predicts an exit
	case a.FailsAt(connection.StepAuthorization) && kind == connection.BetweenVoters:
		return voteAuthorizationFailure(client, controller)
	case a.FailsAt(connection.StepAuthorization):
		return nil // see checkAuthorization
	}
	return a.failure()
}

// areConfigsKnown reports whether the listeners and security settings of two nodes are known.
// If they are not, the nodes are taken to be able to connect.
func areConfigsKnown(a, b *check.Node) bool {
	return a.Facts.Config.Known() && b.Facts.Config.Known()
}

// An attempt is the predicted outcome of a connection between two nodes.
type attempt struct {
	connection.Result
	client, server *check.Node
	stores         *connection.Stores // nil unless the stores of both ends were opened
}

// connect predicts the outcome of a connection. metadata is nil if it is unknown.
func connect(client, server *check.Node, kind connection.Kind, metadata *image.Image) *attempt {
	from, to, stores := ends(client, server, kind)
	result := connection.Connect(from, to, kind, connection.Facts{Stores: stores, Metadata: metadata})
	return &attempt{Result: result, client: client, server: server, stores: stores}
}

// authorize predicts whether the authorizer of server allows the requests of client.
func authorize(client, server *check.Node, kind connection.Kind, metadata *image.Image) *connection.Result {
	from, to, stores := ends(client, server, kind)
	return new(connection.Authorize(from, to, kind, connection.Facts{Stores: stores, Metadata: metadata}))
}

// ends returns the ends of a connection, with the facts that the configurations do not show.
func ends(
	client, server *check.Node, kind connection.Kind,
) (*connection.Client, *connection.Server, *connection.Stores) {
	from, to := connection.Ends(client.Node, server.Node, kind)
	from.Keystore, from.JAASFile = findKeystore(client, &from.End), findJAASFile(client)
	to.Keystore, to.JAASFile = findKeystore(server, &to.End), findJAASFile(server)
	return from, to, compareStores(client, server, from.Listener, to.Listener, kind)
}

// failure describes why the connection fails. It returns nil unless the failure is certain.
func (a *attempt) failure() *check.ConnectionFailure {
	switch {
	case a.Failure == nil:
		return nil
	case a.Failure.Reason == connection.CertificateRejected:
		return a.certificateFailure()
	}
	x := rules.Explain(a.Result, *a.Failure, a.client.Title(), a.server.Title())
	return &check.ConnectionFailure{Cause: x.Cause, Detail: x.Detail, Fix: x.Fix}
}

// listDoubts lists the client's credentials as not checked if a plugin or an unresolved reference hides
// them. The checks of the stores, the JAAS entries and the authorizer list the doubts about other steps.
func (a *attempt) listDoubts(p *check.Pass) {
	for _, doubt := range a.Doubts {
		isAboutCredentials := doubt.Step == connection.StepMechanism || doubt.Step == connection.StepCredentials
		isHidden := doubt.Reason == connection.UsesPlugin || doubt.Reason == connection.UnknownValue
		if isAboutCredentials && isHidden {
			x := rules.Explain(a.Result, doubt, a.client.Title(), a.server.Title())
			p.Skip("the SASL credentials of "+a.client.Title(), x.Detail)
		}
	}
}
