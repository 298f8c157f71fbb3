package impact

import (
	"maps"
	"slices"

	"github.com/kraftctl/kraftctl/kraft/image"
)

// outlook predicts the stop of each single node during a rolling restart. Its total work is
// proportional to the number of replicas, not to the number of nodes times partitions.
//
// The effect on a healthy partition is independent of earlier restarts, so it is computed once
// for each replica. A degraded partition is evaluated again only when the node of one of its
// replicas restarts.
type outlook struct {
	Cluster
	nodes map[int32]*nodeOutlook

	// probe evaluates degraded partitions. Its brokers reflect the restarts so far.
	probe *scenario
	// already is the number of under-replicated partitions that are affected while no node stops.
	already int
}

// nodeOutlook is the effect of stopping a node on the partitions that have a replica on it.
type nodeOutlook struct {
	healthy  *scenario
	degraded []*degradedPartition
	// worsened counts the degraded partitions by their entry in [degradedPartition.afterStop].
	worsened [Offline + 1]int
}

// degradedPartition is a partition with a replica that is unavailable or out of sync.
type degradedPartition struct {
	topic *image.Topic
	id    int32
	// configs are those of the topic. They are kept because degraded partitions are visited
	// by node, which would otherwise cost a lookup among all topics for each visit.
	configs map[string]string

	effect    Effect // after the restarts so far
	isAlready bool   // the partition counts for [outlook.already]
	// afterStop is the effect while each replica is stopped, or None if that is no worse than effect.
	afterStop []Effect
}

// outlook evaluates all partitions for the state before the first restart.
func (c *Cluster) outlook() *outlook {
	o := &outlook{Cluster: *c, nodes: map[int32]*nodeOutlook{}}
	o.probe = o.newScenario()
	for _, step := range c.Nodes() {
		o.nodes[step.Node] = &nodeOutlook{healthy: o.newScenarioWith(o.probe.brokers, step.Node)}
	}

	for topic, p := range c.State.Topics.All() {
		cannotServe := func(id int32) bool { return !o.probe.brokers[id].canServe(&p) }
		if len(p.ISR) == len(p.Replicas) && !slices.ContainsFunc(p.Replicas, cannotServe) {
			for _, id := range p.Replicas {
				o.nodes[id].healthy.add(topic.Name, &p, None)
			}
			continue
		}

		degraded := &degradedPartition{topic: topic, id: p.ID, afterStop: make([]Effect, len(p.Replicas))}
		degraded.configs = c.State.Configs[image.Resource{Type: image.TopicConfig, Name: topic.Name}]
		for _, id := range p.Replicas {
			if node := o.nodes[id]; node != nil {
				node.degraded = append(node.degraded, degraded)
				node.worsened[None]++
			}
		}
		o.evaluate(degraded)
	}
	return o
}

// restart records that a node is up and in sync again.
func (o *outlook) restart(node int32) {
	o.restarted = append(o.restarted, node)
	o.probe = o.newScenario()
	for _, degraded := range o.nodes[node].degraded {
		o.evaluate(degraded)
	}
}

// evaluate updates a degraded partition and the counts that include it.
func (o *outlook) evaluate(degraded *degradedPartition) {
	p, _ := degraded.topic.Partition(degraded.id)
	o.probe.selectTopic(degraded.topic.Name, degraded.configs)
	effectWithout := func(down []int32) Effect {
		o.probe.Down = down
		return o.probe.predict(degraded.topic.Name, &p).Effect
	}

	if degraded.isAlready {
		o.already--
	}
	degraded.effect = effectWithout(nil)
	degraded.isAlready = degraded.effect > None && len(p.ISR) < len(p.Replicas)
	if degraded.isAlready {
		o.already++
	}

	for i, id := range p.Replicas {
		node := o.nodes[id]
		if node == nil {
			continue
		}
		effect := effectWithout([]int32{id})
		if effect <= degraded.effect {
			effect = None
		}
		node.worsened[degraded.afterStop[i]]--
		node.worsened[effect]++
		degraded.afterStop[i] = effect
	}
}

// lossesWithout returns the losses of [outlook.without], but does not evaluate any partition.
func (o *outlook) lossesWithout(id int32) losses {
	node := o.nodes[id]
	worst := node.healthy.worst
	partitions := len(node.healthy.Partitions)
	for effect := None + 1; effect <= Offline; effect++ {
		if count := node.worsened[effect]; count > 0 {
			worst = max(worst, effect)
			partitions += count
		}
	}
	return lossesOf(o.quorum([]int32{id}), worst, partitions)
}

// without predicts what happens while one node is down.
func (o *outlook) without(id int32) *Report {
	node := o.nodes[id]
	s := o.newScenarioWith(o.probe.brokers, id)
	s.Partitions = slices.Clip(node.healthy.Partitions)
	s.worst = node.healthy.worst
	s.Pausing = node.healthy.Pausing
	s.Already = o.already
	maps.Copy(s.assumed, node.healthy.assumed)

	for _, degraded := range node.degraded {
		if degraded.isAlready {
			s.Already-- // add counts the partition again, unless the stop makes it worse
		}
		p, _ := degraded.topic.Partition(degraded.id)
		s.selectTopic(degraded.topic.Name, degraded.configs)
		s.add(degraded.topic.Name, &p, degraded.effect)
	}
	return s.report()
}

// predictions caches the reports for the candidate steps of a cluster in which no replica is
// missing. Every step then begins with the same state, so a report stays valid.
type predictions struct {
	cluster *Cluster
	byName  map[string]*Report
	outlook *outlook
}

// predictions returns an empty cache for the cluster.
func (c *Cluster) predictions() *predictions {
	return &predictions{cluster: c, byName: map[string]*Report{}}
}

// reportFor returns the report for the named step, which stops nodes.
func (p *predictions) reportFor(name string, nodes []int32) *Report {
	if known := p.byName[name]; known != nil && slices.Equal(known.Down, nodes) {
		return known
	}

	// The first candidate is usually harmless, and one pass over the partitions is cheaper
	// than an outlook. Otherwise, every node may have to be tried.
	if len(p.byName) == 0 || len(nodes) != 1 {
		p.byName[name] = p.cluster.PredictOutage(nodes)
		return p.byName[name]
	}
	if p.outlook == nil {
		p.outlook = p.cluster.outlook()
	}
	p.byName[name] = p.outlook.without(nodes[0])
	return p.byName[name]
}
