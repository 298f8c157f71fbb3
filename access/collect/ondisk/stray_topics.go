package ondisk

import (
	"maps"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// findUnrecordedTopics returns [facts.Node.UnrecordedTopics]. log is the node's metadata log, or nil.
//
// A broker also marks a replica as stray if its topic was deleted while the broker was down. The
// broker has then fetched the records of that topic, unless it was sent a snapshot instead.
func findUnrecordedTopics(log *metalog.Log, dirs []*facts.Directory) []clusterid.ID {
	strays := strayTopicIDs(dirs)
	if len(strays) == 0 || log == nil || len(log.Segments) == 0 || log.Segments[0].Offset > 0 {
		return nil
	}

	hasRecords := false
	span := metalog.Span{To: metalog.End, Known: true, Skip: metadata.IsValidPartitionRecord}
	for r, err := range log.Records(span, metalog.SkipNoOps()) {
		if err != nil {
			return nil // the unreadable part may have the topics
		}
		switch record := r.Record.(type) {
		case *metadata.TopicRecord:
			delete(strays, record.TopicId)
		case *metadata.ZkMigrationStateRecord:
			if record.ZkMigrationState != 0 {
				return nil // the topics may have been deleted in ZooKeeper
			}
		}
		hasRecords = true
	}
	if !hasRecords {
		return nil
	}
	return slices.SortedFunc(maps.Keys(strays), func(a, b clusterid.ID) int { return slices.Compare(a[:], b[:]) })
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
