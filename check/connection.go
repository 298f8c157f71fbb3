package check

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/kraft/image"
)

const restoreAddressesFix = "Restore the previous controller addresses, then change them one controller at a time. " +
	"Until a leader is elected, voters connect to the addresses recorded in the metadata log."

// voteRequestFailure returns why a candidate cannot ask a voter for its vote, or nil.
func (p *pass) voteRequestFailure(candidate, voter *node) *connectionFailure {
	if candidate == voter {
		return nil
	}

	if candidate.hasDynamicQuorum() {
		if address, ok := candidate.recordedAddress(voter.NodeID); ok && !voter.mayListenAt(address) {
			return &connectionFailure{
				cause: "a controller's address has changed",
				detail: fmt.Sprintf("the metadata log lists %s at %s, but the node no longer listens there",
					voter.Title(), address.HostPort),
				fix: restoreAddressesFix,
			}
		}
	}

	// No metadata is available to authenticate with before there is a leader.
	if failure := p.controllerFailure(candidate, voter, nil); failure != nil {
		return failure
	}
	return voteAuthorizationFailure(candidate, voter)
}

// controllerFailure returns why a node cannot connect to a controller, or nil. SCRAM users
// are looked up in metadata.
func (p *pass) controllerFailure(client, controller *node, metadata *image.Image) *connectionFailure {
	if !client.hasDynamicQuorum() && !slices.ContainsFunc(client.controllerAddresses(), controller.mayListenAt) {
		return &connectionFailure{
			cause: "wrong controller address",
			detail: fmt.Sprintf("none of the controller addresses in %s matches a listener of %s",
				client.File, controller.Title()),
			fix: fmt.Sprintf("Correct the address of %s in controller.quorum.voters or "+
				"controller.quorum.bootstrap.servers in %s.", controller.Title(), client.File),
		}
	}

	if client.facts.ClusterID() != controller.facts.ClusterID() {
		return &connectionFailure{
			cause: "cluster ID mismatch",
			detail: fmt.Sprintf("%s has cluster ID %s, but %s has %s",
				client.Title(), client.facts.ClusterID(), controller.Title(), controller.facts.ClusterID()),
			why: "Controllers reject requests from another cluster with INCONSISTENT_CLUSTER_ID.",
			fix: fmt.Sprintf("Check that the correct disks are mounted on %s and %s. If a new node was formatted with "+
				"the wrong cluster ID, format an empty directory for it with the cluster ID of the other nodes.",
				client.Title(), controller.Title()),
		}
	}

	if len(client.ControllerListenerNames) == 0 || len(controller.ControllerListenerNames) == 0 {
		return &connectionFailure{
			cause: "controller.listener.names is not set",
			detail: fmt.Sprintf("%s cannot connect to %s without a controller listener",
				client.Title(), controller.Title()),
			fix: "Set controller.listener.names on every node.",
		}
	}

	connection := controllerLink(client, controller)
	if failure := p.authenticationFailure(connection, metadata); failure != nil {
		return failure
	}
	return controllerHandshakeFailure(connection)
}

// link is a connection from one node to a listener of another. The two nodes can use
// different names for the listener.
type link struct {
	client         *node
	server         *node
	clientListener string
	serverListener string
}

// controllerLink returns the connection from a node to a controller's listener.
func controllerLink(client, controller *node) link {
	return link{
		client:         client,
		server:         controller,
		clientListener: client.ControllerListenerName(),
		serverListener: controller.ControllerListenerName(),
	}
}

// brokerLink returns the connection between the inter-broker listeners of two brokers.
func brokerLink(client, server *node) link {
	return link{
		client:         client,
		server:         server,
		clientListener: client.InterBrokerListenerName,
		serverListener: server.InterBrokerListenerName,
	}
}
