package check

import (
	"cmp"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/diagnose/check/replicadiff"
	"github.com/kraftctl/kraftctl/inspect/selector"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// BestMetadata returns p.Metadata, or else the newest metadata on any disk, or nil.
func (p *Pass) BestMetadata() *image.Image {
	return cmp.Or(p.Metadata, p.Cluster.NewestMetadata())
}

// MayHaveRemoteData reports whether a partition has records in remote storage, or whether
// that is unknown. It must not be called before the election.
func (p *Pass) MayHaveRemoteData(topicID clusterid.ID, partition int32) bool {
	if p.remote == nil {
		var dirs []*facts.Directory
		for _, n := range p.AllNodes {
			dirs = append(dirs, n.Facts.Directories...)
		}
		p.remote = facts.NewRemoteStorage(p.BestMetadata(), dirs)
	}
	hasData := p.remote.HasData(topicID, partition)
	return hasData.Value || !hasData.Known()
}

// AdviceBasis returns metadata together with what the advice about its partitions must know.
// isLive tells whether metadata comes from the running cluster. A broker's view never counts as live.
func (p *Pass) AdviceBasis(metadata *image.Image, isLive bool) replicadiff.Cluster {
	files := sliceutil.Map(p.GivenNodes, func(n *Node) func(string) (string, bool) { return n.ExplicitValue })
	return replicadiff.Cluster{
		DisklessTopics: metadata.DisklessTopics(files...),
		Metadata:       metadata,
		IsLive:         isLive && p.Cluster.BrokerView == nil,
		Quorum:         p.Census.Status,
		EndOf:          p.replicaEnd,
		MayHaveRemoteData: func(topic *image.Topic, partition int32) bool {
			// metadata can be newer than the metadata that MayHaveRemoteData reads.
			return facts.HasRemoteStorageEnabled(metadata, topic.Name) || p.MayHaveRemoteData(topic.ID, partition)
		},
	}
}

// DependsOnRemoteData reports whether a replica has ever held records, and its partition may
// have some in remote storage. Such a replica can consist of one empty segment.
func (p *Pass) DependsOnRemoteData(r *facts.Replica) bool {
	if r.EndOffset == 0 {
		return false
	}

	topicID := r.TopicID
	if metadata := p.BestMetadata(); topicID == clusterid.Zero && metadata != nil {
		if topic := metadata.Topics.ByName(r.Topic); topic != nil {
			topicID = topic.ID // partition.metadata is missing or corrupt
		}
	}
	return p.MayHaveRemoteData(topicID, r.Partition)
}

// WithRemoteData returns those of the named partitions that may have records in remote storage.
func (p *Pass) WithRemoteData(names []string) []string {
	metadata := p.BestMetadata()
	return sliceutil.Filter(names, func(name string) bool {
		topicName, number, isValid := selector.SplitTopicPartition(name)
		if !isValid || metadata == nil {
			return false
		}
		topic := metadata.Topics.ByName(topicName)
		return topic != nil && p.MayHaveRemoteData(topic.ID, number)
	})
}

// TieredCheckpoint returns what a replica's own log-start-offset-checkpoint shows. The boolean
// is false unless the file lists the replica as a tiered one.
func (r StoredReplica) TieredCheckpoint() (facts.TieredReplica, bool) {
	return r.Dir.Contents.Value.Tiering.Find(&r.Replica)
}
