package timeline

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// This file derives the events for broker registrations, fencing and log directories.

// observeBrokerRegistration applies and reports a RegisterBrokerRecord.
func (o *observer) observeBrokerRegistration(r *metadata.RegisterBrokerRecord) {
	old := o.state().Brokers[r.BrokerId]
	o.apply()
	broker := o.state().Brokers[r.BrokerId]
	o.trackFencing(broker.ID, broker.Fenced)
	if o.recent != nil {
		o.recent.abandonments.observeRegistration(o.state(), old, broker, o.step.Timestamp)
	}

	o.emit(BrokerRegistered, []int32{r.BrokerId}, "%s", describeRegistration(old, broker, o.older.IsPreviousUnknown))
	if old != nil {
		o.observeTakeover(broker.ID, process{old.Incarnation, old.Endpoints},
			process{broker.Incarnation, broker.Endpoints})
		o.reportDirectoryChanges(old.Directories, broker)
	}
}

// describeRegistration describes the registration of broker. old is the previous
// registration, or nil if there is none or if isOldUnknown is true.
func describeRegistration(old, broker *image.Broker, isOldUnknown bool) string {
	// Each broker process has its own incarnation ID.
	action := "registered"
	switch {
	case old != nil && old.Incarnation != broker.Incarnation:
		action = "re-registered after a restart"
	case old != nil:
		action = "renewed its registration"
	}

	var notes []string
	if old != nil && !slices.Equal(old.Endpoints, broker.Endpoints) {
		notes = describeEndpointChanges(old, broker)
	}
	if isOldUnknown { // any of the addresses may be new
		for _, endpoint := range broker.Endpoints {
			notes = append(notes, "listener "+endpoint.Name+" at "+endpoint.Address())
		}
	}
	if broker.MigratingZK {
		notes = append(notes, "still in ZooKeeper mode")
	}
	if broker.Rack.Valid {
		notes = append(notes, "rack "+broker.Rack.String)
	}
	if broker.Fenced {
		notes = append(notes, "fenced until it catches up")
	}

	description := fmt.Sprintf("broker %d %s with broker epoch %d", broker.ID, action, broker.Epoch)
	if len(notes) > 0 {
		description += " (" + strings.Join(notes, ", ") + ")"
	}
	return description
}

// describeEndpointChanges returns a clause for each listener that a broker's registration changes.
func describeEndpointChanges(old, broker *image.Broker) []string {
	before := addressesByListener(old)
	after := addressesByListener(broker)

	var clauses []string
	for _, name := range sliceutil.SortedKeys(before) {
		if address, exists := after[name]; !exists {
			clauses = append(clauses, fmt.Sprintf("listener %s at %s was removed", name, before[name]))
		} else if address != before[name] {
			clauses = append(clauses, fmt.Sprintf("listener %s changed from %s to %s", name, before[name], address))
		}
	}
	for _, name := range sliceutil.SortedKeys(after) {
		if _, existed := before[name]; !existed {
			clauses = append(clauses, fmt.Sprintf("listener %s was added at %s", name, after[name]))
		}
	}
	return clauses
}

func addressesByListener(broker *image.Broker) map[string]string {
	addresses := map[string]string{}
	for _, endpoint := range broker.Endpoints {
		addresses[endpoint.Name] = endpoint.Address()
	}
	return addresses
}

// observeBrokerChange applies a record that modifies the registration of broker id, and
// reports the differences.
func (o *observer) observeBrokerChange(id int32) {
	broker := o.state().Brokers[id]
	if broker == nil {
		o.apply()
		return
	}
	old := *broker // apply modifies the broker in place
	o.apply()
	o.trackFencing(id, broker.Fenced)
	if o.recent != nil {
		o.recent.abandonments.observeChange(&old, broker)
	}

	o.reportFencing(&old, broker)
	o.reportDirectoryChanges(old.Directories, broker)
	o.reportCordons(&old, broker)
}

// reportFencing reports that a broker was fenced or unfenced, or began to shut down.
func (o *observer) reportFencing(old, broker *image.Broker) {
	id := broker.ID
	nodes := []int32{id}
	becameFenced := broker.Fenced && !old.Fenced
	switch {
	case becameFenced && old.InControlledShutdown:
		o.emit(BrokerFenced, nodes, "broker %d was fenced after it began a controlled shutdown", id)
	case becameFenced:
		o.emit(BrokerFenced, nodes, "broker %d was fenced", id)
	case old.Fenced && !broker.Fenced:
		o.emit(BrokerUnfenced, nodes, "broker %d was unfenced", id)
	}
	if broker.InControlledShutdown && !old.InControlledShutdown {
		o.emit(BrokerShutdown, nodes, "broker %d began a controlled shutdown", id)
	}
}

// reportCordons reports the log directories that a broker has newly closed to new replicas.
func (o *observer) reportCordons(old, broker *image.Broker) {
	cordoned := text.Strings(without(broker.Cordoned, old.Cordoned))
	if len(cordoned) == 0 {
		return
	}
	o.emit(DirectoryCordoned, []int32{broker.ID}, "broker %d cordoned %s, which will not receive new replicas",
		broker.ID, formatLogDirs(cordoned))
}

// reportDirectoryChanges compares a broker's log directories with the old list. A directory
// that is no longer listed has failed. Nothing is reported if either list is empty.
func (o *observer) reportDirectoryChanges(old []metadata.UUID, broker *image.Broker) {
	if len(old) == 0 || len(broker.Directories) == 0 {
		return
	}

	if lost := text.Strings(without(old, broker.Directories)); len(lost) > 0 {
		o.emit(DirectoryFailed, []int32{broker.ID}, "broker %d lost %s (%s left)",
			broker.ID, formatLogDirs(lost), text.Count(len(broker.Directories), "directory"))
	}
	if added := text.Strings(without(broker.Directories, old)); len(added) > 0 {
		o.emit(DirectoryAdded, []int32{broker.ID}, "broker %d added %s", broker.ID, formatLogDirs(added))
	}
}

func formatLogDirs(ids []string) string {
	if len(ids) == 1 {
		return "log directory " + ids[0]
	}
	return "log directories " + text.And(ids)
}
