package impact

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/inspect/topicconfig"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// A scenario builds the report for one outage, one partition at a time.
type scenario struct {
	Report // the result so far

	cluster *Cluster
	brokers map[int32]brokerState // states before the nodes in Down stop
	assumed map[string]bool       // set of entries for Report.Assumed
	configs topicconfig.Resolver
}

// brokerState is a registered broker. The zero value is a broker that is not registered.
type brokerState struct {
	*image.Broker
	isUp         bool
	hasRestarted bool // the broker is in sync again, whatever the ISRs list
}

// canServe reports whether the broker is up and its replica of a partition is on a working disk.
func (b brokerState) canServe(p *image.Partition) bool { return b.isUp && b.HasOnlineReplica(p) }

// brokerStates returns the state of each registered broker, by ID.
func (c *Cluster) brokerStates() map[int32]brokerState {
	states := map[int32]brokerState{}
	for id, b := range c.State.Brokers {
		hasRestarted := c.restarted[id]
		isActive := b.IsActive() && !slices.Contains(c.Silent, id)
		states[id] = brokerState{Broker: b, isUp: hasRestarted || isActive, hasRestarted: hasRestarted}
	}
	return states
}

// newScenario returns an empty scenario in which the nodes in down are stopped.
func (c *Cluster) newScenario(down ...int32) *scenario {
	return c.newScenarioWith(c.brokerStates(), topicconfig.NewResolver(c.State, c.StaticConfigs), down...)
}

// newScenarioWith is like newScenario, but lets many scenarios share what takes a pass over the brokers.
func (c *Cluster) newScenarioWith(
	brokers map[int32]brokerState, configs topicconfig.Resolver, down ...int32,
) *scenario {
	return &scenario{
		cluster: c,
		Report:  Report{Version: jsonVersion, Down: down, Partitions: []Partition{}, Quorum: c.quorum(down)},
		brokers: brokers,
		assumed: map[string]bool{},
		configs: configs,
	}
}

// stopsInSyncReplica reports whether the outage includes a member of the partition's ISR.
func (s *scenario) stopsInSyncReplica(p *image.Partition) bool {
	return slices.ContainsFunc(p.ISR, func(id int32) bool { return slices.Contains(s.Down, id) })
}

// add adds a partition to the report. before is the partition's effect without the outage.
func (s *scenario) add(topic string, p *image.Partition, before Effect) {
	after := s.predict(topic, p)
	switch {
	case after.Effect > before:
		s.Partitions = append(s.Partitions, after)
		s.worst = max(s.worst, after.Effect)
		if isDoubtful(after.Effect, after.isMinISRAssumed) {
			s.doubtful++
		}
	case after.Effect > None:
		s.Already++
	}

	// After a crash, the partition would wait for the broker to be fenced.
	if after.Effect < Offline && s.stopsInSyncReplica(p) {
		s.Pausing++
	}
}

// report returns the finished report. Call it after adding all partitions.
func (s *scenario) report() *Report {
	slices.SortFunc(s.Partitions, func(a, b Partition) int {
		return cmp.Or(
			cmp.Compare(b.Effect, a.Effect),
			strings.Compare(a.Topic, b.Topic),
			cmp.Compare(a.Partition, b.Partition),
		)
	})
	s.Assumed = append([]string{}, sliceutil.SortedKeys(s.assumed)...) // never nil, for JSON
	return &s.Report
}

// predict returns the state of a partition during the outage. To avoid an allocation, it
// leaves InSync empty if the partition is not affected.
func (s *scenario) predict(topic string, p *image.Partition) Partition {
	s.cluster.countEvaluation()

	var buffer [8]int32 // keeps the ISR on the stack for common replication factors
	inSync := s.appendInSync(buffer[:0], p)

	minISR, isAssumed := s.configs.MinISR(topic, p)
	if isAssumed {
		s.assumed[assumedMinISR] = true
	}

	// Run a clean election among the replicas that stay available.
	remaining := *p
	remaining.ISR = inSync
	isAvailable := func(id int32) bool { return s.serves(id, p) }
	result := Partition{
		Topic:     topic,
		Partition: p.ID,
		Leader:    remaining.Elect(isAvailable),
		InSync:    []int32{},
		MinISR:    minISR,
		WaitsFor:  []int32{},

		isMinISRAssumed: isAssumed,
	}

	// A leader that is elected from outside the ISR becomes its only member.
	if len(inSync) == 0 && result.Leader != image.NoLeader {
		inSync = append(inSync, result.Leader)
	}

	if len(inSync) > 0 {
		result.Effect = effectOfISR(len(inSync), result.MinISR, len(p.Replicas))
	} else if leader, ok := s.electUncleanly(topic, p); ok {
		result.Effect = LosesRecords
		result.Leader = leader
		inSync = append(inSync, leader)
	} else {
		result.Effect = Offline
		result.WaitsFor = s.leaderCandidates(p)
	}

	if result.Effect > None {
		result.InSync = append(result.InSync, inSync...)
	}
	return result
}

// effectOfISR returns the effect on a partition that still has inSync replicas in its ISR, which
// must be at least 1.
func effectOfISR(inSync, minISR, replicas int) Effect {
	switch {
	case inSync < minISR:
		return RefusesWrites
	case inSync == 1 && replicas > 1:
		return LastCopy
	default:
		return None
	}
}

// serves reports whether a broker can serve its replica of a partition during the outage.
func (s *scenario) serves(broker int32, p *image.Partition) bool {
	return s.brokers[broker].canServe(p) && !slices.Contains(s.Down, broker)
}

// appendInSync appends to dst the replicas that are in sync during the outage.
func (s *scenario) appendInSync(dst []int32, p *image.Partition) []int32 {
	for _, id := range p.Replicas {
		if !s.serves(id, p) {
			continue
		}
		if slices.Contains(p.ISR, id) || s.brokers[id].hasRestarted {
			dst = append(dst, id)
		}
	}
	return dst
}

// electUncleanly returns the first available replica, whether or not it is in sync. ok is
// false if no replica is available or the topic does not allow unclean elections.
func (s *scenario) electUncleanly(topic string, p *image.Partition) (leader int32, ok bool) {
	for _, id := range p.Replicas {
		if s.serves(id, p) {
			isAllowed, isAssumed := s.configs.AllowsUncleanElection(topic)
			if isAssumed {
				s.assumed[facts.Unclean+"="+facts.DefaultUnclean] = true
			}
			return id, isAllowed
		}
	}
	return image.NoLeader, false
}

// leaderCandidates returns the replicas that can lead an offline partition when they
// return. The result is never nil.
func (s *scenario) leaderCandidates(p *image.Partition) []int32 {
	candidates := append([]int32{}, p.ISR...)

	// Kafka leaves an unregistered broker in the ELR. When the broker registers again, the
	// controller cannot confirm a clean shutdown, and removes it from the ELR.
	for _, id := range p.ELR {
		if s.brokers[id].Broker != nil {
			candidates = append(candidates, id)
		}
	}

	// If only such brokers are left, the partition does wait for them, because the last known
	// leader is not elected until the ELR is empty.
	if len(candidates) == 0 {
		candidates = append(candidates, p.ELR...)
	}
	if len(candidates) == 0 {
		candidates = append(candidates, p.LastKnownELR...)
	}
	return candidates
}
