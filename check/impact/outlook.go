package impact

import (
	"maps"
	"slices"

	"github.com/kraftctl/kraftctl/kraft/image"
)

// An outlook predicts, at each step of a rolling restart, what would happen if any one node
// stopped. Its total work is proportional to the number of replicas, not to the number of
// nodes times partitions.
//
// The effect on a healthy partition is independent of earlier restarts, so it is computed once
// for each replica. A degraded partition is evaluated again only when the node of one of its
// replicas restarts.
type outlook struct {
	Cluster                        // a copy, in which the restarts are recorded
	nodes   map[int32]*nodeOutlook // by node ID

	// evaluator computes the effects on degraded partitions. Its broker states reflect
	// the restarts so far.
	evaluator *scenario
	// alreadyAffected counts the under-replicated partitions that have an effect even while
	// no node is stopped. It becomes [Report.Already].
	alreadyAffected int
}

// nodeOutlook is the effect of stopping a node on the partitions that have a replica on it.
type nodeOutlook struct {
	// healthy holds the effects on the partitions whose replicas are all available and in
	// sync. Restarts of other nodes do not change it.
	healthy *scenario
	// degraded lists the node's other partitions.
	degraded []*degradedPartition
	// countByEffect counts the degraded partitions by their effect while the node is
	// stopped. A partition that the stop does not make worse is counted under None.
	countByEffect [Offline + 1]int
}

// degradedPartition is a partition with a replica that is unavailable or out of sync.
type degradedPartition struct {
	topic *image.Topic
	id    int32
	// configs are the topic's configs. Storing them saves a lookup among all topics each
	// time the partition is evaluated.
	configs map[string]string

	// effect is the partition's state after the restarts so far, while no node is stopped.
	effect Effect
	// isAlreadyAffected is true if [outlook.alreadyAffected] includes the partition.
	isAlreadyAffected bool
	// afterStop has an element for each replica: the effect while that replica's node is
	// stopped, or None if the stop does not make the partition worse.
	afterStop []Effect
}

// partition returns the metadata of d.
func (d *degradedPartition) partition() image.Partition {
	p, _ := d.topic.Partition(d.id) // exists, because the metadata does not change
	return p
}

// newOutlook evaluates all partitions for the state before the first restart.
func (c *Cluster) newOutlook() *outlook {
	o := &outlook{Cluster: *c, nodes: map[int32]*nodeOutlook{}}
	o.evaluator = o.newScenario()
	for _, step := range c.Nodes() {
		o.nodes[step.Node] = &nodeOutlook{healthy: o.newScenarioWith(o.evaluator.brokers, step.Node)}
	}

	for topic, p := range c.State.Topics.All() {
		if !o.isHealthy(&p) {
			o.addDegraded(topic, &p)
			continue
		}
		for _, id := range p.Replicas {
			o.nodes[id].healthy.add(topic.Name, &p, None)
		}
	}
	return o
}

// isHealthy reports whether all replicas of a partition are available and in sync.
func (o *outlook) isHealthy(p *image.Partition) bool {
	cannotServe := func(id int32) bool { return !o.evaluator.brokers[id].canServe(p) }
	return len(p.ISR) == len(p.Replicas) && !slices.ContainsFunc(p.Replicas, cannotServe)
}

// addDegraded registers a degraded partition with the nodes of its replicas, and evaluates it.
func (o *outlook) addDegraded(topic *image.Topic, p *image.Partition) {
	degraded := &degradedPartition{
		topic:     topic,
		id:        p.ID,
		configs:   o.State.Configs[image.Resource{Type: image.TopicConfig, Name: topic.Name}],
		afterStop: make([]Effect, len(p.Replicas)),
	}
	for _, id := range p.Replicas {
		node := o.nodes[id]
		if node == nil {
			continue // the broker is not registered
		}
		node.degraded = append(node.degraded, degraded)
		node.countByEffect[None]++ // matches the initial value of afterStop
	}
	o.evaluate(degraded)
}

// restart records that a node is up and in sync again.
func (o *outlook) restart(node int32) {
	o.restarted = append(o.restarted, node)
	o.evaluator = o.newScenario()
	for _, degraded := range o.nodes[node].degraded {
		o.evaluate(degraded)
	}
}

// evaluate recomputes the effects on a degraded partition. In each count that includes the
// partition, it replaces the old result with the new one.
func (o *outlook) evaluate(degraded *degradedPartition) {
	p := degraded.partition()

	// Update the effect while no node is stopped, which is the baseline for the stops below.
	if degraded.isAlreadyAffected {
		o.alreadyAffected--
	}
	degraded.effect = o.effectWhileDown(degraded, &p)
	degraded.isAlreadyAffected = degraded.effect > None && len(p.ISR) < len(p.Replicas)
	if degraded.isAlreadyAffected {
		o.alreadyAffected++
	}

	// Update the effect of stopping the node of each replica.
	for i, id := range p.Replicas {
		node := o.nodes[id]
		if node == nil {
			continue // the broker is not registered
		}
		effect := o.effectWhileDown(degraded, &p, id)
		if effect <= degraded.effect {
			effect = None // the stop does not make the partition worse
		}
		node.countByEffect[degraded.afterStop[i]]--
		node.countByEffect[effect]++
		degraded.afterStop[i] = effect
	}
}

// effectWhileDown returns the effect on a degraded partition, whose metadata is p, while the
// nodes in down are stopped. It reuses o.evaluator to avoid creating a scenario per call.
func (o *outlook) effectWhileDown(degraded *degradedPartition, p *image.Partition, down ...int32) Effect {
	o.evaluator.Down = down
	o.evaluator.selectTopic(degraded.topic.Name, degraded.configs)
	return o.evaluator.predict(degraded.topic.Name, p).Effect
}

// lossesIfStopped summarizes the result of [outlook.reportIfStopped] from the stored counts,
// without evaluating any partition.
func (o *outlook) lossesIfStopped(id int32) losses {
	node := o.nodes[id]
	worst := node.healthy.worst
	partitions := len(node.healthy.Partitions)
	for effect := LastCopy; effect <= Offline; effect++ {
		if count := node.countByEffect[effect]; count > 0 {
			worst = max(worst, effect)
			partitions += count
		}
	}
	return newLosses(o.quorum([]int32{id}), worst, partitions)
}

// reportIfStopped predicts what happens while one node is down.
func (o *outlook) reportIfStopped(id int32) *Report {
	node := o.nodes[id]

	// Start from the stored result for the healthy partitions, and add the degraded ones.
	s := o.newScenarioWith(o.evaluator.brokers, id)
	s.Partitions = slices.Clip(node.healthy.Partitions) // makes s.add append to a copy
	s.worst = node.healthy.worst
	s.Pausing = node.healthy.Pausing
	s.Already = o.alreadyAffected
	maps.Copy(s.assumed, node.healthy.assumed)

	for _, degraded := range node.degraded {
		// s.add decides anew whether the partition belongs in Already, so do not count it twice.
		if degraded.isAlreadyAffected {
			s.Already--
		}
		p := degraded.partition()
		s.selectTopic(degraded.topic.Name, degraded.configs)
		s.add(degraded.topic.Name, &p, degraded.effect)
	}
	return s.report()
}
