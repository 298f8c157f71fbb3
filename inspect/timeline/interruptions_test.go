package timeline

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/image"
)

// interruptionsOf returns the interruptions in a list of events such as "broker-fenced 1", in
// the same form. The kind "reassigned" stands for a broker that a reassignment removes from an ISR.
// A third word names the departure. The events are 10 seconds apart, unless that word is "at-once".
func interruptionsOf(t *testing.T, events []string) []string {
	t.Helper()
	finder := newInterruptionFinder()
	departures := newDepartureFinder(finder.observeDeparture)
	var now int64
	for _, description := range events {
		kind, rest, _ := strings.Cut(description, " ")
		nodeText, detail, _ := strings.Cut(rest, " ")
		if detail != "at-once" {
			now += 10_000
		}
		node, err := strconv.ParseInt(nodeText, 10, 32)
		if err != nil {
			t.Fatal(err)
		}
		event := &Event{Time: now, Kind: Kind(kind), Nodes: []int32{int32(node)}}
		if kind == reassignedGroup {
			event.Kind = ISRShrunk
			event.endsReassignment = true
		}
		finder.observe(event)

		broker := image.Broker{ID: int32(node), InControlledShutdown: detail == "controlled"}
		isRegistration := event.Kind == BrokerRegistered
		switch {
		case event.Kind == BrokerFenced, detail == "abrupt":
			removals := removalRun{broker: broker.ID, time: now, wasLeader: detail == "abrupt"}
			departures.observeDeparture(&broker, isRegistration, removals, now)
		case isRegistration, event.Kind == BrokerUnfenced:
			broker.Fenced = isRegistration
			departures.observeReturn(&brokerState{Broker: broker, isKnown: true}, isRegistration, now)
		}
	}

	var found []string
	for _, interruption := range finder.since(0) {
		found = append(found, fmt.Sprint(interruption.Kind, " ", interruption.Node))
	}
	return found
}

func TestInterruptions(t *testing.T) {
	tests := []struct {
		name         string
		events, want []string
	}{
		{
			name:   "the first election",
			events: []string{"controller-elected 1"},
		},
		{
			name: "a rolling restart of the controllers",
			events: []string{
				"controller-elected 1", "controller-elected 2", "controller-registered 1",
				"controller-elected 1", "controller-registered 2",
			},
		},
		{
			name:   "a restart of the only voter",
			events: []string{"controller-elected 1", "controller-elected 1", "broker-registered 1"},
		},
		{
			name: "one restart explains only one election",
			events: []string{
				"controller-elected 1", "controller-elected 2", "controller-elected 1", "controller-elected 2",
				"controller-registered 1", "broker-registered 1",
			},
			want: []string{"controller-elected 1", "controller-elected 2"},
		},
		{
			name: "a broker restarts",
			events: []string{
				"isr-shrunk 1", "broker-fenced 1 controlled", "broker-registered 1", "broker-unfenced 1",
				"isr-expanded 1",
			},
		},
		{
			name: "a broker crashes again before it has regained its leaderships",
			events: []string{
				"broker-fenced 1 abrupt", "broker-registered 1", "broker-unfenced 1",
				"broker-fenced 1 unclear", "broker-registered 1", "broker-unfenced 1",
			},
			want: []string{"broker-fenced 1", "broker-fenced 1"},
		},
		{
			name: "a crash does not taint the restarts after a controlled shutdown",
			events: []string{
				"broker-fenced 1 abrupt", "broker-registered 1", "broker-unfenced 1",
				"broker-fenced 1 controlled", "broker-registered 1", "broker-unfenced 1",
				"broker-fenced 1 unclear", "broker-registered 1", "broker-unfenced 1",
			},
			want: []string{"broker-fenced 1"},
		},
		{
			name:   "a broker without leaderships restarts",
			events: []string{"broker-fenced 1 unclear", "broker-registered 1", "broker-unfenced 1"},
		},
		{
			name:   "a new process was waiting for the old session to expire",
			events: []string{"broker-fenced 1 unclear", "broker-registered 1 at-once", "broker-unfenced 1"},
			want:   []string{"broker-fenced 1"},
		},
		{
			name:   "a new process registers before the fencing",
			events: []string{"broker-registered 1 abrupt", "broker-unfenced 1"},
			want:   []string{"broker-fenced 1"},
		},
		{
			name:   "a broker pauses",
			events: []string{"isr-shrunk 1", "broker-fenced 1 unclear", "broker-unfenced 1", "isr-expanded 1"},
			want:   []string{"broker-fenced 1"},
		},
		{
			name:   "one stall affects the partitions of several leaders",
			events: []string{"isr-shrunk 1", "isr-shrunk 1", "isr-expanded 1", "isr-expanded 1"},
			want:   []string{"isr-shrunk 1"},
		},
		{
			name:   "reassignments remove and add a broker",
			events: []string{"reassigned 1", "isr-expanded 1"},
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if got := interruptionsOf(t, test.events); !slices.Equal(got, test.want) {
				t.Errorf("the events %q have the interruptions %q, want %q", test.events, got, test.want)
			}
		})
	}
}

func TestInterruptionsAreNotDropped(t *testing.T) {
	const count = 10_000
	events := slices.Repeat([]string{"broker-fenced 1 unclear", "broker-unfenced 1"}, count)
	if got := len(interruptionsOf(t, events)); got != count {
		t.Errorf("got %d interruptions, want %d", got, count)
	}
}
