package early

import (
	"maps"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A Handover has the facts that remain true from one [metalog.Stretch] to the next, whatever is missing
// between them: a topic keeps its name, and an epoch has one leader. The zero value has no facts.
type Handover struct {
	names  map[metadata.UUID]string
	leader *image.Leader // nil after PassLeader
}

// Collect adds the facts of a replay that has ended with img. records is nil unless it was early.
func (h *Handover) Collect(img *image.Image, records *metalog.EarlyRecords) {
	if h.names == nil {
		h.names = map[metadata.UUID]string{}
	}
	if records != nil {
		maps.Copy(h.names, records.TopicNames)
	}
	for id := range img.Topics.IDs() {
		h.names[id] = img.Topics.ByID(id).Name
	}
	h.leader = new(img.Leader)
}

// PassNames adds the collected names to records.
func (h *Handover) PassNames(records *metalog.EarlyRecords) { maps.Copy(records.TopicNames, h.names) }

// PassLeader sets the leader in the state of builder, if r is the first record of the next replay and
// continues the leader's epoch. A snapshot does not record the leader.
func (h *Handover) PassLeader(builder *image.Builder, r *metalog.Record) {
	if h.leader == nil {
		return
	}
	epoch := r.Epoch
	if r.InSnapshot() {
		epoch = r.File.Name.Epoch
	}
	if epoch == h.leader.Epoch {
		builder.Image().Leader = *h.leader
	}
	h.leader = nil
}
