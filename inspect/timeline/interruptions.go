package timeline

import (
	"cmp"
	"slices"

	"github.com/kraftctl/kraftctl/kraft/image"
)

// An Interruption is an occasion on which a node lost its role unexpectedly. Controlled
// shutdowns and reassignments are not interruptions, so a rolling restart has none.
type Interruption struct {
	Time image.Timestamp `json:"time"`

	// Kind is one of:
	//
	//   - [ControllerElected]: the active controller was replaced, or had to be re-elected.
	//   - [BrokerFenced]: a broker was fenced or replaced by a new process without a controlled shutdown.
	//   - [ISRShrunk]: an unfenced broker left the ISR of some partitions, and then caught up.
	Kind Kind `json:"kind"`

	// Node is the controller that was the leader before the election, or the broker.
	Node int32 `json:"nodeId"`

	// Topics are some of the topics whose ISR the broker left.
	Topics []string `json:"topics,omitempty"`
}

// maxInterruptionTopics limits the length of [Interruption.Topics].
const maxInterruptionTopics = 5

// interruptionKinds are the kinds of events that an interruptionFinder needs.
var interruptionKinds = []Kind{
	ControllerElected, ControllerRegistered, BrokerRegistered, BrokerFenced, BrokerUnfenced, ISRShrunk, ISRExpanded,
}

// An interruptionFinder derives the interruptions from the events and departures of a log, in log order.
//
// A restart shows only afterwards, when the new process registers. Each loss of a role is
// therefore held back until the node either returns or registers again.
type interruptionFinder struct {
	found []*Interruption

	leader int32 // the active controller, or unknownNode

	// These maps have the losses of a role that a restart may still explain, by node ID.
	deposed, outOfSync map[int32]*Interruption

	// lastDeparture has the manner of each broker's last departure that was clear at once.
	lastDeparture map[int32]manner
	isFenced      map[int32]bool
}

func newInterruptionFinder() *interruptionFinder {
	return &interruptionFinder{
		leader:    unknownNode,
		deposed:   map[int32]*Interruption{},
		outOfSync: map[int32]*Interruption{},

		lastDeparture: map[int32]manner{},
		isFenced:      map[int32]bool{},
	}
}

// observe processes the next event. It does not retain the event.
func (f *interruptionFinder) observe(event *Event) {
	for _, node := range event.Nodes {
		switch event.Kind {
		case ControllerElected:
			f.observeElection(event, node)
		case ControllerRegistered:
			delete(f.deposed, node)
		case BrokerRegistered:
			// Controllers register only since metadata.version 3.7-IV0. Before that, the
			// registration of its broker shows that a combined node has restarted.
			delete(f.deposed, node)
			delete(f.outOfSync, node)
			f.isFenced[node] = true
		case BrokerFenced:
			// The controller removes a broker from the ISRs just before it fences the broker.
			delete(f.outOfSync, node)
			f.isFenced[node] = true
		case BrokerUnfenced:
			f.isFenced[node] = false
		case ISRShrunk:
			if f.outOfSync[node] == nil && !f.isFenced[node] && !event.endsReassignment {
				f.outOfSync[node] = newInterruption(event, node)
			}
		case ISRExpanded:
			f.confirm(f.outOfSync, node)
		}
	}
}

// observeDeparture counts a departure if it was abrupt.
//
// A broker regains its leaderships only minutes after a restart, so the later crashes of a crash
// loop are unclear, and so are the later stops of a broker that is restarted several times. Both
// are taken to be like the broker's last departure that was clear.
func (f *interruptionFinder) observeDeparture(d *departure) {
	isLikeLastCrash := d.manner == unclearDeparture && d.hasReturned && f.lastDeparture[d.broker] == abruptDeparture
	if d.manner == abruptDeparture || isLikeLastCrash {
		f.add(&Interruption{Time: image.Timestamp(d.time), Kind: BrokerFenced, Node: d.broker})
	}
	if d.manner != unclearDeparture && !d.hasReturned {
		f.lastDeparture[d.broker] = d.manner
	}
}

// observeElection records that the previous leader was deposed in favor of elected.
func (f *interruptionFinder) observeElection(event *Event, elected int32) {
	if f.leader != unknownNode {
		// The previous leader has led again without a restart since it was last deposed.
		f.confirm(f.deposed, f.leader)
		f.deposed[f.leader] = newInterruption(event, f.leader)
	}
	f.leader = elected
}

// confirm moves the entry of a node, if there is one, from pending to the result.
func (f *interruptionFinder) confirm(pending map[int32]*Interruption, node int32) {
	interruption := pending[node]
	if interruption == nil {
		return
	}
	delete(pending, node)
	f.add(interruption)
}

func (f *interruptionFinder) add(interruption *Interruption) {
	f.found = append(f.found, interruption)
}

// since returns the interruptions at or after a time, oldest first. Call it after the last event.
//
// The result includes the elections after which the previous leader has not registered again.
// That leader may still be down, so a single election proves nothing.
func (f *interruptionFinder) since(start image.Timestamp) []Interruption {
	for node := range f.deposed {
		f.confirm(f.deposed, node)
	}

	var list []Interruption
	for _, interruption := range f.found {
		if interruption.Time >= start {
			list = append(list, *interruption)
		}
	}
	slices.SortStableFunc(list, func(a, b Interruption) int {
		return cmp.Or(cmp.Compare(a.Time, b.Time), cmp.Compare(a.Node, b.Node))
	})
	return list
}

func newInterruption(event *Event, node int32) *Interruption {
	return &Interruption{
		Time:   image.Timestamp(event.Time),
		Kind:   event.Kind,
		Node:   node,
		Topics: slices.Clone(event.Topics[:min(len(event.Topics), maxInterruptionTopics)]),
	}
}
