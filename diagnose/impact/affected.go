package impact

import (
	"slices"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// An Affected is a partition that is degraded or offline in the current state. A large outage has
// a million of them, so it has only the effect. [Damage.Details] has the rest.
type Affected struct {
	Topic     *image.Topic
	Partition int32
	Effect    Effect
}

// TopicPartition identifies the partition.
func (a Affected) TopicPartition() metadata.TopicPartition {
	return metadata.TopicPartition{Topic: a.Topic.Name, Partition: a.Partition}
}

// State returns what the metadata has about the partition.
func (a Affected) State() image.Partition {
	state, _ := a.Topic.Partition(a.Partition)
	return state
}

// Damage describes the partitions that are degraded or offline in the current state. It is not safe for
// concurrent use.
type Damage struct {
	// Partitions has the worst first, and is otherwise sorted by name. A partition without a leader
	// counts as offline even if the controller could elect one. Such partitions precede all others.
	Partitions []Affected

	now *scenario // no node is stopped
}

// CurrentDamage finds the partitions that are degraded or offline in the current state.
func (c *Cluster) CurrentDamage() *Damage {
	now := c.newScenario()
	candidates := c.State.Topics.Unsettled()
	if len(c.State.UncappedBrokers()) > 0 {
		candidates = c.State.Topics.All()
	}

	var electable []Affected
	var byEffect [Offline + 1][]Affected
	for topic, p := range candidates {
		if !p.Offline() && !now.configs.IsShortOfReplicas(topic.Name, &p) {
			continue
		}
		switch effect := now.predict(topic.Name, &p).Effect; {
		case p.Offline() && effect != Offline:
			electable = append(electable, Affected{Topic: topic, Partition: p.ID, Effect: Offline})
		case effect != None:
			byEffect[effect] = append(byEffect[effect], Affected{Topic: topic, Partition: p.ID, Effect: effect})
		}
	}

	slices.Reverse(byEffect[:])
	worstFirst := append([][]Affected{electable}, byEffect[:]...)
	return &Damage{Partitions: slices.Concat(worstFirst...), now: now}
}

// Count returns the number of partitions with an effect.
func (d *Damage) Count(effect Effect) int {
	count := 0
	for _, affected := range d.Partitions {
		if affected.Effect == effect {
			count++
		}
	}
	return count
}

// Details returns the full description of one of d.Partitions.
func (d *Damage) Details(affected Affected) Partition {
	state := affected.State()
	details := d.now.predict(affected.Topic.Name, &state)
	if details.Effect != affected.Effect {
		// The prediction assumes an election that has not taken place.
		return Partition{Topic: details.Topic, Partition: details.Partition, Effect: Offline, Leader: image.NoLeader}
	}
	return details
}
