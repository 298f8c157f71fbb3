// Package config reads a server.properties file as the KafkaConfig of a given Kafka release reads it,
// and yields a typed Node, or the error Kafka itself would report, with what Kafka never says: the line,
// the column and what to do.
//
// A file is checked the way Kafka does it, in this order; Kafka stops at the first failure:
//
//	load       java.util.Properties over Latin-1 bytes, overrides on top
//	synonyms   node.id and broker.id stand for one another
//	providers  ${provider:path:key} is replaced where config.providers names one
//	parse      each key in the order Kafka defines it: type, then range or list of values
//	fields     checks made while KafkaConfig's fields are computed (listeners, protocol map, …)
//	values     KafkaConfig.validateValues
//
// Check goes on after the first failure and collects what else is wrong; a check is left out when a
// key it reads has failed before, so that one mistake is not reported twice. Whatever is wrong, its Node
// has all that can be read.
//
// The package reads no file, no environment and no clock of its own: config providers get theirs from Options.
package config

import (
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Property is a key and a value given beside the file, as by kafka-server-start --override or kraftctl --set.
type Property struct{ Key, Value string }

// Options says how, and in what surroundings, a file is read. The zero value reads as Kafka 3.3 does, with
// an empty environment and no files for config providers to read.
type Options struct {
	File      string
	Release   release.Release // the Kafka release line whose rules apply
	Patch     release.Patch   // the patch release of that line; the zero value is the newest
	Overrides []Property      // set after the file is loaded, in order
	Unknown   []string        // keys whose values nobody knows here: Check leaves out what depends on them
	// Env looks up an environment variable for EnvVarConfigProvider; nil finds none.
	Env  func(name string) (string, bool)
	Disk FS     // what FileConfigProvider and DirectoryConfigProvider read, and the Disk of the Node; without one they find no file
	User string // the node's user, with whose rights root reads the file; empty where everybody reads for himself

	// ReadFile, if set, replaces Disk for the files that the configuration refers to: those
	// of config providers, keystores and token files.
	ReadFile func(name string) ([]byte, error)
	// Shared is true if root owns the configuration but other users can write it, so that
	// Env and ReadFile do not have root's permissions.
	Shared bool

	// FindJVM, if set, tells how the node is started. It is called only when a connection
	// needs the credentials in the node's JAAS file.
	FindJVM func(*Node) JVM

	// Lookups, if not nil, replaces the config providers. It is the [Verdict.Lookups] of an
	// earlier check, possibly on another machine.
	Lookups map[string]Lookup
}

// Verdict is everything found in one file.
type Verdict struct {
	// Node is the configuration Kafka would run with. When it refuses the file, Node has what can be read of it all the same: of a
	// list the entries that are right, and no value for a key whose value is wrong.
	Node     *Node
	Problems []*Problem // the errors that Kafka would report, each if those before it were fixed
	Refusal  *Problem   // the first of them; nil when Kafka accepts the file
	// Unresolved are references to config providers that no value was found for; Kafka leaves the text
	// of the reference as the value.
	Unresolved []Unresolved
	// Resolved are the values that were found for references, each with its reference: what is shown to people should be the latter.
	Resolved map[string]string
	// Lookups holds what the config providers returned, keyed by reference. It contains secrets.
	Lookups map[string]Lookup

	unknown []string // see Options.Unknown
}

// ProblemOf returns the first error about a key; nil when there is none.
func (v *Verdict) ProblemOf(key string) *Problem {
	for _, p := range v.Problems {
		if p.Key == key {
			return p
		}
	}
	return nil
}

// FS is the file system of a machine.
type FS = fsx.FS

// Position is a line and a column of a file, both from 1 on; the zero value is no place.
type Position = java.Position

// Properties are the entries of a properties file, as java.util.Properties would have them, each with its Position.
type Properties = java.Properties

// Problem is an error Kafka reports for a file, and what helps to fix it.
type Problem struct {
	Key     string
	Message string   // exactly what Kafka's exception says (getMessage)
	Code    Code     // says what it is about; empty for most
	Single  bool     // it is about one key, whatever the others say
	Pos     Position // the place to look at; zero when no line of the file is to blame
	Hint    string   // says how to fix it, in one or two sentences
}

// Error is Kafka's own message.
func (p *Problem) Error() string { return p.Message }

// Unresolved is a ${provider:path:key} in a value that stays as it is because its provider has no such value.
type Unresolved struct {
	Key       string // the property the reference stands in and Pos the place of the reference
	Pos       Position
	Reference string
	Reason    string // says why it was not replaced
	Hint      string // says how to make the reference resolve
	Class     string // the provider's class when it is none of Kafka's own: then Kafka may know the value
}

// Anchor returns the place to show for a key that the file does not give: that of process.roles, else of node.id, else
// of broker.id, else the first line.
func Anchor(props *Properties) Position {
	for _, key := range []string{rolesKey, "node.id", "broker.id"} {
		if e, ok := props.Lookup(key); ok && !e.KeyPos.IsZero() {
			return e.KeyPos
		}
	}
	return Position{Line: 1, Column: 1}
}

// Code reports what a Problem is about, whatever a release's message is. The linter has a rule of that name for each.
type Code string

const (
	BadEscape                  Code = "bad-unicode-escape"
	IDsDiffer                  Code = "broker-id-mismatch"
	RolesMissing               Code = "process-roles-missing"
	MigrationIncomplete        Code = "migration-incomplete-settings"
	MigrationProtocolOld       Code = "migration-ibp-too-low"
	QuorumMissing              Code = "quorum-not-configured"
	BrokerIsVoter              Code = "broker-in-voters"
	ControllerIsNoVoter        Code = "controller-not-a-voter"
	ClientListenerOnController Code = "controller-exposes-client-listener"
	ControllerListenerOnBroker Code = "broker-exposes-controller-listener"
	ControllerNamesMissing     Code = "controller-listener-names-missing"
	ControllerListenerMissing  Code = "controller-listener-not-listed"
	ControllerPortShared       Code = "controller-port-shared"
	InterBrokerListenerMissing Code = "inter-broker-listener-missing"
	ListenerUnmapped           Code = "listener-unmapped"
	PortOutOfRange             Code = "port-out-of-range"
	AdvertisedUnroutable       Code = "advertised-unroutable"
	VoterUnroutable            Code = "voter-unroutable"
	SASLMechanismDisabled      Code = "sasl-mechanism-not-enabled"
)

// keysOf are the keys to look at where Kafka was reading another one: the first that the file gives, or else the first.
var keysOf = map[Code][]string{
	IDsDiffer: {"node.id"}, QuorumMissing: {votersKey}, BrokerIsVoter: {votersKey}, ControllerIsNoVoter: {votersKey},
	ControllerNamesMissing: {controllerKey}, ControllerListenerMissing: {controllerKey}, ControllerPortShared: {listenersKey},
	ListenerUnmapped: {protocolMapKey, listenersKey}, InterBrokerListenerMissing: {interBrokerKey, listenersKey},
	SASLMechanismDisabled: {mechanismKey, mechanismsKey},
}

func (p *Problem) as(code Code) *Problem {
	p.Code = code
	return p
}

func typeHint(def *release.ConfigKey, value string) string {
	text := java.Trim(value)
	switch {
	case strings.Contains(text, "${"):
		return "the ${...} reference in " + def.Name + " was not resolved; check that config.providers lists the " +
			"provider and that the referenced value exists"
	case strings.Contains(text, "#"):
		return "move the comment after " + def.Name + " to its own line; a # inside a value does not start a comment"
	case strings.HasPrefix(text, movedPackage):
		return movedHint(text)
	case text == "" && def.Type != release.TypeClass:
		return "set a value for " + def.Name + ", or remove the line"
	}
	switch def.Type {
	case release.TypeBoolean:
		return "set " + def.Name + " to true or false"
	case release.TypeClass:
		return "set " + def.Name + " to the fully qualified name of a class on the node's classpath, or remove the line"
	case release.TypeDouble:
		return "set " + def.Name + " to a decimal number, such as 0.5"
	case release.TypeInt, release.TypeShort, release.TypeLong:
		_, isInteger := parseInteger(text, 64)
		if n, ok := parseInteger(strings.NewReplacer("_", "", ",", "", ".", "").Replace(text), 64); ok && !isInteger {
			return fmt.Sprintf("set "+def.Name+" to a number with digits only, such as %d", n)
		}
		if _, ok := parseInteger(text[strings.LastIndexByte(text, '-')+1:], 64); ok && strings.Contains(text, "-") && synonymOf[def.Name] != "" {
			return "set " + def.Name + " to a number; in a StatefulSet, use the pod label apps.kubernetes.io/pod-index"
		}
		bits := integerBits[def.Type]
		return fmt.Sprintf("set %s to a %d-bit integer, without a unit", def.Name, bits)
	}
	return ""
}

func rangeText(def *release.ConfigKey) string {
	switch {
	case def.Max == "":
		return def.Min + " or more"
	case def.Min == "":
		return def.Max + " or less"
	}
	return def.Min + " to " + def.Max
}

func choiceHint(def *release.ConfigKey, value string) string {
	for _, allowed := range strings.Split(def.Values, ", ") {
		bare := strings.Trim(value, `"' `)
		if strings.EqualFold(allowed, bare) {
			return fmt.Sprintf("use exactly %s in "+def.Name+"; the value is case-sensitive and must not be quoted",
				allowed)
		}
		if text.Distance(allowed, strings.ToLower(bare)) <= 2 && len(allowed) > 3 {
			return fmt.Sprintf("did you mean %s? Valid values for "+def.Name+" are %s", allowed, def.Values)
		}
	}
	return "set " + def.Name + " to one of " + def.Values
}
