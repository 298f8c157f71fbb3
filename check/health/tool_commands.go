// This file builds the command lines of Kafka's tools that appear in fixes.

package health

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/check/disks"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// maxArgumentLength limits the names and values from the metadata log in a printed command.
const maxArgumentLength = 500

// These maps translate the types in the metadata log to the arguments of Kafka's tools.
var (
	configEntityTypes = map[int8]string{
		image.TopicConfig:         "topics",
		image.BrokerConfig:        "brokers",
		image.ClientMetricsConfig: "client-metrics",
		image.GroupConfig:         "groups",
	}
	quotaEntityTypes = map[string]string{"user": "users", "client-id": "clients", "ip": "ips"}
	aclResourceFlags = map[string]string{
		"TOPIC":            "--topic",
		"GROUP":            "--group",
		"TRANSACTIONAL_ID": "--transactional-id",
		"DELEGATION_TOKEN": "--delegation-token",
		"USER":             "--user-principal",
	}
)

// brokerConnection returns the flags with which a Kafka tool connects to a running broker.
func brokerConnection(metadata *image.Image) []string {
	return disks.BrokerConnection(metadata, "--command-config")
}

// connectionFor returns the flags with which a Kafka tool connects in order to change a key.
// For a connection limit, the tool uses a controller, because the brokers might reject it.
func connectionFor(key string, metadata *image.Image) []string {
	if strings.Contains(key, "connection") {
		return controllerConnection(metadata)
	}
	return brokerConnection(metadata)
}

// toolCommand returns a command that runs a Kafka tool. It returns no command if an argument would not
// survive being printed and pasted.
func toolCommand(tool string, connection []string, args ...string) finding.Command {
	isUnprintable := func(arg string) bool { return len(arg) > maxArgumentLength || text.Escape(arg) != arg }
	if slices.ContainsFunc(args, isUnprintable) {
		return finding.Command{}
	}
	return finding.NewCommand(tool, connection...).With(args...)
}

// configEntity returns the arguments of kafka-configs.sh for a resource, or nil.
func configEntity(resource image.Resource) []string {
	entityType := configEntityTypes[resource.Type]
	switch {
	case entityType == "":
		return nil
	case resource.Name == "":
		return []string{"--entity-type", entityType, "--entity-default"}
	default:
		return []string{"--entity-type", entityType, "--entity-name", resource.Name}
	}
}

// quotaEntity returns the arguments of kafka-configs.sh for the entity of a quota, or nil.
func quotaEntity(parts []image.QuotaEntity) []string {
	var args []string
	for _, part := range parts {
		entityType := quotaEntityTypes[part.Type]
		if entityType == "" {
			return nil
		}
		args = append(args, "--entity-type", entityType)
		if part.Name == nil {
			args = append(args, "--entity-default")
		} else {
			args = append(args, "--entity-name", *part.Name)
		}
	}
	return args
}

// setValueCommand returns a command that sets a configuration or a quota, or deletes it if
// value is nil. It returns no command if kafka-configs.sh cannot express the change.
func setValueCommand(connection []string, entity []string, key string, value *string) finding.Command {
	// The tool splits its argument at these characters, so such a key would name other keys.
	if entity == nil || strings.ContainsAny(key, ",=[]") {
		return finding.Command{}
	}

	// Brackets protect the separators in a value, so the value itself cannot contain any.
	var action []string
	switch {
	case value == nil:
		action = []string{"--delete-config", key}
	case strings.ContainsAny(*value, "[]"):
		return finding.Command{}
	case *value == "" || strings.ContainsAny(*value, ",="):
		action = []string{"--add-config", key + "=[" + *value + "]"}
	default:
		action = []string{"--add-config", key + "=" + *value}
	}
	return toolCommand("kafka-configs.sh", connection, slices.Concat([]string{"--alter"}, entity, action)...)
}

// ACLCommand returns a kafka-acls.sh command that applies action, such as "--add", to acl.
// It returns no command if the ACL cannot be expressed as a command.
func ACLCommand(connection []string, acl *image.ACL, action ...string) finding.Command {
	if acl == nil {
		return finding.Command{}
	}

	flagPrefix := "--" + strings.ToLower(acl.Permission) // --allow or --deny
	args := slices.Concat(action, []string{flagPrefix + "-principal", acl.Principal})
	if acl.Host != "*" {
		args = append(args, flagPrefix+"-host", acl.Host)
	}

	// The tool spells CLUSTER_ACTION as ClusterAction, and ignores case.
	args = append(args, "--operation", strings.ToLower(strings.ReplaceAll(acl.Operation, "_", "")))

	switch flag := aclResourceFlags[acl.ResourceType]; {
	case acl.ResourceType == "CLUSTER":
		args = append(args, "--cluster")
	case flag != "":
		args = append(args, flag, acl.ResourceName)
	default:
		return finding.Command{}
	}
	if acl.PatternType != "LITERAL" {
		args = append(args, "--resource-pattern-type", strings.ToLower(acl.PatternType))
	}
	return toolCommand("kafka-acls.sh", connection, args...)
}

// numberOf parses an optional configuration value, and reports whether it is a number.
func numberOf(value *string) (float64, bool) {
	if value == nil {
		return 0, false
	}
	number, err := strconv.ParseFloat(strings.TrimSpace(*value), 64)
	return number, err == nil
}

// controllerConnection returns the flags with which a Kafka tool connects to the active
// controller. Before Kafka 3.7, controllers do not register, and a broker is used instead.
func controllerConnection(metadata *image.Image) []string {
	const plaintext = 0 // SecurityProtocol.PLAINTEXT

	controller := metadata.Controllers[metadata.Leader.ID]
	if controller == nil && len(metadata.Controllers) > 0 {
		lowestID := slices.Min(slices.Collect(maps.Keys(metadata.Controllers)))
		controller = metadata.Controllers[lowestID]
	}
	if controller == nil || len(controller.Endpoints) == 0 {
		return brokerConnection(metadata)
	}

	endpoint := controller.Endpoints[0]
	address := endpoint.Address()
	flags := []string{"--bootstrap-controller", text.AddressOrPlaceholder(address, "CONTROLLER:PORT")}
	if endpoint.Protocol != plaintext {
		flags = append(flags, "--command-config", "client.properties")
	}
	return flags
}

// alterBrokerConfigs returns the start of a command that changes the dynamic configs of an
// entity, which is a broker ID, or "" for the cluster-wide default.
func alterBrokerConfigs(metadata *image.Image, entity string) finding.Command {
	resource := image.Resource{Type: image.BrokerConfig, Name: entity}
	return finding.NewCommand("kafka-configs.sh", brokerConnection(metadata)...).
		With("--alter").With(configEntity(resource)...)
}

// sortedSequence returns a command line that runs the commands in a reproducible order.
func sortedSequence(commands []finding.Command) finding.Command {
	slices.SortFunc(commands, func(a, b finding.Command) int { return slices.Compare(a.Args, b.Args) })
	return finding.Sequence(commands...)
}
