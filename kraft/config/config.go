package config

import (
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// FS is the file system of a machine. Other modules need not implement it: without
// [Options.Disk], [Node.Disk] is the local disk.
type FS = fsx.FS

// Position is a line and column in a file, both starting at 1. The zero value means that
// there is no position.
type Position = java.Position

// Properties holds the entries of a properties file with their positions.
type Properties = java.Properties

// Property is a setting from outside the file, as passed with kafka-server-start
// --override.
type Property struct{ Key, Value string }

// Options controls how a file is read. The zero value applies the rules of Kafka 3.3 and
// gives config providers no environment variables and no files.
type Options struct {
	File      string          // the name of the file, for messages
	Release   release.Release // the Kafka version whose rules apply
	Patch     release.Patch   // the patch version; the zero value is the newest
	Overrides []Property      // applied in order after the file is loaded

	// FromVariables is true if a container image generates the text from environment variables.
	// The user cannot open that text, so the result has no positions.
	FromVariables bool

	// HasImageLogDirs is true if that image has added its own default for log.dirs to the text.
	HasImageLogDirs bool

	// Unknown lists keys whose values cannot be determined. Checks that read them are skipped.
	Unknown []string

	// Env looks up an environment variable for EnvVarConfigProvider. If Env is nil, no
	// variable is set.
	Env func(name string) (string, bool)

	// Disk is read by FileConfigProvider and DirectoryConfigProvider, and becomes
	// [Node.Disk]. If Disk is nil, the providers find only the files that ReadFile supplies,
	// and Node.Disk is the local disk.
	Disk FS

	// User is the user that runs the node, if this process is root and reads files with
	// that user's permissions. Otherwise it is empty. It is used only in messages.
	User string

	// ReadFile, if set, replaces Disk for the files that the configuration refers to: those
	// of config providers, keystores and token files.
	ReadFile func(name string) ([]byte, error)

	// Shared is true if root owns the configuration file but other users can write to it.
	// In that case, Env and ReadFile do not have root's permissions.
	Shared bool

	// FindJVM, if set, returns how the node is started. It is called only when a connection
	// needs the credentials in the node's JAAS file.
	FindJVM func(*Node) JVM

	// ShowResolved keeps the values of config providers in the messages of problems, as Kafka
	// does. By default, the messages show the references instead, and values lack the secrets
	// in [Verdict.Joined].
	ShowResolved bool

	// Replay, if set, replaces the config providers. It returns an entry of the
	// [Verdict.Lookups] of an earlier check, possibly on another machine.
	Replay func(reference string) (Lookup, bool)
}

// Verdict is the result of checking one file.
type Verdict struct {
	// Node is the configuration that Kafka would run with. If Kafka rejects the file, Node
	// holds the values that could be read, including the valid entries of invalid lists.
	Node *Node

	// Problems are Kafka's errors in order. Kafka would report each one after the
	// preceding ones were fixed.
	Problems []*Problem

	// Refusal is the first of Problems, or nil if Kafka accepts the file.
	Refusal *Problem

	// Uncertain lists the values that the newest known version rejects, but that a future
	// version may have added. It is empty unless Options.Release is a future version.
	Uncertain []*Problem

	// Unresolved lists the provider references for which no value was found.
	Unresolved []Unresolved

	// Joined lists the secrets that were cut from the values of other settings.
	Joined []JoinedSecret

	// Resolved maps each value that a provider returned to its reference. Output should
	// show the reference, because the value may be a secret.
	Resolved map[string]string

	// Lookups holds what the config providers returned, keyed by reference. It contains secrets.
	Lookups map[string]Lookup

	unknown []string // see Options.Unknown
}

// RejectsValueIn reports whether the value of key is invalid by itself, both in the version of v and
// in another version. It is much faster than [Check], but returns false if only that could tell.
func (v *Verdict) RejectsValueIn(version release.Release, key string) bool {
	problem := v.ProblemOf(key)
	if problem == nil || !problem.Single {
		return false
	}
	if synonymOf[key] != "" {
		return false // the version decides which of the two keys is reported
	}
	if _, hasProviders := v.Node.originals[providersKey]; hasProviders {
		return false // the version decides which providers exist
	}
	value, isSet := v.Node.originals[key]
	if !isSet {
		return false
	}

	other := findInvalidValue(version, key, value)
	return other != nil && other.Code == problem.Code
}

// ProblemOf returns the first problem with key, or nil if there is none.
func (v *Verdict) ProblemOf(key string) *Problem {
	for _, problem := range v.Problems {
		if problem.Key == key {
			return problem
		}
	}
	return nil
}

// Unresolved is a ${provider:path:key} reference for which no value was found. Kafka
// leaves the text of such a reference in the value.
type Unresolved struct {
	Key       string   // the property whose value contains the reference
	Pos       Position // the position of the reference
	Reference string   // the reference as written
	Reason    string   // why the reference was not replaced

	Provider        string // the name of the provider in the reference
	IsDeclared      bool   // config.providers lists Provider, and its class is set
	Hint            string // see [Node.PlaceholderHint]; empty if IsDeclared
	FromEnvironment bool   // the provider reads environment variables
	Shared          bool   // see Options.Shared
	User            string // see Options.User

	// IsJoined is true if the value is unknown because it includes a [JoinedSecret],
	// and not because of a config provider.
	IsJoined bool

	// Class is the provider's class if it is not built into Kafka. Such a provider cannot
	// be run here, so the reference may still resolve on the node.
	Class string
}

// Anchor returns the position at which to report a key that is missing from the file:
// the line of process.roles, node.id or broker.id, or else the first line.
func Anchor(props *Properties) Position {
	for _, key := range []string{RolesKey, "node.id", "broker.id"} {
		if entry, ok := props.Lookup(key); ok && !entry.KeyPos.IsZero() {
			return entry.KeyPos
		}
	}
	return Position{Line: 1, Column: 1}
}
