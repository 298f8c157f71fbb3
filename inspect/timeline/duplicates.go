package timeline

import (
	"slices"

	"github.com/kraftctl/kraftctl/internal/recoveryepoch"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// A DuplicateID is a node ID that two processes have used at the same time. Every start has a new
// incarnation ID, so one that registers again after a different one cannot be explained by restarts.
type DuplicateID struct {
	Node int32 `json:"nodeId"`

	// Time is when an earlier process last registered again, and Count is how often that has happened.
	Time  image.Timestamp `json:"time"`
	Count int             `json:"count"`
	// Addresses has the first endpoint of the last two processes, sorted and without repetition.
	Addresses []string `json:"addresses,omitempty"`
}

// A process is one run of a broker or a controller.
type process struct {
	incarnation metadata.UUID
	endpoints   []image.Endpoint
}

// A duplicateFinder derives [Recent.Duplicates] from the registrations of a log, in log order.
type duplicateFinder struct {
	superseded map[metadata.UUID]bool // by incarnation ID
	found      []DuplicateID
}

// observeTakeover notes that the current record has replaced the registration of a node.
func (o *observer) observeTakeover(node int32, old, current process) {
	if o.recent == nil || old.incarnation == current.incarnation || recoveryepoch.IsSeed(o.step.Epoch) {
		return
	}
	f := &o.recent.duplicates
	f.superseded[old.incarnation] = true
	if !f.superseded[current.incarnation] {
		return
	}

	var addresses []string
	for _, p := range []process{old, current} {
		if len(p.endpoints) > 0 {
			addresses = append(addresses, p.endpoints[0].Address())
		}
	}
	slices.Sort(addresses)

	i := slices.IndexFunc(f.found, func(d DuplicateID) bool { return d.Node == node })
	if i < 0 {
		i = len(f.found)
		f.found = append(f.found, DuplicateID{Node: node})
	}
	f.found[i].Time = image.Timestamp(o.step.Timestamp)
	f.found[i].Count++
	f.found[i].Addresses = slices.Compact(addresses)
}
