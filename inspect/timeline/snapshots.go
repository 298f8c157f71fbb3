package timeline

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// addSnapshotEvents adds one event for each distinct snapshot in logs.
func (t *Timeline) addSnapshotEvents(logs []*metalog.Log) error {
	events := map[metalog.Name]*Event{}
	for _, log := range logs {
		if err := t.collectSnapshots(log, events); err != nil {
			return err
		}
	}

	for name, e := range events {
		if !t.opts.Contains(e.Offset, e.Time) {
			continue
		}
		slices.Sort(e.Nodes)
		e.Nodes = slices.Compact(e.Nodes)
		e.Text = describeSnapshot(name, e.Nodes)
		t.extraEvents = append(t.extraEvents, e)
	}
	return nil
}

// collectSnapshots adds the snapshots of log that are in the selected range to events.
// Nodes that store the same snapshot share one event.
func (t *Timeline) collectSnapshots(log *metalog.Log, events map[metalog.Name]*Event) error {
	nodeID := readNodeID(log)
	for _, name := range log.Snapshots {
		lastOffset := name.Offset - 1
		if !t.opts.HasOffset(lastOffset) {
			continue
		}

		e := events[name]
		if e == nil {
			timestamp, err := log.SnapshotTime(name)
			if err != nil {
				return err
			}
			e = newSnapshotEvent(name, timestamp)
			events[name] = e
		}

		e.Count++
		if nodeID >= 0 {
			e.Nodes = append(e.Nodes, nodeID)
		}
	}
	return nil
}

// readNodeID returns the ID of the node that owns log, or unknownNode. The ID only adds
// detail to an event, so an unreadable meta.properties is not an error.
func readNodeID(log *metalog.Log) int32 {
	properties, err := log.LogDir().Properties()
	if err != nil || properties.NoNodeID {
		return unknownNode
	}
	return properties.NodeID
}

// describeSnapshot describes a snapshot that the given nodes store. nodes may be empty.
func describeSnapshot(name metalog.Name, nodes []int32) string {
	location := "a node"
	if len(nodes) > 0 {
		location = text.Nodes("node", nodes)
	}
	return fmt.Sprintf("snapshot with end offset %d was taken (stored on %s)", name.Offset, location)
}

// newSnapshotEvent returns an event at the offset and timestamp of the last record that a
// snapshot includes. The offset in the snapshot's name is exclusive.
func newSnapshotEvent(name metalog.Name, timestamp int64) *Event {
	return &Event{
		Offset:     name.Offset - 1,
		LastOffset: name.Offset - 1,
		Time:       timestamp,
		LastTime:   timestamp,
		Epoch:      name.Epoch,
		Controller: unknownNode,
		Kind:       SnapshotTaken,
		Level:      Info,
	}
}
