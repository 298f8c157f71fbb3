package recovery

import (
	"io"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// This file generates the snapshot at the end of the seed (the recovered metadata log).
//
// A broker without a metadata log downloads the leader's newest snapshot, and can load its
// partitions before any later record arrives. It then marks the replicas that the snapshot lacks as
// stray, and serves them empty (observed on 3.7.2, 3.9.2 and 4.3.1). The seed's newest snapshot must
// therefore have the whole recovered state.

// hasSnapshot reports whether the seed ends with a snapshot. A log without metadata must not have
// one, so that the first controller still writes the bootstrap records.
func (t *Tail) hasSnapshot() bool {
	return !isUninitialized(t.base.state)
}

// describeDroppedFields returns the value of [Plan.DroppedFields]. The snapshot is generated from
// state. It cannot keep an unknown field, because only the field's writer knows how later records
// change it, and which record of a snapshot must hold it.
func describeDroppedFields(state *image.Image) []string {
	var fields []string
	for _, field := range state.Extensions.Only(metalog.UnknownField) {
		fields = append(fields, field.String())
	}
	return fields
}

// openSnapshot returns a reader of the snapshot of the state at the end of the tail.
func (t *Tail) openSnapshot() (io.ReadCloser, error) {
	return openBatches(func(yield func([]byte) bool) { t.encode(nil, yield) }), nil
}

// beginSnapshot writes the part of the snapshot that precedes the partitions.
//
// Kafka replays a snapshot as it replays a log. The snapshot can therefore consist of the old state
// followed by the tail's changes, which avoids a second copy of the metadata in memory.
func (t *Tail) beginSnapshot(snapshot *batchWriter) {
	if snapshot.isDone() {
		return
	}
	snapshot.addControl(t.snapshotControlRecords()...)
	for value := range t.recordsBeforePartitions {
		snapshot.add(value)
	}
	snapshot.endBatch()
}

// snapshotControlRecords returns the header and, for a dynamic quorum, the new voters.
func (t *Tail) snapshotControlRecords() []metadata.Control {
	records := []metadata.Control{&metadata.SnapshotHeaderRecord{LastContainedLogTimestamp: t.time}}
	for _, control := range t.control {
		if voters, isVoters := control.(*metadata.VotersRecord); isVoters {
			records = append(records, &metadata.KRaftVersionRecord{KRaftVersion: t.base.state.KRaftVersion}, voters)
		}
	}
	return records
}

// recordsBeforePartitions yields the framed records of the old state and of the adopted topics. It
// omits the topics that adopted ones replace.
func (t *Tail) recordsBeforePartitions(yield func([]byte) bool) {
	state := t.base.state
	isReplaced := map[string]bool{}
	for _, record := range t.topics {
		if removal, isRemoval := record.(*metadata.RemoveTopicRecord); isRemoval {
			isReplaced[state.Topics.ByID(removal.TopicId).Name] = true
		}
	}

	var framed []byte
	emit := func(record metadata.Record, version int16) bool {
		framed = metadata.AppendFramed(framed[:0], record, version)
		return yield(framed)
	}
	for record, version := range state.RecordsWithoutPartitions() {
		if !isReplaced[topicNameOf(record)] && !emit(record, version) {
			return
		}
	}
	for _, record := range t.topics {
		if _, isRemoval := record.(*metadata.RemoveTopicRecord); !isRemoval && !emit(record, 0) {
			return
		}
	}
}

// topicNameOf returns the name of the topic that record creates or configures, or "".
func topicNameOf(record metadata.Record) string {
	switch r := record.(type) {
	case *metadata.TopicRecord:
		return r.Name
	case *metadata.ConfigRecord:
		if r.ResourceType == image.TopicConfig {
			return r.ResourceName
		}
	}
	return ""
}
