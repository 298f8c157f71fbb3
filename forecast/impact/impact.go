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
func (r *Report) Loss() bool { return r.losses() != [3]int{} }

// losses are whether the controllers have no majority, the worst that happens to a partition, and to how many something happens, if any of
// them stops.
func (r *Report) losses() (found [3]int) {
	if r.Quorum != nil && !r.Quorum.Majority {
		found[0] = 1
	}
	if r.worst > LastCopy {
		found[1], found[2] = int(r.worst), len(r.Partitions)
	}
	return found
}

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
	for topic, p := range c.State.Topics.All() {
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
	up, back map[int32]bool // back are the brokers that have restarted
	assumed  map[string]bool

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

func (c *Cluster) situation(down ...int32) *situation {
	s := &situation{Cluster: c, up: map[int32]bool{}, back: map[int32]bool{}, assumed: map[string]bool{}, general: map[applied]string{}}
	s.Report = Report{Version: 1, Down: down, Partitions: []Partition{}, Quorum: c.quorum(down)}
	for id, b := range c.State.Brokers {
		s.back[id] = slices.Contains(c.restarted, id)
		s.up[id] = !slices.Contains(down, id) && (s.back[id] || !b.Fenced && !b.InControlledShutdown && !slices.Contains(c.Silent, id))
	}
	return s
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
	out := Partition{Topic: topic, Partition: p.ID, InSync: []int32{}, WaitsFor: []int32{}}
	var room [8]int32
	inSync, first := room[:0], image.NoLeader
	serves := func(id int32) bool { return s.up[id] && s.State.Brokers[id].Keeps(p) }
	for _, id := range p.Replicas {
		if !serves(id) {
			continue
		}
		if first == image.NoLeader {
			first = id
		}
		if slices.Contains(p.ISR, id) || s.back[id] {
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

// setting returns a configuration of a topic: its own, or else the default of the node that applies it, or of all nodes.
func (s *situation) setting(topic, key, kafkas string, node int32) string {
	if topic != s.topic {
		s.topic, s.own = topic, s.State.Configs[image.Resource{Type: image.TopicConfig, Name: topic}]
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

// outlook answers what the stop of each single node does without a look at all partitions for each: a partition that is whole loses the same
// whatever has been restarted, and one that is not matters only to the nodes of its replicas.
type outlook struct {
	Cluster
	whole   map[int32]*situation // what the stop of each node does to those that are whole
	weak    map[int32][]*weak    // the others that have a replica there
	already int                  // how many of all have lost something, and lack a replica
}

// weak is a partition that is not whole, and what it has lost already, now that some nodes were restarted.
type weak struct {
	topic   *image.Topic
	id      int32
	hurt    Effect
	already int8 // 1 when it counts for outlook.already
}

func (c *Cluster) outlook() *outlook {
	o := &outlook{Cluster: *c, whole: map[int32]*situation{}, weak: map[int32][]*weak{}}
	for _, s := range c.Nodes() {
		o.whole[s.Node] = c.situation(s.Node)
	}
	now := c.situation()
	for topic, p := range c.State.Topics.All() {
		if len(p.ISR) == len(p.Replicas) && !slices.ContainsFunc(p.Replicas, func(id int32) bool { return !now.up[id] }) {
			for _, id := range p.Replicas {
				o.whole[id].add(topic.Name, &p, None)
			}
			continue
		}
		w := &weak{topic: topic, id: p.ID}
		o.check(w, now)
		for _, id := range p.Replicas {
			o.weak[id] = append(o.weak[id], w)
		}
	}
	return o
}

// restart takes notice that a node is up and in sync again.
func (o *outlook) restart(node int32) {
	o.restarted = append(o.restarted, node)
	now := o.situation()
	for _, w := range o.weak[node] {
		o.check(w, now)
	}
}

func (o *outlook) check(w *weak, now *situation) {
	p, _ := w.topic.Partition(w.id)
	o.already -= int(w.already)
	if w.hurt, w.already = now.of(w.topic.Name, &p).Effect, 0; w.hurt > None && len(p.ISR) < len(p.Replicas) {
		w.already = 1
		o.already++
	}
}

// without returns the situation in which one node is down. With harmless it ends as soon as something turns out to be lost, which saves most of the work.
func (o *outlook) without(node int32, harmless bool) *situation {
	s, whole := o.situation(node), o.whole[node]
	s.Partitions, s.worst, s.Pausing, s.Already = slices.Clip(whole.Partitions), whole.worst, whole.Pausing, o.already
	maps.Copy(s.assumed, whole.assumed)
	for _, w := range o.weak[node] {
		if harmless && s.Loss() {
			break
		}
		p, _ := w.topic.Partition(w.id)
		s.Already -= int(w.already)
		s.add(w.topic.Name, &p, w.hurt)
	}
	return s
}
