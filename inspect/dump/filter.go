package dump

import (
	"regexp"
	"slices"

	"github.com/kraftctl/kraftctl/inspect/selector"
	"github.com/kraftctl/kraftctl/kraft/coordinator"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// A Filter selects the records that meet all its conditions. A nil or empty field sets no
// condition, so the zero value selects every record.
type Filter struct {
	Range *metalog.Range // offsets and times
	Epoch *int32         // the leader epoch of the batch
	Types *TypeSet

	// These fields select records by the entity that they refer to; see [LearnTopics].
	selector.Selection
	Group string // a consumer, share or streams group in a coordinator's topic

	Grep  *regexp.Regexp // must match the printed line
	Query *Query         // runs on the record's JSON object

	keepsLearning bool // [Filter.learn] sees each record, because the log is still growing

	// decodesAll disables [Filter.topicIDsFor] and the partition cache, so that tests can compare
	// the results.
	decodesAll bool
}

// topicRecordKey is the API key of TopicRecord.
var topicRecordKey = (*metadata.TopicRecord)(nil).APIKey()

// NeedsLearning reports whether f selects all its records only after a call of [LearnTopics].
func (f *Filter) NeedsLearning() bool { return f.Topic != nil || f.User != "" || f.Broker != nil }

// learn does the work of [LearnTopics] for the record in r. It must be called before the conditions
// are checked, because they may hide that record.
func (f *Filter) learn(r *recordView) {
	if !f.learnsFrom(r.typ.Number) || !r.isIntactMetadata(metalog.RecordType{Number: r.typ.Number}) {
		return
	}
	r.decode()
	if r.err != nil {
		return
	}

	if f.Topic != nil {
		f.Topic.LearnRecord(r.value.Record, r.logPosition())
	}
	f.Removals.Add(selector.CloneRemovable(r.value.Record))
	if sighting, ok := f.sightBroker(r); ok {
		f.Broker.Learn(sighting)
	}
}

// learnsFrom reports whether [LearnTopics] needs the metadata records with the given API key.
func (f *Filter) learnsFrom(apiKey int16) bool {
	switch {
	case selector.HasSightings(apiKey):
		return f.Broker != nil
	case selector.IsRemovable(apiKey):
		return f.Topic != nil || f.User != ""
	case apiKey == (*metadata.RemoveTopicRecord)(nil).APIKey():
		return f.Topic != nil
	}
	return apiKey == topicRecordKey
}

// logPosition returns the position of a record of the metadata log.
func (r *recordView) logPosition() selector.Position {
	if r.isInSnapshot() {
		return selector.Position{Offset: r.batch.File.Name.Offset, InSnapshot: true}
	}
	return selector.Position{Offset: r.batch.Offset(r.rec)}
}

// sightBroker returns what the decoded record in r shows about the replicas of the selected broker.
func (f *Filter) sightBroker(r *recordView) (selector.Sighting, bool) {
	switch {
	case f.Broker == nil:
		return selector.Sighting{}, false
	case r.isInSnapshot():
		return f.Broker.SightInSnapshot(r.value.Record, r.batch.File.Name.Offset)
	}
	return f.Broker.Sight(r.value.Record, r.batch.Offset(r.rec))
}

// topicIDsFor returns the filter that rejects records of the batch in r without decoding them, or nil
// if there is none.
func (f *Filter) topicIDsFor(r *recordView) *metadata.TopicFilter {
	hasMetadataRecords := r.stateDecoder == nil && !r.batch.Control()
	if f.Topic == nil || f.decodesAll || !hasMetadataRecords {
		return nil
	}
	return f.Topic.IDs()
}

// selectsRecords reports whether f can select some records of a batch and reject others.
func (f *Filter) selectsRecords() bool {
	return f.Range != nil || f.Types != nil || f.needsContent()
}

// needsContent reports whether f depends on a record's fields or printed form.
func (f *Filter) needsContent() bool {
	return f.needsFields() || f.Grep != nil || f.Query != nil
}

// needsFields reports whether f depends on the decoded fields of a record.
func (f *Filter) needsFields() bool {
	return !f.IsAll() || f.Group != ""
}

// matchesBatch reports whether the batch header allows any of its records to match.
func (f *Filter) matchesBatch(b *metalog.Batch) bool {
	if f.Epoch != nil && b.LeaderEpoch != *f.Epoch {
		return false
	}
	if f.Range == nil {
		return true
	}
	isBeforeRange := b.LastOffset() < f.Range.From || b.MaxTimestamp < f.Range.FromTime
	return !isBeforeRange && b.BaseOffset <= f.Range.To && !isNewerThan(b, f.Range.ToTime)
}

// isNewerThan reports whether all records of b are newer than timestamp.
func isNewerThan(b *metalog.Batch, timestamp int64) bool {
	// With LogAppendTime, the base timestamp is not the time of any record.
	if b.LogAppendTime() || b.BaseTimestamp <= timestamp {
		return false
	}
	if b.BaseOffset == b.LastOffset() {
		return true
	}

	// The header has no minimum, and the first record need not be the oldest.
	var records record.Iterator
	records.Decompressor.Limit = b.File.DecompressionLimit()
	records.Start(&b.Batch, b.Data)
	for records.Next() {
		if b.Timestamp(records.Record()) <= timestamp {
			return false
		}
	}
	return true
}

// matchesHeader checks the conditions that do not require decoding the record.
func (f *Filter) matchesHeader(r *recordView) bool {
	if f.Range != nil && !f.Range.Contains(r.batch.Offset(r.rec), r.batch.Timestamp(r.rec)) {
		return false
	}
	if r.stateDecoder != nil {
		return true // the type of a coordinator's record is known only after decoding
	}
	return f.Types == nil || f.Types.hasRecord(r.typ)
}

// matchesFields checks the conditions on the fields of a decoded record.
func (f *Filter) matchesFields(r *recordView) bool {
	if r.stateDecoder != nil {
		return f.matchesCoordinatorRecord(r.state)
	}
	if !f.needsFields() {
		return true
	}

	rec := r.value.Record
	if rec == nil {
		return false // a control record, or one that cannot be decoded
	}
	if f.Group != "" {
		return false // no metadata record refers to a group
	}

	if r.isInSnapshot() {
		return f.MatchesInSnapshot(rec, r.batch.File.Name.Offset)
	}
	return f.MatchesRecord(rec, r.batch.Offset(r.rec))
}

// matchesCoordinatorRecord checks a record of a coordinator's topic, such as
// __consumer_offsets. rec is nil for a control record.
func (f *Filter) matchesCoordinatorRecord(rec *coordinator.Record) bool {
	hasAllTypes := f.Types == nil
	if rec == nil {
		return hasAllTypes && !f.needsFields()
	}
	if !hasAllTypes && !slices.Contains(f.Types.states, rec.Type) {
		return false
	}
	// The broker and user conditions match only metadata records.
	if f.Broker != nil || f.User != "" {
		return false
	}

	if f.Topic != nil && !f.Topic.MatchesAny(rec.Topics, rec.TopicIDs) {
		return false
	}
	if f.Group != "" && !slices.Contains(rec.Groups, f.Group) {
		return false
	}
	return f.Partition == nil || slices.Contains(rec.Partitions, *f.Partition)
}
