// This file translates the metadata into the inputs of package kafkatool.

package health

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/cluster/check/disks"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/kafkatool"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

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

// numberOf parses an optional configuration value, and reports whether it is a number.
func numberOf(value *string) (float64, bool) {
	if value == nil {
		return 0, false
	}
	number, err := strconv.ParseFloat(strings.TrimSpace(*value), 64)
	return number, err == nil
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
		return disks.BrokerConnection(metadata)
	}

	endpoint := controller.Endpoints[0]
	address := text.AddressOrPlaceholder(endpoint.Address(), "CONTROLLER:PORT")
	connection := kafkatool.Connection{Address: address, IsController: true}
	if endpoint.Protocol != plaintext {
		connection.ConfigFile = kafkatool.ClientFile
	}
	return connection
}

// alterBrokerConfigs returns the start of a command that changes the dynamic configs of an
// entity, which is a broker ID, or "" for the cluster-wide default.
func alterBrokerConfigs(metadata *image.Image, entity string) finding.Command {
	if entity == "" {
		return disks.BrokerConnection(metadata).AlterConfigs(kafkatool.DefaultEntity("brokers"))
	}
	return disks.BrokerConnection(metadata).AlterConfigs(kafkatool.NamedEntity("brokers", entity))
}

// sortedSequence returns a command line that runs the commands in a reproducible order.
func sortedSequence(commands []finding.Command) finding.Command {
	slices.SortFunc(commands, func(a, b finding.Command) int { return slices.Compare(a.Args, b.Args) })
	return finding.Sequence(commands...)
}
