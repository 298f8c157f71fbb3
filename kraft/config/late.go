package config

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// LateFailure is a setting that passes KafkaConfig's validation, but that a component of
// the node rejects during or after start-up.
type LateFailure struct {
	*Problem
	Listener string // the affected listener; empty if the setting is not specific to one
	Stops    bool   // the process exits; if false, it runs but connections to Listener or Address fail

	// HasOtherMechanisms is true if only one of the listener's SASL mechanisms fails, which the node
	// does not use itself.
	HasOtherMechanisms bool

	// Address is the unusable address, if [LateFailure.IsAboutAddress] is true. Such a failure
	// has a Message only if the process exits.
	Address HostPort

	// WorkedBefore is true if earlier Kafka versions may start with the setting, for example
	// because it names a class that has since been removed.
	WorkedBefore bool
}

// IsAboutAddress reports whether the failure is an unusable address.
func (f LateFailure) IsAboutAddress() bool {
	return f.Code == PortOutOfRange || f.Code == VoterUnroutable
}

// LateFailures returns the settings that will stop the node or break connections even
// though Kafka accepts the file. It skips values that contain a reference.
//
// Source: SslChannelBuilder, SslPrincipalMapper, DefaultSslEngineFactory and SslFactory.
func (n *Node) LateFailures() []LateFailure {
	var found []LateFailure
	for _, problem := range n.componentProblems() {
		// Only explicit values are judged, and the value behind a reference is unknown.
		if !n.IsSet(problem.Key) || HasReference(n.originals[problem.Key]) {
			continue
		}
		problem.Pos = n.Pos(problem.Key)
		found = append(found, LateFailure{Problem: problem, Stops: true})
	}

	for _, failure := range n.addressFailures() {
		if !HasReference(n.originals[failure.Key]) {
			failure.Pos = n.Pos(failure.Key)
			found = append(found, failure)
		}
	}

	if failure, isUnmapped := n.UnmappedMigrationListener(); isUnmapped {
		found = append(found, failure)
	}

	// A listener parses its values before it uses them, so one key needs only the first failure.
	found = append(found, n.invalidListenerValues...)
	for _, name := range n.UsedListenerNames() {
		for _, failure := range n.listenerFailures(name) {
			hasSameKey := func(other LateFailure) bool { return other.Key == failure.Key }
			if !slices.ContainsFunc(n.invalidListenerValues, hasSameKey) {
				found = append(found, failure)
			}
		}
	}

	for _, failure := range found {
		failure.Headline = failure.headline()
	}
	return found
}

// UsedListenerNames returns the sorted names of the listeners whose settings the node reads.
func (n *Node) UsedListenerNames() []string {
	// A broker connects to the controller listener, although it does not listen on it.
	names := endpointNames(n.Listeners)
	if len(n.ControllerListenerNames) > 0 {
		names = append(names, strings.ToUpper(n.ControllerListenerName()))
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// headline returns the headline that the check has set, or else a general one.
func (f LateFailure) headline() string {
	switch {
	case f.Headline != "":
		return f.Headline
	case f.Stops:
		return "invalid value for " + f.Key
	}
	return "connections to listener " + f.Listener + " will fail because of " + f.Key
}

// missingClassHeadline returns the headline for a key that names a class that Kafka does not have.
func missingClassHeadline(key string) string {
	return key + " names a class that does not exist"
}

// componentProblems returns the exceptions that components other than the listeners throw
// when they start. The problems have no positions. The checks treat a key that is not set
// as empty, so the caller must discard the problems with such keys.
func (n *Node) componentProblems() []*Problem {
	return slices.Concat(
		n.builtInClassProblems(),
		n.superUserProblems(),
		n.recordingLevelProblems(),
		n.tieredStorageProblems(),
		n.flushIntervalProblems(),
		n.socketBufferProblems(),
	)
}

// superUserProblems finds the first entry of super.users that lacks a principal type.
//
// Source: StandardAuthorizer.getConfiguredSuperUsers.
func (n *Node) superUserProblems() []*Problem {
	// Other authorizers may accept other forms.
	if !n.UsesStandardAuthorizer() {
		return nil
	}

	lacksType := func(user string) bool { return !strings.Contains(user, ":") }
	user, found := sliceutil.Find(n.SuperUsers(), lacksType)
	if !found {
		return nil
	}
	return []*Problem{{
		Key:      "super.users",
		Headline: "an entry in super.users has no principal type",
		Message:  "expected a string in format principalType:principalName but got " + user,
		Hint: "give each entry in super.users a type, and separate the entries with semicolons, as in " +
			"User:alice;User:bob",
	}}
}

// recordingLevelProblems checks metrics.recording.level, which is case-insensitive.
func (n *Node) recordingLevelProblems() []*Problem {
	const levelKey = "metrics.recording.level"

	level := strings.ToUpper(n.original(levelKey))
	if level == "INFO" || level == "DEBUG" || level == "TRACE" {
		return nil
	}
	return []*Problem{{
		Key:     levelKey,
		Message: "No enum constant org.apache.kafka.common.metrics.Sensor.RecordingLevel." + level,
		Hint:    "set metrics.recording.level to INFO, DEBUG or TRACE",
	}}
}

// flushIntervalProblems finds negative flush intervals.
func (n *Node) flushIntervalProblems() []*Problem {
	var problems []*Problem
	for _, key := range []string{"log.flush.interval.ms", "log.flush.scheduler.interval.ms"} {
		if value := n.original(key); strings.HasPrefix(value, "-") {
			problems = append(problems, &Problem{
				Key:     key,
				Message: "Invalid value " + value + " for configuration flush.ms: Value must be at least 0",
				Hint:    "remove " + key + " to let the operating system decide when to flush",
			})
		}
	}
	return problems
}

// socketBufferProblems finds socket buffers of size 0.
func (n *Node) socketBufferProblems() []*Problem {
	buffers := []struct{ key, message string }{
		{key: "socket.send.buffer.bytes", message: "Invalid send size"},
		{key: "socket.receive.buffer.bytes", message: "size cannot be 0 or negative"},
	}

	var problems []*Problem
	for _, buffer := range buffers {
		if n.original(buffer.key) == "0" {
			problems = append(problems, &Problem{
				Key:     buffer.key,
				Message: buffer.message,
				Hint:    "set " + buffer.key + "=-1 to use the operating system default",
			})
		}
	}
	return problems
}

// builtInClasses lists the plugin keys for which Kafka has exactly one implementation.
// KafkaConfig treats their values as strings and does not load the classes.
var builtInClasses = []struct{ key, class string }{
	{"authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"},
	{"replica.selector.class", "org.apache.kafka.common.replica.RackAwareReplicaSelector"},
	{"metric.reporters", "org.apache.kafka.common.metrics.JmxReporter"},
}

// builtInClassProblems finds, for each plugin key, the first class that is in Kafka's
// namespace but does not exist.
func (n *Node) builtInClassProblems() []*Problem {
	var problems []*Problem
	for _, builtIn := range builtInClasses {
		isMissing := func(class string) bool {
			return strings.HasPrefix(class, "org.apache.kafka.") && class != builtIn.class
		}
		class, found := sliceutil.Find(java.List(n.original(builtIn.key), ","), isMissing)
		if !found {
			continue
		}
		problems = append(problems, &Problem{
			Key:      builtIn.key,
			Headline: missingClassHeadline(builtIn.key),
			Message:  "ClassNotFoundException: " + class,
			Hint:     "correct the class name in " + builtIn.key + "; Kafka's built-in class is " + builtIn.class,
		})
	}
	return problems
}
