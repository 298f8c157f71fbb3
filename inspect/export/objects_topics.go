package export

import (
	"slices"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/coordinator"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// This file builds the documents for topics.

// topic is the document for a topic, including its configuration and replica assignment.
type topic struct {
	header
	Metadata struct {
		Name string `json:"name"`
		ID   string `json:"id"`
	} `json:"metadata"`
	Spec struct {
		Partitions        int  `json:"partitions"`
		ReplicationFactor int  `json:"replicationFactor"`
		Internal          bool `json:"internal"`
		configs
		Assignment []placement `json:"assignment"`
	} `json:"spec"`
}

// placement holds the replicas of a partition. Adding and Removing are set only during a
// reassignment.
type placement struct {
	Partition int32   `json:"partition"`
	Replicas  []int32 `json:"replicas"`
	Adding    []int32 `json:"adding,omitempty"`
	Removing  []int32 `json:"removing,omitempty"`
}

func (p placement) isReassigning() bool {
	return len(p.Adding) > 0 || len(p.Removing) > 0
}

// targetReplicas returns the replicas that remain once any reassignment has completed.
func (p placement) targetReplicas() []int32 {
	if len(p.Removing) == 0 {
		return p.Replicas
	}
	return sliceutil.Reject(p.Replicas, func(id int32) bool { return slices.Contains(p.Removing, id) })
}

// visitTopics yields the topics in opts.Topics, or all topics if that list is nil.
func visitTopics(img *image.Image, opts *Options, yield func(object)) {
	names := opts.Topics
	if names == nil {
		names = img.Topics.Names()
	}

	// All topics reuse one document. Fewer allocations mean fewer garbage collections, each
	// of which has to scan the whole image.
	doc := &topic{header: newHeader(KindTopic)}
	doc.Spec.Assignment = []placement{}
	for _, name := range names {
		t := img.Topics.ByName(name)
		doc.Metadata.Name = name
		doc.Metadata.ID = t.ID.String()
		doc.Spec.Partitions = t.Len()
		doc.Spec.Internal = coordinator.IsInternalTopic(name)
		doc.Spec.configs = configsOf(img, image.Resource{Type: image.TopicConfig, Name: name}, opts)

		doc.Spec.Assignment = doc.Spec.Assignment[:0]
		for p := range t.Partitions() {
			entry := placement{Partition: p.ID, Replicas: p.Replicas, Adding: p.Adding, Removing: p.Removing}
			if entry.Replicas == nil {
				entry.Replicas = []int32{} // encoded as [] instead of null
			}
			doc.Spec.Assignment = append(doc.Spec.Assignment, entry)
		}
		doc.Spec.ReplicationFactor = commonReplicationFactor(t)
		yield(doc)
	}
}

// commonReplicationFactor returns the most frequent replication factor in t, or 0 if
// there are no partitions. In a tie, the number that reached that frequency first wins.
func commonReplicationFactor(t *image.Topic) int {
	counts := map[int]int{}
	mostCommon := 0
	for p := range t.Partitions() {
		factor := p.ReplicationFactor()
		counts[factor]++
		if counts[factor] > counts[mostCommon] {
			mostCommon = factor
		}
	}
	return mostCommon
}
