package ondisk

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// findEarlierTopics returns the topics that existed in a controller's log at the offsets
// where the shorter logs of its peers end, keyed by offset. Every node must have a
// known MetadataLog.
//
// If a shorter log has a topic that the controller lacks, the controller has either
// deleted the topic since, or never had it. The earlier state tells the two apart.
func findEarlierTopics(controller *facts.Node, log *metalog.Log, peers []*facts.Node) map[int64][]clusterid.ID {
	controllerLog := controller.MetadataLog.Value
	topicsByOffset := map[int64][]clusterid.ID{}
	for _, peer := range peers {
		peerLog := peer.MetadataLog.Value
		offset := peerLog.EndOffset
		if _, isLoaded := topicsByOffset[offset]; isLoaded || offset >= controllerLog.EndOffset {
			continue
		}
		hasExtraTopics := len(peerLog.State.TopicsMissingFrom(controllerLog.State)) > 0
		if !hasExtraTopics {
			continue
		}

		// Damage can hide a topic, which then counts as one that the controller never had. That is
		// the safe mistake: without an entry, every missing topic would count as deleted.
		state, _, err := image.LoadSkippingDamage(log, offset)
		if err != nil {
			continue // the log no longer reaches back to the offset
		}
		// The slice is never nil, so that JSON has an empty list instead of null.
		topicsByOffset[offset] = slices.AppendSeq([]clusterid.ID{}, state.Topics.IDs())
	}
	return topicsByOffset
}
