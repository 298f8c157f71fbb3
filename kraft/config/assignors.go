package config

import (
	"fmt"

	"github.com/kraftctl/kraftctl/kraft/release"
)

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

// registeredName returns the name under which Kafka registers an entry of the list, and
// whether Kafka can find the assignor. The name is the short name of a built-in assignor,
// and otherwise the entry itself. The node's classpath is unknown, so any valid class name
// counts as found.
func (kind assignorKind) registeredName(entry string, version release.Release) (name string, found bool) {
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
	// For share groups, checkSingleShareAssignor rejects any second entry instead.
	rejectsDuplicates := c.since(release.V4_4) && kind.key != shareAssignorsKey
	registered := map[string]bool{}

	for _, item := range c.listItems(kind.key) {
		name, found := kind.registeredName(item.text, c.Release)
		switch {
		case !found:
			kind.reportLoadFailure(c, item, loadFailure{
				reason:          "Class cannot be found",
				messageBefore44: "Class " + name + " cannot be found",
			})
			return
		case isJDKClass(name):
			kind.reportLoadFailure(c, item, loadFailure{
				reason:          "Class is not an instance of " + kind.api,
				messageBefore44: name + " is not an instance of " + kind.api,
			})
			return
		case name == kind.api:
			// The entry names the interface itself.
			reason := "Could not find a public no-argument constructor for " + kind.api
			kind.reportLoadFailure(c, item, loadFailure{reason: reason, messageBefore44: reason})
			return
		case rejectsDuplicates && registered[name]:
			kind.reportDuplicate(c, item, name)
			return
		}
		registered[name] = true
	}
}

// A loadFailure is Kafka's explanation of why it cannot create an assignor.
type loadFailure struct {
	reason          string // the end of the "Invalid value" message of Kafka 4.4 and later
	messageBefore44 string // the complete message of earlier versions
}

// reportLoadFailure reports that Kafka cannot create the assignor that item names.
func (kind assignorKind) reportLoadFailure(c *checker, item listItem, failure loadFailure) {
	message := failure.messageBefore44
	if c.since(release.V4_4) {
		message = invalidValueMessage(kind.key, item.text, failure.reason)
	}
	hint := "set " + kind.key + " to built-in assignors or fully qualified names of classes on the node's classpath"
	c.report(kind.key, c.problemAt(kind.key, item.offset, message, hint))
}

// reportDuplicate reports that item has the same registered name as an earlier entry.
func (kind assignorKind) reportDuplicate(c *checker, item listItem, name string) {
	reason := fmt.Sprintf("Assignor name '%s' is already registered by another configured assignor. "+
		"Assignor names, whether built-in or custom, must be unique", name)
	message := invalidValueMessage(kind.key, item.text, reason)
	hint := "list each assignor only once in " + kind.key + ", by either its short name or its class name"
	c.report(kind.key, c.problemAt(kind.key, item.offset, message, hint))
}
