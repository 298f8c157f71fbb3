package start

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/cluster/check"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/kraft/image"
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

	// No metadata is available to authenticate with before there is a leader.
	if failure := controllerFailure(p, candidate, voter, nil); failure != nil {
		return failure
	}
	if !areConfigsKnown(candidate, voter) {
		return nil
	}
	return voteAuthorizationFailure(candidate, voter)
}

// controllerFailure returns why a node cannot connect to a controller, or nil. SCRAM users
// are looked up in metadata.
func controllerFailure(p *check.Pass, client, controller *check.Node, metadata *image.Image) *check.ConnectionFailure {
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

	connection := controllerLink(client, controller)
	if failure := authenticationFailure(p, connection, metadata); failure != nil {
		return failure
	}
	return controllerHandshakeFailure(connection)
}

// areConfigsKnown reports whether the listeners and security settings of two nodes are known.
// If they are not, the nodes are taken to be able to connect.
func areConfigsKnown(a, b *check.Node) bool {
	return a.Facts.Config.Known() && b.Facts.Config.Known()
}

// Link is a connection from one node to a listener of another. The two nodes can use
// different names for the listener.
type Link struct {
	client         *check.Node
	server         *check.Node
	clientListener string
	serverListener string
}

// controllerLink returns the connection from a node to a controller's listener.
func controllerLink(client, controller *check.Node) Link {
	return Link{
		client:         client,
		server:         controller,
		clientListener: client.ControllerListenerName(),
		serverListener: controller.ControllerListenerName(),
	}
}

// BrokerLink returns the connection between the inter-broker listeners of two brokers.
func BrokerLink(client, server *check.Node) Link {
	return Link{
		client:         client,
		server:         server,
		clientListener: client.InterBrokerListenerName,
		serverListener: server.InterBrokerListenerName,
	}
}
