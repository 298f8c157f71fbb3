package ondisk

import (
	"errors"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// unknownTopicIDs returns the IDs of the topics that have a replica in one of the
// directories but do not exist in state.
func unknownTopicIDs(dirs []*facts.Directory, state *image.Image) map[clusterid.ID]bool {
	unknown := map[clusterid.ID]bool{}
	for _, dir := range dirs {
		if !dir.Contents.Known() {
			continue
		}
		for id := range dir.Contents.Value.Replicas.TopicIDs() {
			if id != clusterid.Zero && state.Topics.ByID(id) == nil {
				unknown[id] = true
			}
		}
	}
	return unknown
}

// FindDeletedTopics returns the candidates for which the log has a RemoveTopicRecord. It
// searches all segments, because a snapshot does not record deletions.
func FindDeletedTopics(log *metalog.Log, candidates map[clusterid.ID]bool) ([]clusterid.ID, error) {
	if len(candidates) == 0 || len(log.Segments) == 0 {
		return nil, nil
	}

	var deleted []clusterid.ID
	span := metalog.Span{
		From:  log.Segments[0].Offset,
		To:    metalog.End,
		Known: true,
		Skip:  metadata.IsValidPartitionRecord,
	}
	for record, err := range log.Records(span, metalog.SkipNoOps()) {
		if _, isCorrupt := errors.AsType[*metalog.Damage](err); isCorrupt {
			continue // reported by verify
		}
		if err != nil {
			return nil, err
		}
		if removal, ok := record.Record.(*metadata.RemoveTopicRecord); ok && candidates[removal.TopicId] {
			deleted = append(deleted, removal.TopicId)
		}
	}
	return deleted, nil
}
