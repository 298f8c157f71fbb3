package config

import (
	"fmt"
	"strings"
	"unicode"

	"github.com/kraftctl/kraftctl/kraft/release"
)

// The classes that a node can load depend on its classpath, which is not known here, so
// classes are judged by name alone. An invalid class name is never found, a JDK class
// exists but implements no Kafka interface, and Kafka's own assignors have known names.
// Any other class is assumed to exist and to be suitable.

// isClassName reports whether name is a valid binary name of a Java class.
func isClassName(name string) bool {
	for identifier := range strings.SplitSeq(name, ".") {
		if !isJavaIdentifier(identifier) {
			return false
		}
	}
	return true
}

func isJavaIdentifier(s string) bool {
	for i, r := range s {
		canStart := unicode.IsLetter(r) || r == '_' || r == '$'
		isLaterDigit := i > 0 && unicode.IsDigit(r)
		if !canStart && !isLaterDigit {
			return false
		}
	}
	return s != ""
}

func isJDKClass(name string) bool { return strings.HasPrefix(name, "java.") }

// classNotFound returns Kafka's message for a class that it cannot load.
func classNotFound(class string) string { return "Class " + class + " could not be found." }

// removedOAuthPackage is the package of the OAuth classes up to Kafka 3.9.
const removedOAuthPackage = "org.apache.kafka.common.security.oauthbearer.secured."

// movedOAuthClassHint names the replacement for a class in removedOAuthPackage.
func movedOAuthClassHint(class string) string {
	return "replace the class name with " + strings.Replace(class, ".secured.", ".", 1)
}

// An assignorKind describes the partition assignors for one type of group: consumer,
// share or streams.
type assignorKind struct {
	key          string            // the key that lists the assignors
	api          string            // the Java interface that they implement
	builtins     map[string]string // the short name of each built-in class
	shortNamesIn release.Range     // the versions that accept short names in the list
}

const (
	assignorPackage    = "org.apache.kafka.coordinator.group.assignor."
	assignorAPIPackage = "org.apache.kafka.coordinator.group.api."
)

var (
	consumerAssignors = assignorKind{
		key: consumerAssignorsKey,
		api: assignorAPIPackage + "assignor.ConsumerGroupPartitionAssignor",
		builtins: map[string]string{
			assignorPackage + "UniformAssignor": "uniform",
			assignorPackage + "RangeAssignor":   "range",
		},
		shortNamesIn: since40,
	}
	shareAssignors = assignorKind{
		key:          shareAssignorsKey,
		api:          assignorAPIPackage + "assignor.ShareGroupPartitionAssignor",
		builtins:     map[string]string{assignorPackage + "SimpleAssignor": "simple"},
		shortNamesIn: since41,
	}
	streamsAssignors = assignorKind{
		key: streamsAssignorsKey,
		api: assignorAPIPackage + "streams.assignor.TaskAssignor",
		builtins: map[string]string{
			"org.apache.kafka.coordinator.group.streams.assignor.StickyTaskAssignor": "sticky",
		},
		shortNamesIn: since44,
	}
)

// resolve returns the name under which Kafka registers a list entry, and whether Kafka
// can find the assignor.
func (kind assignorKind) resolve(entry string, version release.Release) (name string, found bool) {
	for class, shortName := range kind.builtins {
		switch entry {
		case class:
			return shortName, true
		case shortName:
			return shortName, kind.shortNamesIn.Contains(version)
		}
	}
	return entry, isClassName(entry)
}

// check reports the first assignor in the list that Kafka cannot load or register.
func (kind assignorKind) check(c *checker) {
	rejectsDuplicates := c.since(release.V4_4) && kind.key != shareAssignorsKey
	registered := map[string]bool{}

	for _, item := range c.listItems(kind.key) {
		name, found := kind.resolve(item.text, c.Release)
		reason, oldMessage := kind.loadFailure(name, found)
		if reason != "" {
			kind.reportLoadFailure(c, item, reason, oldMessage)
			return
		}
		if registered[name] && rejectsDuplicates {
			kind.reportDuplicate(c, item, name)
			return
		}
		registered[name] = true
	}
}

// loadFailure returns why Kafka cannot create an assignor, given the results of resolve.
// Kafka 4.4 and later print reason, and earlier versions print oldMessage. Both are empty
// if the assignor can be created.
func (kind assignorKind) loadFailure(name string, found bool) (reason, oldMessage string) {
	switch {
	case !found:
		return "Class cannot be found", "Class " + name + " cannot be found"
	case isJDKClass(name):
		return "Class is not an instance of " + kind.api, name + " is not an instance of " + kind.api
	case name == kind.api:
		reason = "Could not find a public no-argument constructor for " + kind.api
		return reason, reason
	default:
		return "", ""
	}
}

func (kind assignorKind) reportLoadFailure(c *checker, item listItem, reason, oldMessage string) {
	message := oldMessage
	if c.since(release.V4_4) {
		message = invalidValueMessage(kind.key, item.text, reason)
	}
	hint := "set " + kind.key + " to built-in assignors or fully qualified names of classes on the node's classpath"
	c.report(kind.key, c.problemAt(kind.key, item.offset, message, hint))
}

func (kind assignorKind) reportDuplicate(c *checker, item listItem, name string) {
	reason := fmt.Sprintf("Assignor name '%s' is already registered by another configured assignor. "+
		"Assignor names, whether built-in or custom, must be unique", name)
	message := invalidValueMessage(kind.key, item.text, reason)
	hint := "list each assignor only once in " + kind.key + ", by either its short name or its class name"
	c.report(kind.key, c.problemAt(kind.key, item.offset, message, hint))
}
