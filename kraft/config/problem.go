package config

import (
	"cmp"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// Problem is an error that Kafka reports for a configuration.
type Problem struct {
	Key     string   // the key to change, as it is named in the file
	Message string   // the message of Kafka's exception, with secrets masked
	Code    Code     // the kind of problem; empty for most problems
	Single  bool     // the problem does not depend on the values of other keys
	Pos     Position // the position to show; zero if the cause is not in the file
	Hint    string   // how to fix the problem, in one or two sentences

	// Headline states the fault in a short sentence of our own. It is set in the problems
	// of a [Verdict] and of a [LateFailure].
	Headline string

	isUnboundListener bool // an advertised listener is not in listeners
}

// Error returns Kafka's message.
func (p *Problem) Error() string { return p.Message }

// Rule returns the name of the rule under which the problem is reported.
func (p *Problem) Rule() string { return string(cmp.Or(p.Code, Rejected)) }

// Code identifies a kind of Problem independently of the message, which differs between
// Kafka versions.
type Code string

// Rejected names the rule for the problems that have no code of their own.
const Rejected Code = "kafka-rejects"

// The kinds of problem. Each code is also the name of the lint rule that explains it.
const (
	BadEscape                  Code = "bad-unicode-escape"
	IDsDiffer                  Code = "broker-id-mismatch"
	RolesMissing               Code = "process-roles-missing"
	ZooKeeperUnsupported       Code = "zookeeper-mode-unsupported"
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

// relevantKeys lists the keys that the user should edit for some kinds of problem. The
// problem is reported at the first key that is set, or else at the first key.
var relevantKeys = map[Code][]string{
	IDsDiffer:                  {"node.id"},
	QuorumMissing:              {VotersKey},
	BrokerIsVoter:              {VotersKey},
	ControllerIsNoVoter:        {VotersKey},
	ControllerNamesMissing:     {ControllerNamesKey},
	ControllerListenerMissing:  {ControllerNamesKey},
	ControllerPortShared:       {ListenersKey},
	ListenerUnmapped:           {ProtocolMapKey, ListenersKey},
	InterBrokerListenerMissing: {InterBrokerKey, ListenersKey},
	SASLMechanismDisabled:      {BrokerMechanismKey, EnabledMechanismsKey},
}

// newProblem returns a problem that has no key or position yet.
func newProblem(message, hint string) *Problem {
	return &Problem{Message: message, Hint: hint}
}

// problemAt returns a problem at a byte offset in the trimmed value of key, without
// reporting it.
func (c *checker) problemAt(key string, offset int, message, hint string) *Problem {
	return &Problem{Key: key, Message: message, Hint: hint, Pos: c.valuePosAt(key, offset)}
}

// report records a problem with key and marks the key as failed. A problem without a
// position is placed at the key's value.
func (c *checker) report(key string, problem *Problem) {
	c.failed[key] = true
	problem.Key = c.keyAsWritten(key)
	if problem.Pos.IsZero() {
		problem.Pos = c.valuePos(key)
	}
	c.problems = append(c.problems, problem)
}

// fail reports a new problem with key and returns it, so that the caller can add a Code.
func (c *checker) fail(key, message, hint string) *Problem {
	problem := newProblem(message, hint)
	c.report(key, problem)
	return problem
}

// failAt is like fail, but places the problem at pos, even if pos is zero.
func (c *checker) failAt(key string, pos Position, message, hint string) *Problem {
	problem := c.fail(key, message, hint)
	problem.Pos = pos
	return problem
}

// require reports a problem with key if condition is false.
func (c *checker) require(condition bool, key, message, hint string) {
	if !condition {
		c.fail(key, message, hint)
	}
}

// requireNoProblem returns true if problem is nil, and otherwise reports it for key.
func (c *checker) requireNoProblem(key string, problem *Problem) bool {
	if problem == nil {
		return true
	}
	c.report(key, problem)
	return false
}

// firstSetKey returns the first of keys that is set, or keys[0] if none is.
func (c *checker) firstSetKey(keys ...string) string {
	if key, ok := sliceutil.Find(keys, c.isConfigured); ok {
		return key
	}
	return keys[0]
}

// keyAsWritten returns the synonym of key if the file has only the synonym, and key otherwise.
func (c *checker) keyAsWritten(key string) string {
	synonym := synonymOf[key]
	if synonym != "" && c.IsSet(synonym) && !c.IsSet(key) {
		return synonym
	}
	return key
}

// valuePos returns the position of the value of key, or zero if the file lacks the key.
func (c *checker) valuePos(key string) Position {
	entry, _ := c.Props.Lookup(c.keyAsWritten(key))
	return entry.ValuePos
}

// valuePosAt returns the position of a byte offset in the trimmed value of key. If a
// config provider has changed the value, it returns the start of the value instead.
func (c *checker) valuePosAt(key string, offset int) Position {
	entry, ok := c.Props.Lookup(c.keyAsWritten(key))
	if !ok || entry.Value != c.originals[key] {
		return entry.ValuePos
	}

	// Java's String.trim removes all characters up to and including the space.
	start := strings.IndexFunc(entry.Value, func(r rune) bool { return r > ' ' })
	if start < 0 {
		start = 0 // the value is blank
	}
	return entry.PositionAt(start + offset)
}
