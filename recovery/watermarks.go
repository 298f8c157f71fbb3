package recovery

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/recovery/reconcile"
)

// HighWatermarks maps a topic name to an offset for each partition number: the highest that a running
// broker had checkpointed as committed, or -1. The log of such a broker has no final end, but must never
// end before that offset.
type HighWatermarks map[string][]int64

const noWatermark = -1

// Find returns the high watermark of a partition.
func (w HighWatermarks) Find(topic string, number int32) (offset int64, isKnown bool) {
	if number < 0 || int(number) >= len(w[topic]) {
		return noWatermark, false
	}
	return w[topic][number], w[topic][number] != noWatermark
}

// readHighWatermarks returns the high watermarks on the running brokers, except for those of the
// partitions whose loss the operator has to accept.
func readHighWatermarks(
	state *image.Image, data *TopicData, inventories []reconcile.Inventory,
) (HighWatermarks, error) {
	adoptedCounts := map[clusterid.ID]int{}
	for _, adoption := range data.Adoptions {
		id, _ := clusterid.Parse(adoption.TopicID) // it was formatted from an ID
		adoptedCounts[id] = adoption.Count
	}

	watermarks := HighWatermarks{}
	for _, inventory := range inventories {
		if !inventory.Running {
			continue
		}
		for _, dir := range inventory.Directories {
			loaded, err := dir.Load()
			if err != nil {
				return nil, err
			}
			for replica := range loaded.Contents.Value.Replicas.All() {
				count := adoptedCounts[replica.TopicID]
				if topic := state.Topics.ByID(replica.TopicID); topic != nil {
					count = max(count, topic.Len())
				}

				// After a power failure, the checkpoint can be ahead of the log.
				watermarks.raise(replica.Topic, replica.Partition, count, min(replica.HighWatermark, replica.EndOffset))
			}
		}
	}
	if len(watermarks) == 0 {
		return nil, nil
	}

	for _, loss := range data.Losses {
		if !loss.RequiresConsent || loss.Cause.KeepsLogEnd() {
			continue
		}
		for _, name := range loss.Partitions {
			topic, number, _ := splitPartitionName(name)
			if _, isKnown := watermarks.Find(topic, number); isKnown {
				watermarks[topic][number] = noWatermark
			}
		}
	}
	return watermarks, nil
}

// raise ignores a partition that is not among the count partitions of the recovered topic.
func (w HighWatermarks) raise(topic string, number int32, count int, offset int64) {
	if number < 0 || int(number) >= count {
		return
	}
	offsets := w[topic]
	if len(offsets) < count {
		offsets = slices.Repeat([]int64{noWatermark}, count)
		w[strings.Clone(topic)] = offsets // the name must not keep the list of replicas in memory
	}
	offsets[number] = max(offsets[number], offset)
}
