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
// for each replica. A degraded partition is evaluated again only when a restart brings one
// of its replicas back into the ISR.
type outlook struct {
	Cluster                        // a copy, in which the restarts are recorded
	nodes   map[int32]*nodeOutlook // by node ID

	// evaluator computes the effects on degraded partitions. Its broker states reflect
	// the restarts so far.
	evaluator *scenario
	// alreadyAffected counts the under-replicated partitions that have an effect even while
	// no node is stopped. It becomes [Report.Already].
	alreadyAffected int
	// lacksMajority is true if the quorum has no majority even while no node is stopped.
	lacksMajority bool
}

// nodeOutlook is the effect of stopping a node on the partitions that have a replica on it.
type nodeOutlook struct {
	broker  brokerState // before the first restart
	isVoter bool

	// healthy holds the effects on the partitions whose replicas are all available and in
	// sync. Restarts of other nodes do not change it.
	healthy *scenario
	// assumesMinISR is true if the effect on a healthy partition rests on Kafka's default.
	assumesMinISR bool
	// degraded lists the node's other partitions.
	degraded []*degradedPartition
	// countByEffect counts the degraded partitions by their effect while the node is
	// stopped. A partition that the stop does not make worse is counted under None.
	countByEffect [Offline + 1]int
	// doubtful counts the degraded partitions for whose effect [isDoubtful] is true.
	doubtful int
}

// degradedTopic is what the degraded partitions of a topic share.
type degradedTopic struct {
	*image.Topic
	// configs are the topic's configs. Storing them saves a lookup among all topics each
	// time a partition is evaluated.
	configs map[string]string
}

// degradedPartition is a partition with a replica that is unavailable or out of sync. A large outage
// has a million of them, so the small fields are adjacent, which avoids padding.
type degradedPartition struct {
	topic    *degradedTopic
	replicas []replicaOutlook
	minISR   int

	id                int32
	isMinISRAssumed   bool
	isShortOfReplicas bool

	// effect is the partition's state after the restarts so far, while no node is stopped.
	effect Effect
	// isAlreadyAffected is true if [outlook.alreadyAffected] includes the partition.
	isAlreadyAffected bool
}

// replicaOutlook is the state of a replica after the restarts so far.
type replicaOutlook struct {
	node     *nodeOutlook // nil if the node is not registered
	isOnline bool         // the replica is on a working disk of a registered broker
	isInSync bool         // the replica is in the ISR and available

	// afterStop is the effect on the partition while the node is stopped, or None if the stop
	// does not make the partition worse.
	afterStop Effect
}

// partition returns the metadata of d.
func (d *degradedPartition) partition() image.Partition {
	p, _ := d.topic.Partition(d.id) // exists, because the metadata does not change
	return p
}

// countInSync returns the size of the ISR without the replicas on the node down, which may be nil.
func countInSync(replicas []replicaOutlook, down *nodeOutlook) int {
	count := 0
	for i := range replicas {
		if replicas[i].isInSync && replicas[i].node != down {
			count++
		}
	}
	return count
}

// newOutlook evaluates all partitions for the state before the first restart.
func (c *Cluster) newOutlook() *outlook {
	o := &outlook{Cluster: *c, nodes: map[int32]*nodeOutlook{}}
	o.restarted = map[int32]bool{}
	o.evaluator = o.newScenario()
	o.lacksMajority = o.losesMajority()
	voters := c.voters()
	for _, step := range c.Nodes() {
		o.nodes[step.Node] = &nodeOutlook{
			broker:  o.evaluator.brokers[step.Node],
			isVoter: slices.Contains(voters, step.Node),
			healthy: o.newScenarioWith(o.evaluator.brokers, o.evaluator.configs, step.Node),
		}
	}

	var replicas []replicaOutlook // reused for each partition
	var shared *degradedTopic     // the partitions of a topic are consecutive
	for topic, p := range c.State.Topics.All() {
		replicas = o.appendReplicas(replicas[:0], &p)
		isShort := o.evaluator.configs.IsShortOfReplicas(topic.Name, &p)
		isHealthy := !isShort && len(p.ISR) == len(replicas) && countInSync(replicas, nil) == len(replicas)
		if isHealthy {
			o.addHealthy(topic, &p, replicas)
			continue
		}

		if shared == nil || shared.Topic != topic {
			shared = &degradedTopic{Topic: topic, configs: o.evaluator.configs.Overrides(topic.Name)}
		}
		o.addDegraded(shared, &p, slices.Clone(replicas))
	}
	return o
}

// appendReplicas appends the replicas of p, in their state before the first restart.
func (o *outlook) appendReplicas(dst []replicaOutlook, p *image.Partition) []replicaOutlook {
	for _, id := range p.Replicas {
		replica := replicaOutlook{node: o.nodes[id]}
		if node := replica.node; node != nil && node.broker.Broker != nil {
			replica.isOnline = node.broker.HasOnlineReplica(p)
			replica.isInSync = replica.isOnline && node.broker.isUp && slices.Contains(p.ISR, id)
		}
		dst = append(dst, replica)
	}
	return dst
}

// addHealthy records the effect of stopping each node of a partition whose replicas are all in sync.
func (o *outlook) addHealthy(topic *image.Topic, p *image.Partition, replicas []replicaOutlook) {
	minISR, isAssumed := o.evaluator.configs.MinISR(topic.Name, p)

	for _, replica := range replicas {
		node := replica.node
		remaining := countInSync(replicas, node)
		if remaining == 0 || effectOfISR(remaining, minISR, len(replicas)) > None {
			node.healthy.add(topic.Name, p, None)
			continue
		}

		// This is the usual case, in which the report only counts the partition.
		node.healthy.Pausing++
		node.assumesMinISR = node.assumesMinISR || isAssumed
	}
}

// addDegraded registers a degraded partition with the nodes of its replicas, and evaluates it.
func (o *outlook) addDegraded(topic *degradedTopic, p *image.Partition, replicas []replicaOutlook) {
	minISR, isAssumed := o.evaluator.configs.MinISR(topic.Name, p)
	degraded := &degradedPartition{
		topic:             topic,
		id:                p.ID,
		minISR:            minISR,
		isMinISRAssumed:   isAssumed,
		isShortOfReplicas: o.evaluator.configs.IsShortOfReplicas(topic.Name, p),
		replicas:          replicas,
	}
	for _, replica := range replicas {
		if node := replica.node; node != nil {
			node.degraded = append(node.degraded, degraded)
			node.countByEffect[None]++ // matches the initial value of afterStop
		}
	}
	o.evaluate(degraded)
}

// restart records that a node is up and in sync again.
func (o *outlook) restart(id int32) {
	o.restarted[id] = true
	o.lacksMajority = o.losesMajority()
	if broker := o.State.Brokers[id]; broker != nil {
		o.evaluator.brokers[id] = brokerState{Broker: broker, isUp: true, hasRestarted: true}
	}

	node := o.nodes[id]
	for _, degraded := range node.degraded {
		hasChanged := false
		for i := range degraded.replicas {
			if replica := &degraded.replicas[i]; replica.node == node && replica.isOnline && !replica.isInSync {
				replica.isInSync = true
				hasChanged = true
			}
		}
		if hasChanged {
			o.evaluate(degraded)
		}
	}
}

// evaluate recomputes the effects on a degraded partition. In each count that includes the
// partition, it replaces the old result with the new one.
func (o *outlook) evaluate(degraded *degradedPartition) {
	// Update the effect while no node is stopped, which is the baseline for the stops below.
	if degraded.isAlreadyAffected {
		o.alreadyAffected--
	}
	degraded.effect = o.effectWhileDown(degraded, nil)
	degraded.isAlreadyAffected = degraded.effect > None && degraded.isShortOfReplicas
	if degraded.isAlreadyAffected {
		o.alreadyAffected++
	}

	// Update the effect of stopping the node of each replica.
	for i := range degraded.replicas {
		replica := &degraded.replicas[i]
		if replica.node == nil {
			continue
		}
		effect := o.effectWhileDown(degraded, replica.node)
		if effect <= degraded.effect {
			effect = None // the stop does not make the partition worse
		}
		replica.node.countByEffect[replica.afterStop]--
		replica.node.countByEffect[effect]++
		if isDoubtful(replica.afterStop, degraded.isMinISRAssumed) {
			replica.node.doubtful--
		}
		if isDoubtful(effect, degraded.isMinISRAssumed) {
			replica.node.doubtful++
		}
		replica.afterStop = effect
	}
}

// effectWhileDown returns the effect on a degraded partition while the node down is stopped, or
// while no node is stopped if down is nil.
func (o *outlook) effectWhileDown(degraded *degradedPartition, down *nodeOutlook) Effect {
	if inSync := countInSync(degraded.replicas, down); inSync > 0 {
		o.countEvaluation()
		return effectOfISR(inSync, degraded.minISR, len(degraded.replicas))
	}

	// Without an ISR, the effect depends on an election, which needs all of the partition's
	// metadata. o.evaluator is reused to avoid creating a scenario per call.
	o.evaluator.Down = nil
	if down != nil {
		o.evaluator.Down = down.healthy.Down
	}
	p := degraded.partition()
	o.evaluator.configs.Select(degraded.topic.Name, degraded.topic.configs)
	return o.evaluator.predict(degraded.topic.Name, &p).Effect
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
	losesMajority := o.lacksMajority || node.isVoter && o.losesMajority(id)
	return newLosses(losesMajority, worst, partitions, node.healthy.doubtful+node.doubtful)
}

// losesMajority reports whether the quorum is known to have no majority without the nodes in down.
func (o *outlook) losesMajority(down ...int32) bool {
	remaining := o.quorum(down)
	return remaining != nil && !remaining.Majority
}

// reportIfStopped predicts what happens while one node is down.
func (o *outlook) reportIfStopped(id int32) *Report {
	node := o.nodes[id]

	// Start from the stored result for the healthy partitions, and add the degraded ones.
	s := o.newScenarioWith(o.evaluator.brokers, o.evaluator.configs, id)
	s.Partitions = slices.Clip(node.healthy.Partitions) // makes s.add append to a copy
	s.worst = node.healthy.worst
	s.doubtful = node.healthy.doubtful
	s.Pausing = node.healthy.Pausing
	s.Already = o.alreadyAffected
	maps.Copy(s.assumed, node.healthy.assumed)
	if node.assumesMinISR {
		s.assumed[assumedMinISR] = true
	}

	for _, degraded := range node.degraded {
		// s.add decides anew whether the partition belongs in Already, so do not count it twice.
		if degraded.isAlreadyAffected {
			s.Already--
		}
		p := degraded.partition()
		s.configs.Select(degraded.topic.Name, degraded.topic.configs)
		s.add(degraded.topic.Name, &p, degraded.effect)
	}
	return s.report()
}
