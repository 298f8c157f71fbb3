package dump

import (
	"math"
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// Resource types in configuration and ACL records, from Kafka's ConfigResource.Type and
// ResourceType.
const (
	configTopic  = 2
	configBroker = 4
	aclTopic     = 2
)

// topicRecordKey is the API key of TopicRecord.
var topicRecordKey = (*metadata.TopicRecord)(nil).APIKey()

// A Topic selects topics by name, ID or glob pattern. A name can stand for several IDs if
// the topic was deleted and created again.
type Topic struct {
	glob  string
	names map[string]bool        // the set of selected names
	ids   map[metadata.UUID]bool // the set of selected IDs
}

// NewTopic returns a selector for a topic name, topic ID or glob pattern. Call [LearnTopics] to
// resolve it to the names and IDs in a log.
func NewTopic(pattern string) *Topic {
	t := &Topic{glob: pattern, names: map[string]bool{pattern: true}, ids: map[metadata.UUID]bool{}}
	if id, err := clusterid.Parse(pattern); err == nil {
		t.ids[id] = true
	}
	return t
}

// HasID reports whether t has at least one topic ID, either given or found by [LearnTopics].
func (t *Topic) HasID() bool { return len(t.ids) > 0 }

// matchesName reports whether t selects the topic with the given name.
func (t *Topic) matchesName(name string) bool {
	if t.names[name] {
		return true
	}
	matches, err := path.Match(t.glob, name)
	return err == nil && matches // a malformed pattern matches nothing
}

// matchesAny reports whether t selects any of the topics with the given names or IDs.
func (t *Topic) matchesAny(names []string, ids []metadata.UUID) bool {
	return slices.ContainsFunc(names, t.matchesName) ||
		slices.ContainsFunc(ids, func(id metadata.UUID) bool { return t.ids[id] })
}

// matchesRecord reports whether rec refers to a selected topic.
func (t *Topic) matchesRecord(rec metadata.Record) bool {
	switch r := rec.(type) {
	case *metadata.TopicRecord:
		return t.ids[r.TopicId] || t.matchesName(r.Name)
	case *metadata.PartitionRecord:
		return t.ids[r.TopicId]
	case *metadata.PartitionChangeRecord:
		return t.ids[r.TopicId]
	case *metadata.RemoveTopicRecord:
		return t.ids[r.TopicId]
	case *metadata.ClearElrRecord:
		return t.matchesName(r.TopicName)
	case *metadata.ConfigRecord:
		return r.ResourceType == configTopic && t.matchesName(r.ResourceName)
	case *metadata.AccessControlEntryRecord:
		return r.ResourceType == aclTopic && t.matchesName(r.ResourceName)
	case *metadata.AccessControlRecord:
		return r.ResourceType == aclTopic && t.matchesName(r.ResourceName.String)
	}
	return false
}

// TopicSourceFiles returns the files that [LearnTopics] must read to resolve the topics in
// the records that filter selects: the newest valid snapshot before the selection, and the
// segments from there to the end of the selection. Without such a snapshot, all snapshots
// are included.
func TopicSourceFiles(log *metalog.Log, filter *Filter) []metalog.Name {
	needed := metalog.Whole()
	snapshots := log.Snapshots
	if selected := filter.Range; selected != nil {
		needed.To = selected.To
		if snapshot, offset, ok := snapshotBefore(log, selected); ok {
			needed.From = offset
			snapshots = []metalog.Name{snapshot}
		}
	}
	return append(Files(log, &Filter{Range: &needed}), snapshots...)
}

// snapshotBefore returns the newest valid snapshot before the selected range, and the
// offset at which the log continues after it. Errors are ignored, because the caller then
// reads more files and gets the same result.
func snapshotBefore(log *metalog.Log, selected *metalog.Range) (snapshot metalog.Name, offset int64, ok bool) {
	start := selected.From
	if selected.FromTime > math.MinInt64 {
		if startByTime, err := log.EndAt(selected.FromTime - 1); err == nil {
			start = max(start, startByTime)
		}
	}
	if start < 0 || log.IsTopic {
		return metalog.Name{}, 0, false
	}

	base, err := log.Start(metalog.Until(start))
	if err != nil || !base.HasSnapshot || base.Offset > start {
		return metalog.Name{}, 0, false
	}
	return base.Snapshot, base.Offset, true
}

// LearnTopics scans files for pairs of topic name and ID, and adds them to opts.TopicNames and
// opts.Filter.Topic, either of which may be nil. Damaged batches are skipped.
func LearnTopics(files []*metalog.File, opts *Options) error {
	for _, f := range files {
		end, err := f.Size()
		if err == nil && f.Name.Kind == metalog.Segment {
			end, err = opts.Filter.endPosition(f, end)
		}
		if err != nil {
			return err
		}

		scanners := make([]*topicScanner, max(1, opts.Workers))
		for i := range scanners {
			scanners[i] = &topicScanner{
				topic: opts.Filter.Topic,
				names: opts.TopicNames,
				view:  newRecordView(coordinatorTopicOf(f)),
			}
		}
		if err := metalog.Work(scanners, f.ChunksBetween(0, end, chunkSize).Next); err != nil {
			return err
		}
	}
	return nil
}

// A topicScanner is the [metalog.Work] worker of [LearnTopics].
type topicScanner struct {
	topic *Topic // nil if only the names are wanted
	names TopicNames
	found []metadata.TopicRecord // in the current chunk

	records record.Iterator
	view    recordView
}

// Work collects the topics in a chunk.
func (s *topicScanner) Work(c *metalog.Chunk) error {
	s.found = s.found[:0]
	return c.Entries(func(e *metalog.Entry) bool {
		if e.Batch.Data == nil || e.Damage != nil || e.Batch.Control() {
			return true
		}
		s.records.Start(&e.Batch.Batch, e.Batch.Data)
		s.view.batch = &e.Batch
		for s.records.Next() {
			s.view.rec = s.records.Record()
			s.collect(&s.view)
		}
		return true
	})
}

// collect keeps the topics for which r has both a name and an ID. The names are cloned
// because the chunk's memory is released before Deliver runs.
func (s *topicScanner) collect(r *recordView) {
	r.identify()
	if r.stateDecoder == nil && r.typ.Number != topicRecordKey {
		return
	}
	r.decode()

	if topic, ok := r.value.Record.(*metadata.TopicRecord); ok {
		s.add(topic.Name, topic.TopicId)
		return
	}

	// The record of a coordinator can list names and IDs in parallel.
	if r.err != nil || r.state == nil {
		return
	}
	if len(r.state.Topics) == len(r.state.TopicIDs) {
		for i, name := range r.state.Topics {
			s.add(name, r.state.TopicIDs[i])
		}
	}
}

func (s *topicScanner) add(name string, id metadata.UUID) {
	s.found = append(s.found, metadata.TopicRecord{Name: strings.Clone(name), TopicId: id})
}

// Deliver adds the collected topics to the shared maps. It always asks for more chunks.
func (s *topicScanner) Deliver() (bool, error) {
	for _, rec := range s.found {
		s.names.add(&rec)
		if s.topic != nil && s.topic.matchesRecord(&rec) {
			s.topic.ids[rec.TopicId] = true
			s.topic.names[rec.Name] = true
		}
	}
	return true, nil
}
