package ondisk

import (
	"maps"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/recoveryepoch"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// explainStrayTopics sets [facts.Node.UnrecordedTopics] and [facts.Node.DeletedStrayTopics]. log is the
// node's metadata log, or nil.
//
// A broker also marks a replica as stray if its topic was deleted while the broker was down. The
// broker has then fetched the records of that topic, unless it was sent a snapshot instead.
func explainStrayTopics(node *facts.Node, log *metalog.Log) {
	strays := strayTopicIDs(node.Directories)
	if len(strays) == 0 || log == nil || len(log.Segments) == 0 {
		return
	}

	unrecorded := maps.Clone(strays)
	isComplete := log.Segments[0].Offset == 0
	hasRecords := false
	span := metalog.Span{
		From:  log.Segments[0].Offset,
		To:    metalog.End,
		Known: true,
		Skip:  metadata.IsValidPartitionRecord,
	}
	for r, err := range log.Records(span, metalog.SkipNoOps()) {
		if err != nil {
			return // the unreadable part may have the topics
		}
		switch record := r.Record.(type) {
		case *metadata.TopicRecord:
			delete(unrecorded, record.TopicId)
		case *metadata.RemoveTopicRecord:
			// A recovery removes a topic to restore another with its name, which no operator has asked for.
			if strays[record.TopicId] && !recoveryepoch.IsSeed(r.Epoch) {
				node.DeletedStrayTopics = append(node.DeletedStrayTopics, record.TopicId)
			}
		case *metadata.ZkMigrationStateRecord:
			if record.ZkMigrationState != 0 {
				isComplete = false // the topics may have been deleted in ZooKeeper
			}
		}
		hasRecords = true
	}
	if isComplete && hasRecords {
		node.UnrecordedTopics = slices.SortedFunc(maps.Keys(unrecorded), func(a, b clusterid.ID) int {
			return slices.Compare(a[:], b[:])
		})
	}
}

// strayTopicIDs returns the set of the topic IDs of the stray replicas in dirs.
func strayTopicIDs(dirs []*facts.Directory) map[clusterid.ID]bool {
	ids := map[clusterid.ID]bool{}
	for _, dir := range dirs {
		if !dir.Contents.Known() {
			continue
		}
		for _, replica := range dir.Contents.Value.Inactive {
			if replica.TopicID != clusterid.Zero && replica.TopicID != metalog.TopicID {
				ids[replica.TopicID] = true
			}
		}
	}
	return ids
}
