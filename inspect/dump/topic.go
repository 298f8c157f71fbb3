package dump

import (
	"math"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// Resource types of configurations and ACLs (org.apache.kafka.common.config.ConfigResource.Type,
// org.apache.kafka.common.resource.ResourceType).
const (
	configTopic  = 2
	configBroker = 4
	aclTopic     = 2
)

// Topic are the topics that a text means, also several of the same name one after the other.
type Topic struct {
	glob  string
	names map[string]bool
	ids   map[metadata.UUID]bool
}

// NewTopic returns the topics given by name, by ID, or by a glob. [Learn] makes names and IDs known from the log.
func NewTopic(text string) *Topic {
	t := &Topic{glob: text, names: map[string]bool{text: true}, ids: map[metadata.UUID]bool{}}
	if id, err := clusterid.Parse(text); err == nil {
		t.ids[id] = true
	}
	return t
}

// named reports whether a name is one of a topic that is meant.
func (t *Topic) named(name string) bool {
	match, err := path.Match(t.glob, name)
	return t.names[name] || match && err == nil
}

// Known reports whether an ID of the topic was found in the log.
func (t *Topic) Known() bool { return len(t.ids) > 0 }

func (t *Topic) concerns(rec metadata.Record) bool {
	switch r := rec.(type) {
	case *metadata.TopicRecord:
		return t.ids[r.TopicId] || t.named(r.Name)
	case *metadata.PartitionRecord:
		return t.ids[r.TopicId]
	case *metadata.PartitionChangeRecord:
		return t.ids[r.TopicId]
	case *metadata.RemoveTopicRecord:
		return t.ids[r.TopicId]
	case *metadata.ClearElrRecord:
		return t.named(r.TopicName)
	case *metadata.ConfigRecord:
		return r.ResourceType == configTopic && t.named(r.ResourceName)
	case *metadata.AccessControlEntryRecord:
		return r.ResourceType == aclTopic && t.named(r.ResourceName)
	case *metadata.AccessControlRecord:
		return r.ResourceType == aclTopic && t.named(r.ResourceName.String)
	}
	return false
}

func concernsPartition(rec metadata.Record, partition int32) bool {
	switch r := rec.(type) {
	case *metadata.PartitionRecord:
		return r.PartitionId == partition
	case *metadata.PartitionChangeRecord:
		return r.PartitionId == partition
	}
	return false
}

func concernsBroker(rec metadata.Record, id int32) bool {
	has := func(lists ...[]int32) bool {
		return slices.ContainsFunc(lists, func(list []int32) bool { return slices.Contains(list, id) })
	}
	switch r := rec.(type) {
	case *metadata.RegisterBrokerRecord:
		return r.BrokerId == id
	case *metadata.UnregisterBrokerRecord:
		return r.BrokerId == id
	case *metadata.FenceBrokerRecord:
		return r.Id == id
	case *metadata.UnfenceBrokerRecord:
		return r.Id == id
	case *metadata.BrokerRegistrationChangeRecord:
		return r.BrokerId == id
	case *metadata.ProducerIdsRecord:
		return r.BrokerId == id
	case *metadata.ConfigRecord:
		return r.ResourceType == configBroker && r.ResourceName == strconv.Itoa(int(id))
	case *metadata.PartitionRecord:
		return r.Leader == id || has(r.Replicas, r.Isr, r.RemovingReplicas, r.AddingReplicas, r.EligibleLeaderReplicas, r.LastKnownElr)
	case *metadata.PartitionChangeRecord:
		return r.Leader == id || has(r.Replicas, r.Isr, r.RemovingReplicas, r.AddingReplicas, r.EligibleLeaderReplicas, r.LastKnownElr)
	}
	return false
}

func concernsUser(rec metadata.Record, user string) bool {
	principal := "User:" + user
	switch r := rec.(type) {
	case *metadata.UserScramCredentialRecord:
		return r.Name == user
	case *metadata.RemoveUserScramCredentialRecord:
		return r.Name == user
	case *metadata.DelegationTokenRecord:
		return r.Owner == principal || r.Requester == principal || slices.Contains(r.Renewers, principal)
	case *metadata.AccessControlEntryRecord:
		return r.Principal == principal
	case *metadata.AccessControlRecord:
		return r.Principal == principal
	case *metadata.ClientQuotaRecord:
		return slices.ContainsFunc(r.Entity, func(e metadata.QuotaEntity) bool {
			return e.EntityType == "user" && e.EntityName.Valid && e.EntityName.String == user
		})
	}
	return false
}

// Naming returns the files of a log that have the names and IDs of the topics that what is selected can be about: the newest valid snapshot before
// it, and the segments from there to its end.
func Naming(log *metalog.Log, filter *Filter) []metalog.Name {
	from, within := int64(-1), metalog.Whole()
	if r := filter.Range; r != nil {
		from, within.To = r.From, r.To
		if r.FromTime > math.MinInt64 {
			if at, err := log.EndAt(r.FromTime - 1); err == nil {
				from = max(from, at)
			}
		}
	}
	if from >= 0 && !log.OfTopic {
		if base, err := log.Start(metalog.Until(from)); err == nil && base.HasSnapshot && base.Offset <= from {
			within.From = base.Offset
			return append(Files(log, &Filter{Range: &within}), base.Snapshot)
		}
	}
	return append(Files(log, &Filter{Range: &within}), log.Snapshots...)
}

// Learn looks through the files for the TopicRecords of a topic, so that records that name it by ID alone are recognised.
// Damage is skipped. Of a metadata log only TopicRecords are decoded.
func Learn(files []*metalog.File, opts *Options) error {
	for _, f := range files {
		end, err := f.Size()
		if err == nil && f.Name.Kind == metalog.Segment {
			end, err = opts.Filter.end(f, end)
		}
		if err != nil {
			return err
		}
		learners := make([]*learner, max(1, opts.Workers))
		for i := range learners {
			learners[i] = &learner{topic: opts.Filter.Topic, names: opts.TopicNames, row: newRow(topicOf(f))}
		}
		if err := metalog.Work(learners, f.ChunksBetween(0, end, chunkSize).Next); err != nil {
			return err
		}
	}
	return nil
}

// learner finds TopicRecords.
type learner struct {
	topic *Topic // nil if only the names are wanted
	names TopicNames
	found []metadata.TopicRecord

	it  record.Iterator
	row row
}

// Work collects the TopicRecords of a chunk.
func (l *learner) Work(c *metalog.Chunk) error {
	l.found = l.found[:0]
	return c.Entries(func(e *metalog.Entry) bool {
		if e.Batch.Data == nil || e.Damage != nil || e.Batch.Control() {
			return true
		}
		l.it.Start(&e.Batch.Batch, e.Batch.Data)
		l.row.batch = &e.Batch
		for l.it.Next() {
			l.row.rec = l.it.Record()
			l.look(&l.row)
		}
		return true
	})
}

// look keeps the names and IDs of topics that a record has both of. The names are copied, as the chunk is given back before Deliver.
func (l *learner) look(r *row) {
	if r.identify(); r.topic == nil && r.typ.Number != topicRecord {
		return
	}
	r.decode()
	if t, ok := r.value.Record.(*metadata.TopicRecord); ok {
		l.found = append(l.found, metadata.TopicRecord{Name: strings.Clone(t.Name), TopicId: t.TopicId})
	} else if s := r.state; r.err == nil && s != nil && len(s.Topics) == len(s.TopicIDs) {
		for i, name := range s.Topics {
			l.found = append(l.found, metadata.TopicRecord{Name: strings.Clone(name), TopicId: s.TopicIDs[i]})
		}
	}
}

// topicRecord is the API key of TopicRecord.
var topicRecord = (*metadata.TopicRecord)(nil).APIKey()

// Deliver learns from what was found the ID that belongs to a name, or the name that belongs to an ID.
func (l *learner) Deliver() (bool, error) {
	for _, rec := range l.found {
		l.names.add(&rec)
		if t := l.topic; t != nil && (t.named(rec.Name) || t.ids[rec.TopicId]) {
			t.ids[rec.TopicId], t.names[rec.Name] = true, true
		}
	}
	return true, nil
}
