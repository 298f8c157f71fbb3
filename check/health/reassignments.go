package health

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/kafkatool"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

var stalledReassignment = finding.Register(finding.Rule{
	Slug:     "stalled-reassignment",
	Severity: finding.Warning,
	Impact:   finding.Degraded,
	What:     "A partition reassignment is making little or no progress, usually because of a replication throttle.",
	Why:      "The reassignment cannot complete until the new replicas have caught up with their leaders.",
	Fix:      "Raise the replication throttle. Without a throttle, check the server log of the new replica's broker.",
})

var reassignmentsCheck = &check.Check{
	Subject:  "the reassignments",
	Rules:    []*finding.Rule{stalledReassignment},
	Needs:    facts.KindBrokerProbes | facts.KindLiveMetadata,
	Optional: facts.KindSecondLook | facts.KindLeader,
	Cluster:  checkReassignments,
}

// A throttled follower fetches in bursts, and can pause for longer than the time between two
// queries. These limits decide whether a throttle is a problem regardless of the timing.
const (
	tolerableSeconds = 600       // a move that the throttle allows within this time is never reported
	crawlingRate     = 100 << 10 // bytes per second; a lower throttle is reported even during a burst
	suggestedRate    = 50 << 20  // bytes per second; a higher throttle does not explain a pause
)

// incomingMove sums up the replicas that reassignments are copying to one broker.
type incomingMove struct {
	partitions      []string
	topics          []string // the topic of each partition
	remaining       int64    // bytes
	hasGrown        bool     // a new replica changed its size between the two queries
	lacksLeaderSize bool     // the size of a leader's replica is unknown

	// throttles are the quotas below suggestedRate that apply to the moving replicas.
	throttles []throttle
}

// throttle is a replication quota that applies to a moving replica.
type throttle struct {
	key    string
	entity string // a broker ID, or "" for the cluster-wide default
	rate   int64  // bytes per second
}

func (t throttle) String() string {
	if t.entity == "" {
		return fmt.Sprintf("%s=%d on all brokers", t.key, t.rate)
	}
	return fmt.Sprintf("%s=%d on broker %s", t.key, t.rate, t.entity)
}

// checkReassignments compares the replica sizes of two queries to find the reassignments
// that make too little progress.
func checkReassignments(p *check.Pass) {
	if len(p.Cluster.BrokerProbes) == 0 {
		return
	}
	metadata := p.Cluster.LiveMetadata.Value.Image

	// The second query delays doctor, so it is requested only if any replica is moving.
	// Which replicas move does not depend on the later sizes.
	before := replicaSizes(p.Cluster.BrokerProbes)
	hasMoves := len(findIncomingMoves(metadata, before, before)) > 0
	if !hasMoves {
		return
	}

	look := p.SecondLook()
	if look == nil {
		return
	}

	metadata = p.SettledMetadata(metadata)
	after := replicaSizes(look.Brokers)
	moves := findIncomingMoves(metadata, before, after)
	for _, id := range slices.Sorted(maps.Keys(moves)) {
		move := moves[id]
		if after[id] == nil || move.lacksLeaderSize {
			p.Skip(fmt.Sprintf("the progress of the reassignment to broker %d", id),
				"a broker did not report the replica sizes that are needed to measure the progress")
			continue
		}

		place := placeOfProbe(p, findProbe(p.Cluster.BrokerProbes, id))
		switch {
		case move.isStalledWithoutThrottle():
			p.Report(stalledMoveFinding(place, id, move))
		case move.isHeldBackByThrottle():
			p.Report(throttledMoveFinding(place, id, move, metadata))
		}
	}
}

// sizesByBroker holds the size in bytes of each replica, by broker ID. It has an entry for
// each broker that has reported its log directories.
type sizesByBroker map[int32]map[metadata.TopicPartition]int64

// replicaSizes returns the size in bytes of each replica that the brokers have reported.
func replicaSizes(probes []*facts.BrokerProbe) sizesByBroker {
	sizes := sizesByBroker{}
	for _, probe := range probes {
		if !probe.LogDirs.Known() {
			continue
		}
		sizes[probe.NodeID] = map[metadata.TopicPartition]int64{}
		for _, dir := range probe.LogDirs.Value {
			for _, replica := range dir.Replicas {
				name := metadata.TopicPartition{Topic: replica.Topic, Partition: replica.Partition}
				sizes[probe.NodeID][name] = replica.Bytes
			}
		}
	}
	return sizes
}

// findIncomingMoves sums up the moving replicas by the broker that receives them. A single
// replica cannot be judged, because it may be waiting while the broker copies others.
// before and after are the sizes from the two queries.
func findIncomingMoves(state *image.Image, before, after sizesByBroker) map[int32]*incomingMove {
	moves := map[int32]*incomingMove{}
	for topic, partition := range state.Topics.All() {
		name := metadata.TopicPartition{Topic: topic.Name, Partition: partition.ID}
		for _, id := range partition.Adding {
			// Other checks report a missing leader, and a broker that is down.
			if slices.Contains(partition.ISR, id) || partition.Offline() || before[id] == nil {
				continue
			}
			if moves[id] == nil {
				moves[id] = &incomingMove{}
			}
			move := moves[id]

			leaderSize, isKnown := after[partition.Leader][name]
			move.lacksLeaderSize = move.lacksLeaderSize || !isKnown
			move.hasGrown = move.hasGrown || after[id][name] != before[id][name]
			move.remaining += max(0, leaderSize-after[id][name])
			move.partitions = append(move.partitions, name.String())
			move.topics = append(move.topics, topic.Name)
			move.addThrottle(state, "leader", partition.Leader, name)
			move.addThrottle(state, "follower", id, name)
		}
	}
	return moves
}

// addThrottle adds the quota that applies to a broker's replica, if any. side is "leader" or
// "follower". Kafka throttles only the replicas that the topic's config lists (KIP-73).
func (m *incomingMove) addThrottle(state *image.Image, side string, broker int32, name metadata.TopicPartition) {
	topicConfigs := state.Configs[image.Resource{Type: image.TopicConfig, Name: name.Topic}]
	if !listsReplica(topicConfigs[side+".replication.throttled.replicas"], name.Partition, broker) {
		return
	}

	// The broker's own rate takes precedence over the cluster-wide default.
	key := side + ".replication.throttled.rate"
	for _, entity := range []string{strconv.Itoa(int(broker)), ""} {
		value := state.Configs[image.Resource{Type: image.BrokerConfig, Name: entity}][key]
		rate, err := strconv.ParseInt(strings.TrimSpace(value), 10, 64)
		if err != nil {
			continue
		}
		found := throttle{key: key, entity: entity, rate: rate}
		if rate < suggestedRate && !slices.Contains(m.throttles, found) {
			m.throttles = append(m.throttles, found)
		}
		return
	}
}

// listsReplica reports whether a list of throttled replicas covers a broker's replica. The
// list is "*" or has entries of the form PARTITION:BROKER, as in "0:1, 0:2".
func listsReplica(list string, partition, broker int32) bool {
	entries := strings.Split(strings.ReplaceAll(list, " ", ""), ",")
	return slices.Contains(entries, "*") || slices.Contains(entries, fmt.Sprintf("%d:%d", partition, broker))
}

// isStalledWithoutThrottle reports whether an unfinished move made no progress between the
// two queries, although no throttle explains that.
func (m *incomingMove) isStalledWithoutThrottle() bool {
	return len(m.throttles) == 0 && !m.hasGrown && m.remaining > 0
}

// isHeldBackByThrottle reports whether a throttle makes the move take too long.
func (m *incomingMove) isHeldBackByThrottle() bool {
	if len(m.throttles) == 0 {
		return false
	}
	rate := m.lowestRate()
	endsSoon := m.remaining/rate <= tolerableSeconds
	makesProgress := m.hasGrown && rate >= crawlingRate
	return !endsSoon && !makesProgress
}

// lowestRate returns the lowest throttle in bytes per second. It is at least 1, so that it
// can be used as a divisor.
func (m *incomingMove) lowestRate() int64 {
	lowest := int64(suggestedRate)
	for _, quota := range m.throttles {
		lowest = min(lowest, quota.rate)
	}
	return max(1, lowest)
}

// describeRemaining returns the evidence for what the move has yet to copy.
func (m *incomingMove) describeRemaining() string {
	partitions := slices.Sorted(slices.Values(m.partitions))
	return fmt.Sprintf("%s left to copy for %s (%s)",
		text.ByteSize(m.remaining), text.Count(len(partitions), "partition"), text.JoinFirstTen(partitions))
}

func stalledMoveFinding(place finding.Place, broker int32, move *incomingMove) finding.Finding {
	f := stalledReassignment.At(place, "the reassignment to broker %d is possibly stalled", broker)
	f.Fix = finding.Advice("Run 'kraftctl doctor' again.",
		"If the amount left to copy is unchanged, check the broker's server log for ReplicaFetcher errors.")
	f.NodeID = &broker
	f.AddTopics(move.topics...)
	return f.WithEvidence(move.describeRemaining(), "the new replicas did not grow between two size measurements")
}

func throttledMoveFinding(
	place finding.Place, broker int32, move *incomingMove, metadata *image.Image,
) finding.Finding {
	f := stalledReassignment.At(place,
		"the reassignment to broker %d is held back by a replication throttle of %s/s",
		broker, text.ByteSize(move.lowestRate()))
	f.Fix = finding.Fixf("Raise the throttle, for example to %s/s.", text.ByteSize(suggestedRate)).
		Run(raiseThrottlesCommand(move.throttles, metadata))

	throttles := slices.Sorted(slices.Values(text.Strings(move.throttles)))
	f.NodeID = &broker
	f.AddTopics(move.topics...)
	return f.WithEvidence(move.describeRemaining(), "throttles: "+text.JoinFirstTen(throttles))
}

// raiseThrottlesCommand returns the commands that raise each throttle to suggestedRate.
func raiseThrottlesCommand(throttles []throttle, metadata *image.Image) finding.Command {
	var commands []finding.Command
	for _, quota := range throttles {
		setting := fmt.Sprintf("%s=%d", quota.key, suggestedRate)
		commands = append(commands, alterBrokerConfigs(metadata, quota.entity).With(kafkatool.AddConfig(setting)...))
	}
	return sortedSequence(commands)
}
