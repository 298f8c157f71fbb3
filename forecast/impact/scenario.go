package impact

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// Kafka's defaults for [MinISR] and [Unclean].
const (
	defaultMinISR  = "1"
	defaultUnclean = "false"
)

// A scenario builds the report for one outage, one partition at a time.
type scenario struct {
	Report // the result so far

	cluster *Cluster
	brokers map[int32]brokerState // states before the nodes in Down stop
	assumed map[string]bool       // set of entries for Report.Assumed

	// These fields cache config lookups, which would otherwise be repeated per partition.
	topic        string                // most recently used topic
	topicConfigs map[string]string     // configs of that topic
	inherited    map[nodeConfig]string // values for topics that do not override them
}

// A nodeConfig identifies a config as seen by the node that applies it.
type nodeConfig struct {
	key  string
	node int32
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
		hasRestarted := slices.Contains(c.restarted, id)
		isActive := !b.Fenced && !b.InControlledShutdown && !slices.Contains(c.Silent, id)
		states[id] = brokerState{Broker: b, isUp: hasRestarted || isActive, hasRestarted: hasRestarted}
	}
	return states
}

// newScenario returns an empty scenario in which the nodes in down are stopped.
func (c *Cluster) newScenario(down ...int32) *scenario {
	return c.newScenarioWith(c.brokerStates(), down...)
}

// newScenarioWith is like newScenario, but lets many scenarios share the broker states.
func (c *Cluster) newScenarioWith(brokers map[int32]brokerState, down ...int32) *scenario {
	return &scenario{
		cluster:   c,
		Report:    Report{Version: jsonVersion, Down: down, Partitions: []Partition{}, Quorum: c.quorum(down)},
		brokers:   brokers,
		assumed:   map[string]bool{},
		inherited: map[nodeConfig]string{},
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
	case after.Effect > None:
		s.Already++
	}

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
	if s.cluster.evaluations != nil {
		*s.cluster.evaluations++
	}

	var buffer [8]int32 // keeps the ISR on the stack for common replication factors
	inSync, firstAlive := s.survivors(buffer[:0], p)

	remaining := *p
	remaining.ISR = inSync
	result := Partition{
		Topic:     topic,
		Partition: p.ID,
		Leader:    remaining.Elect(func(id int32) bool { return s.serves(id, p) }),
		InSync:    []int32{},
		MinISR:    s.minISR(topic, p),
		WaitsFor:  []int32{},
	}

	// A leader that is elected from outside the ISR becomes its only member.
	if len(inSync) == 0 && result.Leader != image.NoLeader {
		inSync = append(inSync, result.Leader)
	}

	switch {
	case len(inSync) == 0 && firstAlive != image.NoLeader && s.allowsUncleanElection(topic):
		result.Effect = LosesRecords
		result.Leader = firstAlive
		inSync = append(inSync, firstAlive)
	case len(inSync) == 0:
		result.Effect = Offline
		result.WaitsFor = leaderCandidates(p)
	case len(inSync) < result.MinISR:
		result.Effect = RefusesWrites
	case len(inSync) == 1 && len(p.Replicas) > 1:
		result.Effect = LastCopy
	default:
		return result
	}
	result.InSync = append(result.InSync, inSync...)
	return result
}

// serves reports whether a broker can serve its replica of a partition during the outage.
func (s *scenario) serves(broker int32, p *image.Partition) bool {
	return s.brokers[broker].canServe(p) && !slices.Contains(s.Down, broker)
}

// survivors appends to dst the replicas that stay in sync during the outage. firstAlive is
// the first replica that stays available, whether in sync or not, or [image.NoLeader].
func (s *scenario) survivors(dst []int32, p *image.Partition) (inSync []int32, firstAlive int32) {
	inSync = dst
	firstAlive = image.NoLeader
	for _, id := range p.Replicas {
		if !s.serves(id, p) {
			continue
		}
		if firstAlive == image.NoLeader {
			firstAlive = id
		}
		if slices.Contains(p.ISR, id) || s.brokers[id].hasRestarted {
			inSync = append(inSync, id)
		}
	}
	return inSync, firstAlive
}

// minISR returns the number of in-sync replicas that the partition's leader requires for
// acks=all, at most the number of replicas.
func (s *scenario) minISR(topic string, p *image.Partition) int {
	value := s.topicConfig(topic, MinISR, defaultMinISR, p.Leader)
	configured, _ := strconv.Atoi(value) // a value that is not a number requires no replicas
	return min(configured, len(p.Replicas))
}

// leaderCandidates returns the replicas that can lead an offline partition when they
// return. The result is never nil.
func leaderCandidates(p *image.Partition) []int32 {
	candidates := append([]int32{}, p.ISR...)
	candidates = append(candidates, p.ELR...)
	if len(candidates) == 0 {
		candidates = append(candidates, p.LastKnownELR...)
	}
	return candidates
}

// allowsUncleanElection reports whether the active controller, which applies this config,
// may elect an out-of-sync replica of the topic.
func (s *scenario) allowsUncleanElection(topic string) bool {
	return s.topicConfig(topic, Unclean, defaultUnclean, s.cluster.State.Leader.ID) == "true"
}

// selectTopic provides the configs of a topic, so that topicConfig need not look them up.
func (s *scenario) selectTopic(name string, configs map[string]string) {
	s.topic = name
	s.topicConfigs = configs
}

// topicConfig returns the effective value of a topic config on the node that applies it.
func (s *scenario) topicConfig(topic, key, kafkaDefault string, node int32) string {
	if topic != s.topic {
		s.selectTopic(topic, s.cluster.State.Configs[image.Resource{Type: image.TopicConfig, Name: topic}])
	}
	if value, ok := s.topicConfigs[key]; ok {
		return value
	}

	cacheKey := nodeConfig{key: key, node: node}
	value, ok := s.inherited[cacheKey]
	if !ok {
		value = s.brokerConfig(key, kafkaDefault, node)
		s.inherited[cacheKey] = value
	}
	return value
}

// brokerConfig returns the first value of key among the node's dynamic configs, the
// cluster-wide dynamic configs and [Cluster.Defaults]. Otherwise, it assumes kafkaDefault.
func (s *scenario) brokerConfig(key, kafkaDefault string, node int32) string {
	const clusterWide = "" // the resource name of the defaults for all brokers
	for _, name := range []string{strconv.Itoa(int(node)), clusterWide} {
		if value, ok := s.cluster.State.Configs[image.Resource{Type: image.BrokerConfig, Name: name}][key]; ok {
			return value
		}
	}
	if value, ok := s.cluster.Defaults[key]; ok {
		return value
	}

	s.assumed[key+"="+kafkaDefault] = true
	return kafkaDefault
}
