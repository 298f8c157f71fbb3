// This file selects the servers and the entities with which fixes change dynamic broker
// configs.

package advice

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/replicadiff"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/kafkatool"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// HarmlessKey can be set dynamically in every version. Setting it to its present value
// makes Kafka apply a set of configs that is otherwise empty.
const HarmlessKey = "log.cleaner.backoff.ms"

// HarmlessDefault is Kafka's default for HarmlessKey.
const HarmlessDefault = "15000"

// AlterThroughController returns the start of a command that changes the dynamic configs of a
// stopped broker. With --bootstrap-server, the tool would wait for that broker.
func AlterThroughController(n *check.Node, source config.Source) finding.Command {
	return AlterBrokerConfigs(ConnectionToVoters(n), n.NodeID, source)
}

// ConnectionToVoters returns how a Kafka tool connects to the controllers in a stopped node's
// configuration. It omits the node itself, unless the configuration names no other controller.
func ConnectionToVoters(n *check.Node) kafkatool.Connection {
	const placeholder = "CONTROLLER:9093"
	servers := n.BootstrapServers
	if len(n.Voters) > 0 {
		servers = sliceutil.Map(n.Voters, func(voter config.Voter) string { return voter.HostPort.String() })
	}

	var own []string
	for _, voter := range n.Voters {
		if voter.ID == n.NodeID {
			own = append(own, voter.HostPort.String())
		}
	}
	for _, endpoint := range slices.Concat(n.Listeners, n.Advertised) {
		own = append(own, endpoint.HostPort.String())
	}
	if others := sliceutil.Reject(servers, func(s string) bool { return slices.Contains(own, s) }); len(others) > 0 {
		servers = others
	}
	servers = sliceutil.Map(servers,
		func(server string) string { return text.AddressOrPlaceholder(server, placeholder) })
	address := cmp.Or(strings.Join(servers, ","), placeholder)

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
	return AlterBrokerConfigs(replicadiff.BrokerConnection(metadata), brokerID, source)
}

// AlterBrokerConfigs returns the start of a kafka-configs.sh command for either one broker
// or all brokers, depending on source.
func AlterBrokerConfigs(connection kafkatool.Connection, brokerID int32, source config.Source) finding.Command {
	if source.IsClusterWide() {
		return connection.AlterConfigs(kafkatool.DefaultEntity("brokers"))
	}
	return connection.AlterConfigs(kafkatool.NamedEntity("brokers", fmt.Sprint(brokerID)))
}

// DeleteBrokerConfigsCommand returns a command that deletes dynamic broker configs, unless
// none of the keys is set. include selects the entities to delete them from. An entity is a
// broker ID, or "" for the cluster-wide default.
func DeleteBrokerConfigsCommand(
	metadata *image.Image, include func(entity string) bool, keys ...string,
) finding.Command {
	var commands []finding.Command
	for resource, values := range metadata.Configs {
		if resource.Type != image.BrokerConfig || !include(resource.Name) {
			continue
		}
		setKeys := sliceutil.Filter(keys, func(key string) bool {
			_, isSet := values[key]
			return isSet
		})
		if len(setKeys) == 0 {
			continue
		}

		entity := kafkatool.NamedEntity("brokers", resource.Name)
		if resource.Name == "" {
			entity = kafkatool.DefaultEntity("brokers")
		}
		alter := replicadiff.BrokerConnection(metadata).AlterConfigs(entity)
		commands = append(commands, alter.With(kafkatool.DeleteConfig(setKeys...)...))
	}

	// The order of a map is not reproducible.
	slices.SortFunc(commands, func(a, b finding.Command) int { return slices.Compare(a.Args, b.Args) })
	return finding.Sequence(commands...)
}
