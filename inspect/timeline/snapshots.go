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
		nodeID := int32(-1)
		if properties, err := log.LogDir().Properties(); err == nil && !properties.NoNodeID {
			nodeID = properties.NodeID
		}

		for _, name := range log.Snapshots {
			if !t.opts.HasOffset(name.Offset - 1) {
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
	}

	for name, e := range events {
		if !t.opts.Contains(e.Offset, e.Time) {
			continue
		}
		location := "a node"
		if len(e.Nodes) > 0 {
			slices.Sort(e.Nodes)
			e.Nodes = slices.Compact(e.Nodes)
			location = text.Nodes("node", e.Nodes)
		}
		e.Text = fmt.Sprintf("snapshot with end offset %d was taken (stored on %s)", name.Offset, location)
		t.extraEvents = append(t.extraEvents, e)
	}
	return nil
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
		Controller: -1,
		Kind:       SnapshotTaken,
		Level:      Info,
	}
}
