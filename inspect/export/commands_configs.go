package export

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/kafkatool"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file writes the kafka-configs.sh commands for dynamic configurations.

// entityType describes a value of the --entity-type flag of kafka-configs.sh.
type entityType struct {
	name       string                  // value of the flag, such as "topics"
	versions   release.Range           // Kafka versions that support the type
	hasDefault bool                    // the type supports --entity-default
	keys       release.ResourceConfigs // supported keys; nil allows any key
}

// The values of --entity-type that need special treatment.
const (
	topicsEntity  = "topics"
	brokersEntity = "brokers"
)

// entityTypes maps the resource types of an image to entity types.
var entityTypes = map[string]entityType{
	"topic":         {name: topicsEntity, versions: release.Since(release.V3_3), keys: release.TopicConfigs},
	"broker":        {name: brokersEntity, versions: release.Since(release.V3_3), hasDefault: true},
	"broker-logger": {name: "broker-loggers", versions: release.Since(release.V3_3)},
	"client-metrics": {
		name:     "client-metrics",
		versions: release.Since(release.V3_7),
		keys:     release.ClientMetricsConfigs,
	},
	"group": {name: "groups", versions: release.Since(release.V4_0), keys: release.GroupConfigs},
}

// validKeyPattern matches the keys that ConfigCommand.validatePropsKey accepts.
var validKeyPattern = text.LazyRegexp(`^[a-zA-Z0-9._-]+$`)

// keyRejection explains why the given Kafka version rejects key for this entity type. It
// returns "" if the key is accepted.
func (e entityType) keyRejection(version release.Release, key string) string {
	switch {
	case !validKeyPattern().MatchString(key):
		return "kafka-configs.sh accepts only letters, digits and ._- in a key"
	case e.name == brokersEntity && isReadOnlyBrokerKey(version, key):
		return "in Kafka " + version.String() + " this key can only be set in server.properties"
	case !e.supportsKey(version, key):
		return "Kafka " + version.String() + " does not support this key"
	default:
		return ""
	}
}

// isReadOnlyBrokerKey reports whether the given Kafka version defines key as a broker
// configuration that cannot be changed dynamically.
func isReadOnlyBrokerKey(version release.Release, key string) bool {
	definition, isDefined := release.LookupConfigKey(version, key)
	return isDefined && definition.Mode == release.ReadOnly
}

// supportsKey reports whether the given Kafka version supports key for this entity type.
func (e entityType) supportsKey(version release.Release, key string) bool {
	if e.name != brokersEntity {
		mayBeNew := version.IsFuture() && !e.keys.KnownToAnyRelease(key)
		return e.keys == nil || e.keys.Knows(version, key) || mayBeNew
	}

	// A broker key that no version defines is accepted, because it may belong to a plugin.
	_, isDefined := release.LookupConfigKey(version, key)
	_, isDefinedInAnyVersion := release.ConfigKeyReleases(key)
	return isDefined || !isDefinedInAnyVersion
}

// valueRejection explains why the given Kafka version rejects value for a supported key. It
// returns "" if the value is accepted. Only the minimums of topic configurations are checked.
func (e entityType) valueRejection(version release.Release, key, value string) string {
	minimum, isBelow := release.TopicMinimum(version, key, value)
	if isBelow && e.name == topicsEntity {
		return "Kafka " + version.String() + " requires a value of at least " + strconv.FormatInt(minimum, 10)
	}
	return ""
}

// configKey identifies a configuration key of an entity type.
type configKey struct{ entityType, name string }

// cachedKeyRejection returns [entityType.keyRejection] for the script's Kafka version. The
// result is cached because that method is slow, and most topics use the same few keys.
func (s *script) cachedKeyRejection(entity entityType, name string) string {
	key := configKey{entityType: entity.name, name: name}
	why, found := s.keyRejections[key]
	if !found {
		why = entity.keyRejection(s.options.Release, name)
		s.keyRejections[key] = why
	}
	return why
}

// A setting is one configuration or quota.
type setting struct{ key, value string }

// addTo writes the command that configures the resource.
func (r *resource) addTo(s *script) {
	name := r.Metadata.Name
	subject := describeNamed(r.Metadata.Type, name)
	if name == "" {
		subject = r.Metadata.Type + " default"
	}

	if why := s.resourceRejection(r.Metadata.Type, name); why != "" {
		s.recordLossBecause(lostResource, subject, why)
		return
	}
	entity := entityTypes[r.Metadata.Type]
	settings := s.acceptedSettings(subject, entity, &r.Spec)
	s.alterConfigs(entity, name, settings)
}

// resourceRejection explains why kafka-configs.sh cannot configure a resource, or returns
// "" if it can. An empty name stands for the default of the type.
func (s *script) resourceRejection(resourceType, name string) string {
	entity, ok := entityTypes[resourceType]
	isDefault := name == ""
	switch {
	case !ok || !entity.versions.Contains(s.options.Release):
		return "kafka-configs.sh in Kafka " + s.options.Release.String() + " does not support the resource type"
	case isDefault && !entity.hasDefault:
		return "kafka-configs.sh has no default for " + entity.name
	case entity.name == topicsEntity:
		// The configurations of existing topics are exported with the topics.
		return "the topic does not exist in the exported metadata"
	case entity.name == brokersEntity && !isDefault && !s.isRegisteredBroker(name):
		return "the broker is not registered, so kafka-configs.sh would wait indefinitely"
	case !isDefault && !isValidArgument(name):
		return "the name cannot be passed on a command line"
	default:
		return ""
	}
}

// isRegisteredBroker reports whether id is the decimal ID of a broker in the source cluster.
func (s *script) isRegisteredBroker(id string) bool {
	n, err := strconv.ParseInt(id, 10, 32)
	return err == nil && s.brokers[int32(n)] != nil
}

// acceptedSettings returns the configurations that can be recreated, sorted by key, and
// records the others as losses of subject.
func (s *script) acceptedSettings(subject string, entity entityType, c *configs) []setting {
	for _, key := range c.Hidden {
		s.recordLoss(lostSecret, subject+", "+key)
	}

	var accepted []setting
	for _, key := range slices.Sorted(maps.Keys(c.Configs)) {
		value := c.Configs[key]
		why := s.cachedKeyRejection(entity, key)
		if why == "" {
			why = entity.valueRejection(s.options.Release, key, value)
		}
		if why != "" {
			s.recordLossBecause(lostConfig, subject+", "+describeNamed("configuration", key), why)
			continue
		}
		accepted = append(accepted, setting{key: key, value: value})
	}
	return accepted
}

// alterConfigs writes the command that applies settings, if there are any. An empty name
// stands for the default of the entity type.
func (s *script) alterConfigs(entity entityType, name string, settings []setting) {
	if len(settings) == 0 {
		return
	}

	target := kafkatool.NamedEntity(entity.name, name)
	if name == "" {
		target = kafkatool.DefaultEntity(entity.name)
	}

	if list, ok := formatAddConfig(settings); ok {
		s.writeCommand(kafkatool.Configure(target, list))
		return
	}

	// A properties file can represent any value.
	lines := sliceutil.Map(settings, func(config setting) string {
		return java.EscapeKey(config.key, java.ToStream) + "=" + java.EscapeValue(config.value, java.ToStream)
	})
	s.writeCommand(kafkatool.ConfigureFromProperties(target, strings.Join(lines, "\n")))
}

// formatAddConfig returns the value for --add-config. The boolean is false if the tool
// would alter one of the values, or if the result is too long for an argument.
func formatAddConfig(settings []setting) (string, bool) {
	var pairs []string
	for _, config := range settings {
		value := config.value
		hasBrackets := strings.ContainsAny(value, "[]") // The tool removes all brackets.
		if hasBrackets || !isPlainValue(value) {
			return "", false
		}
		pairs = append(pairs, kafkatool.Setting(config.key, value))
	}

	list := strings.Join(pairs, ",")
	return list, len(list) <= maxArgumentLength
}

// isPlainValue reports whether value consists of printable ASCII characters, and has no
// leading or trailing space that Kafka's tools would trim.
func isPlainValue(value string) bool {
	return text.PrintablePrefixLen(value) == len(value) && !hasOuterSpace(value)
}
