// This file selects the servers and the entities with which fixes change dynamic broker
// configs.

package start

import (
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/cluster/check"
	"github.com/kraftctl/kraftctl/cluster/check/disks"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/kafkatool"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// HarmlessKey can be set dynamically in every version. Setting it to its present value
// makes Kafka apply a set of configs that is otherwise empty.
const HarmlessKey = "log.cleaner.backoff.ms"

// CordonKeyNote explains why the command that removes a cordon sets HarmlessKey.
const CordonKeyNote = "If no dynamic config remains, the broker can reload the cordon from its metadata snapshot. " +
	"To prevent that, this command also sets the harmless key " + HarmlessKey

// HarmlessDefault is Kafka's default for HarmlessKey.
const HarmlessDefault = "15000"

// harmlessSetting returns a KEY=VALUE pair that does not change the broker's behavior.
func harmlessSetting(n *check.Node) string {
	if value, ok := n.Int(HarmlessKey); ok {
		return fmt.Sprintf("%s=%d", HarmlessKey, value)
	}
	return HarmlessKey + "=" + HarmlessDefault
}

// alterThroughController returns the start of a command that changes the dynamic configs of a
// stopped broker. With --bootstrap-server, the tool would wait for that broker.
func alterThroughController(n *check.Node, source config.Source) finding.Command {
	return alterBrokerConfigs(connectionToVoters(n), n.NodeID, source)
}

// connectionToVoters returns how a Kafka tool connects to the controllers in a
// node's configuration.
func connectionToVoters(n *check.Node) kafkatool.Connection {
	const placeholder = "CONTROLLER:9093"
	address := placeholder
	if len(n.Voters) > 0 {
		address = text.AddressOrPlaceholder(n.Voters[0].HostPort.String(), placeholder)
	} else if len(n.BootstrapServers) > 0 {
		address = text.AddressOrPlaceholder(n.BootstrapServers[0], placeholder)
	}

	connection := kafkatool.Connection{Address: address, IsController: true}
	protocol := n.ProtocolMap[strings.ToUpper(n.ControllerListenerName())]
	if protocol != "PLAINTEXT" {
		connection.ConfigFile = kafkatool.ClientFile
	}
	return connection
}

// AlterThroughBroker returns the start of a command that changes the dynamic configs of a
// running broker. metadata may be nil.
func AlterThroughBroker(metadata *image.Image, brokerID int32, source config.Source) finding.Command {
	if metadata == nil {
		metadata = image.New()
	}
	return alterBrokerConfigs(disks.BrokerConnection(metadata), brokerID, source)
}

// alterBrokerConfigs returns the start of a kafka-configs.sh command for either one broker
// or all brokers, depending on source.
func alterBrokerConfigs(connection kafkatool.Connection, brokerID int32, source config.Source) finding.Command {
	if source.IsClusterWide() {
		return connection.AlterConfigs(kafkatool.DefaultEntity("brokers"))
	}
	return connection.AlterConfigs(kafkatool.NamedEntity("brokers", fmt.Sprint(brokerID)))
}
