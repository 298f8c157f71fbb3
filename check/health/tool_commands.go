// This file translates the metadata into the inputs of package kafkatool.

package health

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/check/disks"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/kafkatool"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// configEntityTypes maps the resource types in the metadata log to values of --entity-type.
var configEntityTypes = map[int8]string{
	image.TopicConfig:         "topics",
	image.BrokerConfig:        "brokers",
	image.ClientMetricsConfig: "client-metrics",
	image.GroupConfig:         "groups",
}

// connectionFor returns how a Kafka tool connects in order to change a key.
// For a connection limit, the tool uses a controller, because the brokers might reject it.
func connectionFor(key string, metadata *image.Image) kafkatool.Connection {
	if strings.Contains(key, "connection") {
		return controllerConnection(metadata)
	}
	return disks.BrokerConnection(metadata)
}

// configEntity returns the arguments of kafka-configs.sh for a resource, or nil.
func configEntity(resource image.Resource) kafkatool.Entity {
	entityType := configEntityTypes[resource.Type]
	switch {
	case entityType == "":
		return nil
	case resource.Name == "":
		return kafkatool.DefaultEntity(entityType)
	default:
		return kafkatool.NamedEntity(entityType, resource.Name)
	}
}

// quotaEntity returns the arguments of kafka-configs.sh for the entity of a quota, or nil.
func quotaEntity(parts []image.QuotaEntity) kafkatool.Entity {
	var args []string
	for _, part := range parts {
		entityType := kafkatool.QuotaEntityTypes[part.Type]
		if entityType == "" {
			return nil
		}
		if part.Name == nil {
			args = append(args, kafkatool.DefaultEntity(entityType)...)
		} else {
			args = append(args, kafkatool.NamedEntity(entityType, *part.Name)...)
		}
	}
	return args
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
	resource := image.Resource{Type: image.BrokerConfig, Name: entity}
	return disks.BrokerConnection(metadata).AlterConfigs(configEntity(resource))
}

// sortedSequence returns a command line that runs the commands in a reproducible order.
func sortedSequence(commands []finding.Command) finding.Command {
	slices.SortFunc(commands, func(a, b finding.Command) int { return slices.Compare(a.Args, b.Args) })
	return finding.Sequence(commands...)
}
