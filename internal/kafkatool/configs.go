package kafkatool

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
)

// An Entity holds the arguments of kafka-configs.sh that select the owner of a config or quota.
// Entities can be concatenated, as for the quota of a user and a client ID.
type Entity []string

// QuotaEntityTypes maps the entity types of quotas in the metadata log to values of --entity-type.
var QuotaEntityTypes = map[string]string{"user": "users", "client-id": "clients", "ip": "ips"}

// NamedEntity selects one entity of a type such as "topics".
func NamedEntity(entityType, name string) Entity {
	return Entity{"--entity-type", entityType, "--entity-name", name}
}

// DefaultEntity selects the default for all entities of a type.
func DefaultEntity(entityType string) Entity {
	return Entity{"--entity-type", entityType, "--entity-default"}
}

// Topic is a shorter form of [NamedEntity] for a topic.
func Topic(name string) Entity { return Entity{"--topic", name} }

// Setting returns KEY=VALUE for [AddConfig]. The tool splits its argument at commas and equal signs
// outside of brackets. It also removes all brackets, so value must not contain any.
func Setting(key, value string) string {
	if strings.ContainsAny(value, ",=") {
		return key + "=[" + value + "]"
	}
	return key + "=" + value
}

// AddConfig returns the arguments that set configs. Each of settings is a result of [Setting].
func AddConfig(settings ...string) []string {
	return []string{"--add-config", strings.Join(settings, ",")}
}

// DeleteConfig returns the arguments that delete configs.
func DeleteConfig(keys ...string) []string {
	return []string{"--delete-config", strings.Join(keys, ",")}
}

// AlterConfigs returns the start of a command that changes an entity. The caller appends
// [AddConfig], [DeleteConfig] or both.
func (c Connection) AlterConfigs(entity Entity) finding.Command {
	return c.command(configsTool, entity.alterArgs()...)
}

// alterArgs returns the arguments that apply change to the entity.
func (e Entity) alterArgs(change ...string) []string {
	return slices.Concat([]string{"--alter"}, []string(e), change)
}

// Configure returns the call that sets configs or quotas. See [AddConfig] for settings.
func Configure(entity Entity, settings ...string) Call {
	return Call{tool: configsTool, Args: entity.alterArgs(AddConfig(settings...)...)}
}

// ConfigureFromProperties returns the call that sets the configs in the text of a properties file.
func ConfigureFromProperties(entity Entity, properties string) Call {
	return Call{tool: configsTool, input: properties, Args: entity.alterArgs("--add-config-file", "/dev/stdin")}
}

// EnableConfig returns the command that sets key to true.
func (c Connection) EnableConfig(entity Entity, key string) finding.Command {
	return c.command(configsTool, "--alter").With(AddConfig(Setting(key, "true"))...).With(entity...)
}

// ForEachTopic returns the command that build returns for the only topic, or a shell loop that runs
// it for each of several topics. build must use the topic as an entire argument.
func ForEachTopic(topics []string, build func(topic string) finding.Command) finding.Command {
	if len(topics) == 1 {
		return build(topics[0])
	}

	const variable = "topic"
	command := build(variable)
	command.Loop = &finding.Loop{Index: slices.Index(command.Args, variable), Values: topics}
	return command
}
