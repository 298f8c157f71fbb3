// Package impact predicts what a cluster loses while some of its nodes are down, from the state in its metadata.
package impact

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// Effect is what a partition loses; the greater, the worse.
type Effect uint8

const (
	None          Effect = iota // it is read and written as before
	LastCopy                    // a single in-sync replica is left of several
	RefusesWrites               // producers with acks=all get NOT_ENOUGH_REPLICAS
	LosesRecords                // a replica that lacks the latest records may become the leader (unclean.leader.election.enable)
	Offline                     // it has no leader
)

var effectNames = []string{"none", "last-copy", "refuses-writes", "loses-records", "offline"}

// String is the effect as JSON spells it.
func (e Effect) String() string { return effectNames[e] }

// MarshalText makes encoding/json write the name.
func (e Effect) MarshalText() ([]byte, error) { return []byte(e.String()), nil }

// Cluster is what a prediction rests on.
type Cluster struct {
	State  *image.Image
	Voters []int32 // the voters of a quorum that has them in its configuration; those of others are in State
	// Defaults are the values of MinISR and Unclean in the server.properties of the brokers. They are not in the metadata.
	Defaults map[string]string
	Silent   []int32 // nodes from which the leader of the controllers hears nothing now, whatever State says

	restarted []int32 // nodes that are up and in sync again, whatever State says

	evaluations *int // set by tests, to count how often the effect on a partition is computed
}

// The configurations that decide what a partition loses.
const (
	MinISR  = "min.insync.replicas"
	Unclean = "unclean.leader.election.enable"
)

// Configure adds the Defaults that the configuration of a node gives.
func (c *Cluster) Configure(node *config.Node) {
	for _, key := range []string{MinISR, Unclean} {
		if value, ok := node.Given(key); ok {
			c.Defaults[key] = value
		}
	}
}

// Partition is what becomes of a partition.
type Partition struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Effect    Effect `json:"effect"`
	// Leader and InSync are those it has then; the leader is -1 for none.
	Leader   int32   `json:"leader"`
	InSync   []int32 `json:"isr"`
	MinISR   int     `json:"minIsr"`          // how many in-sync replicas a write with acks=all needs
	WaitsFor []int32 `json:"waitsForNodeIds"` // the replicas, down or fenced, that can lead an offline partition when they return
}

// Quorum is what becomes of the controllers.
type Quorum struct {
	Voters   []int32 `json:"voterIds"`
	Left     []int32 `json:"remainingNodeIds"` // the voters that stay up
	Majority bool    `json:"hasMajority"`      // they can elect a leader and commit, if all of them are up now
}

// Report is what happens while some nodes are down. Its JSON form is stable at Version 1.
type Report struct {
	Version int     `json:"version"`
	Down    []int32 `json:"downNodeIds"`
	// Partitions are those that lose something by it, worst first. Already counts those that had lost as much before.
	Partitions []Partition `json:"partitions"`
	Already    int         `json:"alreadyAffectedCount"`
	// Pausing are the partitions that go on, but that stand still first when a node crashes instead of being stopped: until its
	// session ends (broker.session.timeout.ms).
	Pausing int     `json:"pausingAfterCrashCount"`
	Quorum  *Quorum `json:"quorum,omitempty"` // nil when the voters are not known
	// Assumed are settings of which neither the metadata nor Defaults has a value, with the one Kafka takes.
	Assumed []string `json:"assumed"`

	worst Effect // of Partitions
}

// Loss reports whether something does not work meanwhile, or is lost for good.
func (r *Report) Loss() bool { return r.losses() != losses{} }

// losses summarizes a report, so that outages can be ranked. The zero value means that
// everything keeps working.
type losses struct {
	quorums    int    // 1 if the controllers lose their majority
	worst      Effect // None unless a partition stops working or loses records
	partitions int    // the number of affected partitions, or 0 if worst is None
}

func lossesOf(quorum *Quorum, worst Effect, partitions int) losses {
	var found losses
	if quorum != nil && !quorum.Majority {
		found.quorums = 1
	}
	if worst > LastCopy {
		found.worst = worst
		found.partitions = partitions
	}
	return found
}

func (l losses) isLessThan(other losses) bool {
	return cmp.Or(
		cmp.Compare(l.quorums, other.quorums),
		cmp.Compare(l.worst, other.worst),
		cmp.Compare(l.partitions, other.partitions),
	) < 0
}

func (r *Report) losses() losses { return lossesOf(r.Quorum, r.worst, len(r.Partitions)) }

// Of predicts what happens while nodes are down.
func (c *Cluster) Of(down []int32) *Report {
	before, after := c.situation(), c.situation(down...)
	for topic, p := range c.State.Topics.All() {
		if after.hits(&p) || len(p.ISR) < len(p.Replicas) {
			after.add(topic.Name, &p, before.of(topic.Name, &p).Effect)
		}
	}
	return after.report()
}

// Now lists the partitions that have lost something already, worst first.
func (c *Cluster) Now() []Partition {
	now := c.situation()
	for topic, p := range c.State.Topics.Unsettled() {
		if p.Offline() || len(p.ISR) < len(p.Replicas) {
			now.add(topic.Name, &p, None)
		}
	}
	return now.report().Partitions
}

func (c *Cluster) quorum(down []int32) *Quorum {
	q := &Quorum{Voters: c.voters(), Left: []int32{}}
	if len(q.Voters) == 0 {
		return nil
	}
	for _, id := range q.Voters {
		if !slices.Contains(down, id) && (slices.Contains(c.restarted, id) || !slices.Contains(c.Silent, id)) {
			q.Left = append(q.Left, id)
		}
	}
	q.Majority = len(q.Left) > len(q.Voters)/2
	return q
}

func (c *Cluster) voters() []int32 {
	if len(c.State.Voters) > 0 {
		return slices.Sorted(maps.Keys(c.State.Voters))
	}
	return c.Voters
}

// situation is a cluster of which some brokers can lead and others cannot, and what the partitions that were added lose by that.
type situation struct {
	*Cluster
	Report
	brokers map[int32]brokerState // before the nodes in Down stop
	assumed map[string]bool

	// topic is the one that was looked at last, with its settings; general are those settings that topics without their own have.
	topic   string
	own     map[string]string
	general map[applied]string
}

// applied is a key of a configuration, and the node that applies it.
type applied struct {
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
func (b brokerState) canServe(p *image.Partition) bool { return b.isUp && b.Keeps(p) }

func (c *Cluster) brokerStates() map[int32]brokerState {
	states := map[int32]brokerState{}
	for id, b := range c.State.Brokers {
		hasRestarted := slices.Contains(c.restarted, id)
		isActive := !b.Fenced && !b.InControlledShutdown && !slices.Contains(c.Silent, id)
		states[id] = brokerState{Broker: b, isUp: hasRestarted || isActive, hasRestarted: hasRestarted}
	}
	return states
}

func (c *Cluster) situation(down ...int32) *situation {
	return c.situationOf(c.brokerStates(), down...)
}

// situationOf lets many situations share the states of the brokers.
func (c *Cluster) situationOf(brokers map[int32]brokerState, down ...int32) *situation {
	return &situation{
		Cluster: c,
		Report:  Report{Version: 1, Down: down, Partitions: []Partition{}, Quorum: c.quorum(down)},
		brokers: brokers,
		assumed: map[string]bool{},
		general: map[applied]string{},
	}
}

// hits reports whether a replica that is in sync goes down.
func (s *situation) hits(p *image.Partition) bool {
	return slices.ContainsFunc(p.ISR, func(id int32) bool { return slices.Contains(s.Down, id) })
}

// add adds what a partition loses; before is what it had lost while the nodes were up.
func (s *situation) add(topic string, p *image.Partition, before Effect) {
	is := s.of(topic, p)
	switch {
	case is.Effect > before:
		s.Partitions, s.worst = append(s.Partitions, is), max(s.worst, is.Effect)
	case is.Effect > None:
		s.Already++
	}
	if is.Effect < Offline && s.hits(p) {
		s.Pausing++
	}
}

// report returns the report when all partitions are added.
func (s *situation) report() *Report {
	slices.SortFunc(s.Partitions, func(a, b Partition) int {
		return cmp.Or(cmp.Compare(b.Effect, a.Effect), strings.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	s.Assumed = append([]string{}, slices.Sorted(maps.Keys(s.assumed))...)
	return &s.Report
}

// of returns what a partition has lost. Who is in sync is only said if it has lost something.
func (s *situation) of(topic string, p *image.Partition) Partition {
	if s.evaluations != nil {
		*s.evaluations++
	}

	out := Partition{Topic: topic, Partition: p.ID, InSync: []int32{}, WaitsFor: []int32{}}
	var room [8]int32
	inSync, first := room[:0], image.NoLeader
	serves := func(id int32) bool { return s.brokers[id].canServe(p) && !slices.Contains(s.Down, id) }
	for _, id := range p.Replicas {
		if !serves(id) {
			continue
		}
		if first == image.NoLeader {
			first = id
		}
		if slices.Contains(p.ISR, id) || s.brokers[id].hasRestarted {
			inSync = append(inSync, id)
		}
	}
	out.MinISR, _ = strconv.Atoi(s.setting(topic, MinISR, "1", p.Leader))
	out.MinISR = min(out.MinISR, len(p.Replicas))
	now := *p
	now.ISR = inSync
	out.Leader = now.Elect(serves)
	switch {
	case len(inSync) > 0:
	case out.Leader >= 0:
		inSync = append(inSync, out.Leader)
	case first != image.NoLeader && s.setting(topic, Unclean, "false", s.State.Leader.ID) == "true":
		out.Leader, inSync, out.Effect = first, append(inSync, first), LosesRecords
	default:
		out.Effect = Offline
		out.WaitsFor = append(append(out.WaitsFor, p.ISR...), p.ELR...)
		if len(out.WaitsFor) == 0 {
			out.WaitsFor = append(out.WaitsFor, p.LastKnownELR...)
		}
		return out
	}
	switch {
	case out.Effect > None:
	case len(inSync) < out.MinISR:
		out.Effect = RefusesWrites
	case len(inSync) == 1 && len(p.Replicas) > 1:
		out.Effect = LastCopy
	default:
		return out
	}
	out.InSync = append(out.InSync, inSync...)
	return out
}

// selectTopic provides the configurations of a topic, so that setting need not look them up.
func (s *situation) selectTopic(name string, configs map[string]string) {
	s.topic = name
	s.own = configs
}

// setting returns a configuration of a topic: its own, or else the default of the node that applies it, or of all nodes.
func (s *situation) setting(topic, key, kafkas string, node int32) string {
	if topic != s.topic {
		s.selectTopic(topic, s.State.Configs[image.Resource{Type: image.TopicConfig, Name: topic}])
	}
	if value, ok := s.own[key]; ok {
		return value
	}
	value, ok := s.general[applied{key, node}]
	if !ok {
		value = s.inherited(key, kafkas, node)
		s.general[applied{key, node}] = value
	}
	return value
}

func (s *situation) inherited(key, kafkas string, node int32) string {
	for _, name := range []string{strconv.Itoa(int(node)), ""} {
		if value, ok := s.State.Configs[image.Resource{Type: image.BrokerConfig, Name: name}][key]; ok {
			return value
		}
	}
	if value, ok := s.Defaults[key]; ok {
		return value
	}
	s.assumed[key+"="+kafkas] = true
	return kafkas
}
