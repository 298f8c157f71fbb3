package impact

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// reasonsToWait describes the reassignments in progress, the nodes in inService that are
// down, and the replicas that are out of sync. It returns nil if there are none.
func (c *Cluster) reasonsToWait(inService []Step) []string {
	lag := c.findLaggingReplicas()

	var reasons []string
	if len(lag.moving) > 0 {
		reasons = append(reasons, fmt.Sprintf("a reassignment is still copying %s (%s) to %s",
			text.Count(len(lag.moving), "partition"), text.JoinFirstTen(lag.moving),
			text.Nodes("broker", sliceutil.SortedKeys(lag.receivers))))
	}
	for _, id := range c.Silent {
		isInService := slices.ContainsFunc(inService, func(s Step) bool { return s.Node == id })
		hasLaggingReplicas := lag.outOfSync[id] > 0 // such a broker is reported below
		if isInService && !hasLaggingReplicas {
			reasons = append(reasons,
				fmt.Sprintf("node %d is down or is not fetching metadata from the active controller", id))
		}
	}
	for _, id := range sliceutil.SortedKeys(lag.outOfSync) {
		reasons = append(reasons,
			fmt.Sprintf("broker %d is not in the ISR of %s", id, text.Count(lag.outOfSync[id], "partition")))
	}
	return reasons
}

// laggingReplicas summarizes the replicas that are not in their partition's ISR.
type laggingReplicas struct {
	moving    []string       // the partitions that a reassignment is still copying
	receivers map[int32]bool // the brokers to which those partitions are being copied
	outOfSync map[int32]int  // the number of all other lagging replicas, by broker
}

// findLaggingReplicas finds the replicas outside an ISR. It distinguishes the new replicas
// of a reassignment from replicas that have fallen behind.
func (c *Cluster) findLaggingReplicas() laggingReplicas {
	lag := laggingReplicas{receivers: map[int32]bool{}, outOfSync: map[int32]int{}}
	for topic, p := range c.State.Topics.Unsettled() {
		isMoving := false
		for _, id := range p.Replicas {
			if slices.Contains(p.ISR, id) {
				continue
			}
			if slices.Contains(p.Adding, id) {
				isMoving = true
				lag.receivers[id] = true
			} else {
				lag.outOfSync[id]++
			}
		}
		if isMoving {
			lag.moving = append(lag.moving, metadata.PartitionName(topic.Name, p.ID))
		}
	}
	return lag
}
