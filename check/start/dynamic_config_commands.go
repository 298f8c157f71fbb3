// This file builds the kafka-configs.sh commands with which fixes change dynamic broker
// configs.

package start

import (
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/check/disks"
	"github.com/kraftctl/kraftctl/internal/finding"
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

// connectionToVoters returns the flags that connect a Kafka tool to the controllers in a
// node's configuration.
func connectionToVoters(n *check.Node) []string {
	const placeholder = "CONTROLLER:9093"
	address := placeholder
	if len(n.Voters) > 0 {
		address = text.AddressOrPlaceholder(n.Voters[0].HostPort.String(), placeholder)
	} else if len(n.BootstrapServers) > 0 {
		address = text.AddressOrPlaceholder(n.BootstrapServers[0], placeholder)
	}

	connection := []string{"--bootstrap-controller", address}
	protocol := n.ProtocolMap[strings.ToUpper(n.ControllerListenerName())]
	if protocol != "PLAINTEXT" {
		connection = append(connection, "--command-config", "client.properties")
	}
	return connection
}

// AlterThroughBroker returns the start of a command that changes the dynamic configs of a
// running broker. metadata may be nil.
func AlterThroughBroker(metadata *image.Image, brokerID int32, source config.Source) finding.Command {
	if metadata == nil {
		metadata = image.New()
	}
	return alterBrokerConfigs(disks.BrokerConnection(metadata, "--command-config"), brokerID, source)
}

// alterBrokerConfigs returns the start of a kafka-configs.sh command for either one broker
// or all brokers, depending on source.
func alterBrokerConfigs(connection []string, brokerID int32, source config.Source) finding.Command {
	alter := finding.NewCommand("kafka-configs.sh", connection...).With("--alter", "--entity-type", "brokers")
	if source.IsClusterWide() {
		return alter.With("--entity-default")
	}
	return alter.With("--entity-name", fmt.Sprint(brokerID))
}

// addConfigArgument returns the argument of kafka-configs.sh --add-config. An empty
// value becomes a placeholder for the operator to fill in.
func addConfigArgument(key, value string) string {
	switch {
	case value == "":
		value = "VALUE"
	case strings.Contains(value, ","):
		// kafka-configs.sh splits its argument at commas outside of brackets.
		value = "[" + value + "]"
	}
	return key + "=" + value
}
