package quorum

import (
	"errors"
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/metaprops"
)

// Member identifies a node to the quorum.
type Member struct {
	ID          int32             // -1 if only the node's address is known
	DirectoryID string            // of the metadata log directory; empty if unknown
	ClusterID   string            // from meta.properties; empty if unknown
	Endpoints   []config.Endpoint // the advertised controller listeners

	// Refusal is why the node's disk must not become a voter, or nil. [Join] returns it unless the
	// node is already a voter.
	Refusal error
}

// MemberOf identifies a node from its configuration and its meta.properties. hostname is used
// for endpoints without a host. On error, the result still has the ID and the endpoints.
func MemberOf(node *config.Node, hostname string) (Member, error) {
	member := Member{ID: node.NodeID, Endpoints: slices.Clone(node.AdvertisedControllerListeners)}
	for i, endpoint := range member.Endpoints {
		if endpoint.Host == "" {
			member.Endpoints[i].Host = hostname
		}
	}

	dirs := metaprops.Load(node.Disk, []string{node.MetadataLogDir})
	dir := dirs[0] // Load returns one entry for each path.
	if errors.Is(dir.Err, metaprops.ErrRecoveryUnfinished) {
		return member, fmt.Errorf("%w; %s", dir.Err, fault.FinishRecoveryHint)
	}
	if dir.Err != nil {
		return member, dir.Err
	}
	if dir.State != metaprops.Formatted || dir.Properties.DirectoryID == nil {
		return member, fault.New(fault.Usage, "if the node is new, format it with 'kraftctl ensure'",
			"log directory %s is not formatted, or was formatted by a Kafka version older than 3.7",
			node.MetadataLogDir)
	}

	member.DirectoryID = dir.Properties.DirectoryID.String()
	member.ClusterID = dir.Properties.ClusterID
	return member, nil
}

// ControllerServers returns every address in node's configuration at which kraftctl may reach a
// controller, as HOST:PORT. Unlike Kafka, kraftctl tries both the bootstrap servers and the voters.
func ControllerServers(node *config.Node) []string {
	servers := slices.Clone(node.BootstrapServers)
	for _, voter := range node.Voters {
		if server := voter.HostPort.String(); !slices.Contains(servers, server) {
			servers = append(servers, server)
		}
	}
	return servers
}

// ControllerOptions returns the addresses and security settings with which node connects to the
// controllers. If the configuration has no controllers, the options have no servers and an
// error in Unusable, which [kafka.Connect] returns.
func ControllerOptions(node *config.Node) kafka.Options {
	options := kafka.Options{Servers: ControllerServers(node)}
	if len(options.Servers) == 0 || len(node.ControllerListenerNames) == 0 {
		err := fault.New(fault.Usage, "set controller.quorum.bootstrap.servers and controller.listener.names",
			"%s does not specify any controllers", node.File)
		return kafka.Options{Settings: kafka.Settings{Unusable: err}}
	}
	options.UseListener(node, node.ControllerListenerName())
	return options
}
