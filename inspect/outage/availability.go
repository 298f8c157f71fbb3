package outage

// This file decides what is unavailable. It reads only the state.

import (
	"slices"
	"strconv"

	"github.com/kraftctl/kraftctl/inspect/topicconfig"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// An Availability tells which writes a partition accepts.
type Availability uint8

// The availabilities of a partition.
const (
	Available   Availability = iota
	BelowMinISR              // the partition has a leader, but rejects writes with acks=all
	Offline                  // the partition has no leader
	Undecided                // the leader or the minimum is unknown, and the ISR may be too small

	stalled // the partition looks available, but a member of its ISR is fenced
)

// Kind returns the kind of outage that a partition with this availability has, or "".
func (a Availability) Kind() Kind {
	switch a {
	case Offline:
		return PartitionOffline
	case BelowMinISR:
		return UnderMinISR
	case stalled:
		return PartitionStalled
	default:
		return ""
	}
}

// outcome returns the outcome of an outage that this availability follows.
func (a Availability) outcome() Outcome {
	switch a {
	case Offline:
		return WentOffline
	case BelowMinISR:
		return WentUnderMinISR
	default:
		return Recovered
	}
}

// Judge returns the availability of p. required is the minimum ISR if p is below it.
func Judge(configs *topicconfig.Resolver, topic string, p *image.Partition) (_ Availability, required int) {
	if p.Offline() {
		return Offline, 0
	}
	if !configs.IsShortOfReplicas(topic, p) {
		return Available, 0
	}

	switch required, isAssumed := configs.MinISR(topic, p); {
	case isAssumed:
		return Undecided, 0
	case len(p.ISR) < required:
		return BelowMinISR, required
	default:
		return Available, 0
	}
}

// JudgePartial is like [Judge] for a state that lacks everything before the log's first record. Any broker
// config may precede that record, and the brokers may be too old to cap the minimum.
func JudgePartial(configs *topicconfig.Resolver, topic string, p *image.Partition) (_ Availability, required int) {
	configured, err := strconv.Atoi(configs.Overrides(topic)[topicconfig.MinISR])
	if !p.Offline() && (err != nil || configured > len(p.Replicas)) {
		return Undecided, 0
	}
	return Judge(configs, topic, p)
}

// HasDeparted reports whether broker, a member of the ISR in before, has left the ISR or has left the
// partition without a leader. Kafka 3 keeps the last member in the ISR.
func HasDeparted(broker int32, before, after *image.Partition) bool {
	if before.Offline() {
		return false
	}
	return after.Offline() && broker == before.Leader || !slices.Contains(after.ISR, broker)
}

// FindDeparted returns a broker that satisfies [HasDeparted], or NoNode.
func FindDeparted(before, after *image.Partition) int32 {
	if after.Offline() {
		return max(before.Leader, NoNode)
	}
	for _, id := range before.ISR {
		if HasDeparted(id, before, after) {
			return id
		}
	}
	return NoNode
}

// A Directory is a log directory of a broker.
type Directory struct {
	Broker int32
	ID     metadata.UUID
}

// FindFailedDirectories counts the replicas in each log directory that its broker does not list as online.
// Such a replica is neither in sync nor the leader, so only the unsettled topics of state are needed.
func FindFailedDirectories(state *image.Image, unsettled []*image.Topic) map[Directory]int {
	counts := map[Directory]int{}
	for _, topic := range unsettled {
		for p := range topic.Partitions() {
			for i, replica := range p.Replicas {
				broker := state.Brokers[replica]
				if broker != nil && !broker.HasOnlineReplica(&p) && !p.Directories[i].ReservedDirectory() {
					counts[Directory{Broker: replica, ID: p.Directories[i]}]++
				}
			}
		}
	}
	return counts
}
