package check

// This file connects the checks to collect.RemoteStorage. Advice that is harmless for an
// ordinary partition must not be given for one that may have records in remote storage.

import (
	"cmp"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/inspect/history"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// bestMetadata returns p.metadata, or else the newest metadata on any disk, or nil.
func (p *pass) bestMetadata() *image.Image {
	return cmp.Or(p.metadata, p.cluster.NewestMetadata())
}

// mayHaveRemoteData reports whether a partition has records in remote storage, or whether
// that is unknown. It must not be called before stageElected.
func (p *pass) mayHaveRemoteData(topicID clusterid.ID, partition int32) bool {
	if p.remote == nil {
		var dirs []*collect.Directory
		for _, n := range p.allNodes {
			dirs = append(dirs, n.facts.Directories...)
		}
		p.remote = collect.NewRemoteStorage(p.bestMetadata(), dirs)
	}
	hasData := p.remote.HasData(topicID, partition)
	return hasData.Value || !hasData.Known()
}

// dependsOnRemoteData reports whether a replica has ever held records, and its partition may
// have some in remote storage. Such a replica can consist of one empty segment.
func (p *pass) dependsOnRemoteData(r *collect.Replica) bool {
	if r.EndOffset == 0 {
		return false
	}

	topicID := r.TopicID
	if metadata := p.bestMetadata(); topicID == clusterid.Zero && metadata != nil {
		if topic := metadata.Topics.ByName(r.Topic); topic != nil {
			topicID = topic.ID // partition.metadata is missing or corrupt
		}
	}
	return p.mayHaveRemoteData(topicID, r.Partition)
}

// withRemoteData returns those of the named partitions that may have records in remote storage.
func (p *pass) withRemoteData(names []string) []string {
	metadata := p.bestMetadata()
	return sliceutil.Filter(names, func(name string) bool {
		topicName, number, isValid := history.SplitTopicPartition(name)
		if !isValid || metadata == nil {
			return false
		}
		topic := metadata.Topics.ByName(topicName)
		return topic != nil && p.mayHaveRemoteData(topic.ID, number)
	})
}

// tieredCheckpoint returns what a replica's own log-start-offset-checkpoint shows. The boolean
// is false unless the file lists the replica as a tiered one.
func (r replica) tieredCheckpoint() (collect.TieredReplica, bool) {
	return r.dir.Contents.Value.Tiering.Find(r.Replica)
}
