// This file checks the replicas whose partition.metadata is missing or corrupt. They have
// no topic ID, so they cannot be ranked with the other replicas, but they can hold records.

package reconcile

import (
	"fmt"
	"path"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// unidentifiedReplica is a replica without a topic ID.
type unidentifiedReplica struct {
	name  string // of the replica's directory
	topic string
	end   Position
	dir   *examinedDirectory
}

// newUnidentifiedReplica copies what is needed of a replica, so that its list can be released.
func newUnidentifiedReplica(replica *facts.Replica, dir *examinedDirectory) unidentifiedReplica {
	return unidentifiedReplica{
		name:  strings.Clone(replica.Name),
		topic: strings.Clone(replica.Topic),
		end:   PositionOf(replica),
		dir:   dir,
	}
}

// checkTopicIDs returns an error if a replica without a topic ID is ahead of every replica
// that has one. Kafka would not serve that replica, so its extra records would be lost.
func (c *cluster) checkTopicIDs() error {
	if len(c.index.unidentified) == 0 {
		return nil // Avoid loading the directories again.
	}
	bestEnds, err := c.findIdentifiedEnds()
	if err != nil {
		return err
	}

	for _, replica := range c.index.unidentified {
		topic := c.in.Metadata.Topics.ByName(replica.topic)
		isTopicDeleted := topic == nil && c.in.MetadataIsComplete
		best, hasIdentified := bestEnds[replica.name]
		isRedundant := hasIdentified && best.Compare(replica.end) >= 0
		if !isTopicDeleted && !isRedundant {
			return missingTopicIDError(replica, topic)
		}
	}
	return nil
}

// missingTopicIDError explains how to repair a replica without a topic ID. topic is nil if
// the metadata has no topic of the replica's name.
func missingTopicIDError(replica unidentifiedReplica, topic *image.Topic) error {
	hint := "copy partition.metadata from another partition of the same topic into that directory"
	if topic != nil {
		hint = fmt.Sprintf(`write the lines "version: 0" and "topic_id: %s" to its partition.metadata`, topic.ID)
	}
	return fault.New(fault.Conflict,
		hint+", or move the directory away if you do not need its records; then create the plan again",
		"%s on broker %d has records that no other replica has, but its partition.metadata is missing or corrupt",
		path.Join(replica.dir.Path, replica.name), replica.dir.brokerID)
}

// findIdentifiedEnds maps the directory name of an unidentified replica to the end of the
// most up-to-date replica that has the same name and a topic ID, if there is one.
func (c *cluster) findIdentifiedEnds() (map[string]Position, error) {
	wantedNames := map[string]bool{}
	for _, replica := range c.index.unidentified {
		wantedNames[replica.name] = true
	}

	bestEnds := map[string]Position{}
	for _, dir := range c.index.directories {
		loaded, err := dir.Load()
		if err != nil {
			return nil, err
		}
		for replica := range loaded.Contents.Value.Replicas.All() {
			if !wantedNames[replica.Name] || replica.TopicID == clusterid.Zero {
				continue
			}
			end := PositionOf(&replica)
			if best, exists := bestEnds[replica.Name]; !exists || end.Compare(best) > 0 {
				bestEnds[strings.Clone(replica.Name)] = end
			}
		}
	}
	return bestEnds, nil
}
