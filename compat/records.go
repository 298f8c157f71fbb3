package compat

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/inspect/dump"
	"github.com/kraftctl/kraftctl/internal/wire"
	"github.com/kraftctl/kraftctl/kraft/coordinator"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// chunkSize is how much of a segment a printer works on at a time, in bytes.
const chunkSize = 256 << 10

func (t *DumpLog) segment(f *metalog.File) error {
	end, err := f.Size()
	if err != nil {
		return err
	}
	workers := make([]*printer, max(1, t.Workers))
	for i := range workers {
		workers[i] = &printer{DumpLog: t, file: f, metadata: metadata.Decoder{AnyVersion: true}}
		if topic := coordinator.TopicOf(t.Topic); topic != nil {
			workers[i].coordinator = coordinator.NewDecoder(topic)
		}
	}
	if path := f.Path; end > 0 && f.Name.Kind == metalog.Segment && f.Name.Offset > 0 && (t.Deep || t.PrintData) {
		if !filepath.IsAbs(path) {
			path = t.Dir + "/" + path
		}
		fmt.Fprintf(&t.gaps, "Non-consecutive offsets in %s\n  -1 is followed by %d\n", path, f.Name.Offset) // Kafka expects every file to begin with 0
	}
	chunks := f.ChunksBetween(0, min(end, int64(t.MaxBytes)), chunkSize)
	return metalog.Work(workers, chunks.Next)
}

// printer prints chunks; each runs on its own goroutine, and reuses its memory.
type printer struct {
	*DumpLog
	file        *metalog.File
	metadata    metadata.Decoder
	coordinator *coordinator.Decoder // nil unless a coordinator's topic is decoded

	it   record.Iterator
	text []byte
	bad  []error
	err  error // ends the run
}

// Work prints a chunk into memory.
func (p *printer) Work(c *metalog.Chunk) error {
	p.text, p.bad = p.text[:0], p.bad[:0]
	return c.Entries(func(e *metalog.Entry) bool {
		p.entry(e)
		return p.err == nil
	})
}

// Deliver writes what Work printed.
func (p *printer) Deliver() (bool, error) {
	for _, err := range p.bad {
		p.problem(err)
	}
	if _, err := p.out.Write(p.text); err != nil {
		return false, err
	}
	return p.err == nil, p.err
}

func (p *printer) entry(e *metalog.Entry) {
	valid := true
	if d := e.Damage; d != nil {
		switch d.Kind {
		case metalog.Gap, metalog.Overlap, metalog.EpochBack: // no byte is bad in itself
		case metalog.Truncated:
			if size, _ := p.file.Size(); size <= int64(p.MaxBytes) {
				p.text = fmt.Appendf(p.text, "Found %d invalid bytes at the end of %s\n", d.Length, filepath.Base(p.file.Path))
			}
		default:
			valid = d.Kind != metalog.BadCRC
			if valid || e.Batch.Data == nil {
				p.region(d)
			}
		}
	}
	if e.Batch.Data != nil {
		p.batch(&e.Batch.Batch, e.Batch.Data, e.Batch.Position, valid)
	}
}

const (
	// smallest is the least that the length of a message can be (LegacyRecord.RECORD_OVERHEAD_V0).
	smallest = 14
	// maxBatch is the size of the largest batch that is read, and maxRegion how much of other regions is looked at, in bytes.
	maxBatch  = 256 << 20
	maxRegion = 1 << 20
)

// region prints what can be read of a region that metalog takes for no batch: one larger than those of metadata logs, one with a wrong
// length, or the first message of a format from before Kafka 0.11. Unless it is a valid batch it is reported.
func (p *printer) region(d *metalog.Damage) {
	head := make([]byte, record.HeaderSize)
	n, _ := p.file.ReadAt(head, d.Position)
	b, err := record.ParseHeader(head)
	if err != nil || n < len(head) || b.Length < smallest {
		p.bad = append(p.bad, d)
		return
	}
	size := min(d.Length, maxRegion)
	if whole := int64(b.Size()); whole <= min(d.Length, maxBatch) {
		size = whole
	}
	data := make([]byte, max(size, record.HeaderSize))
	n, _ = p.file.ReadAt(data, d.Position)
	data = data[:n]
	valid := b.Magic == record.Magic && b.Size() == n && record.CheckCRC(data) == nil
	if !valid {
		p.bad = append(p.bad, d)
	}
	switch b.Magic {
	case 0, 1:
		p.text = append(appendMessage(p.text, &b, data, d.Position), '\n')
	case record.Magic:
		p.batch(&b, data, d.Position, valid)
	}
}

// appendMessage appends the line of a message of magic 0 or 1, which data begins with. Both have their CRC32 and attributes in the place
// of a batch's leader epoch and CRC.
func appendMessage(dst []byte, b *record.Batch, data []byte, position int64) []byte {
	kind, timestamp := " NoTimestampType: ", int64(record.None)
	attributes := data[17]
	if b.Magic == 1 {
		kind, timestamp = " CreateTime: ", int64(binary.BigEndian.Uint64(data[18:]))
		if attributes&8 != 0 {
			kind = " LogAppendTime: "
		}
	}
	valid := b.Size() <= len(data) && crc32.ChecksumIEEE(data[16:b.Size()]) == uint32(b.LeaderEpoch)
	return fmt.Appendf(dst, "offset: %d position: %d%s%d size: %d magic: %d compresscodec: %s crc: %d isvalid: %t",
		b.BaseOffset, position, kind, timestamp, b.Size(), b.Magic, record.Compression(attributes&7), uint32(b.LeaderEpoch), valid)
}

func (p *printer) batch(b *record.Batch, data []byte, position int64, valid bool) {
	if !b.Compression().Known() { // Kafka ends here
		p.text = append(dump.AppendBatchStart(p.text, b), '\n')
		p.bad = append(p.bad, fmt.Errorf("%s@%d: compression codec %d does not exist", p.file.Path, position, b.Compression()))
		return
	}
	p.text = append(dump.AppendBatchLine(p.text, b, position, valid), '\n')
	if !p.Deep && !p.PrintData {
		return
	}
	p.it.Start(b, data)
	for p.it.Next() {
		if p.record(b, p.it.Record()); p.err != nil {
			return
		}
	}
	if err := p.it.Err(); err != nil {
		p.bad = append(p.bad, fmt.Errorf("%s@%d: within the batch, %w", p.file.Path, position, err))
	}
}

func (p *printer) record(b *record.Batch, rec *record.Record) {
	if !p.SkipRecordMetadata {
		p.text = dump.AppendRecordHead(p.text, b, rec)
		if b.Control() {
			p.control(rec)
		}
	}
	if p.PrintData && !b.Control() {
		if p.contents(b.Offset(rec), rec.Key, rec.Value); p.err != nil {
			return
		}
	}
	p.text = append(p.text, '\n')
}

// The control types that not every release prints (ControlRecordType).
const (
	leaderChange = 2
	kraftVersion = 5
	kraftVoters  = 6
)

func (p *printer) control(rec *record.Record) {
	number := rec.ControlType()
	switch {
	case number == leaderChange && !printsLeaderChange.Contains(p.Release):
		p.text = append(p.text, " controlType: LEADER_CHANGE(2)"...)
	case (number == kraftVersion || number == kraftVoters) && !printsVoters.Contains(p.Release):
		p.text = fmt.Appendf(p.text, " controlType: UNKNOWN(%d)", number)
	default:
		p.text = dump.AppendControl(p.text, rec)
	}
}

// contents prints key and value as those of the topic, or as text.
func (p *printer) contents(offset int64, key, value []byte) {
	switch {
	case p.Topic == metadataTopic:
		p.payload(false)
		p.metadataRecord(offset, value)
	case p.Topic == remoteTopic:
		p.payload(false)
		rec, err := p.coordinator.Decode(key, value)
		if err == nil {
			p.text, err = appendRemote(p.text, rec)
		}
		if err != nil {
			p.text = fmt.Appendf(p.text, "Error at offset %d, skipping. %v", offset, err)
		}
	case p.coordinator != nil && key == nil:
		p.err = fmt.Errorf("%s: record at offset %d: it has no key, so that this is no log of %s: choose another decoder", p.file.Path, offset, p.Topic)
	case p.coordinator != nil:
		p.key()
		p.coordinatorRecord(offset, key, value)
	default:
		if key != nil {
			p.key()
			p.text = metadata.AppendText(p.text, wire.AliasString(key))
		}
		if value != nil {
			p.payload(key != nil)
			p.text = metadata.AppendText(p.text, wire.AliasString(value))
		}
	}
}

// key prints what stands before a key: with the record's bar when nothing else is on the line.
func (p *printer) key() {
	if p.SkipRecordMetadata {
		p.text = append(p.text, '|')
	}
	p.text = append(p.text, " key: "...)
}

// payload prints what stands before a payload.
func (p *printer) payload(afterKey bool) {
	if !afterKey && p.SkipRecordMetadata && barsPayload.Contains(p.Release) {
		p.text = append(p.text, '|')
	}
	p.text = append(p.text, " payload: "...)
}

// frameVersionZero is Kafka's message for the record framing of Kafka 2.8 (AbstractApiMessageSerde).
const frameVersionZero = "Could not deserialize metadata record with frame version 0. " +
	"Note that upgrades from the preview release of KRaft in 2.8 to newer versions are not supported."

// metadataRecord prints a metadata record as JSON, or why it cannot be read: in Kafka's words where it may be no damage, but a record of a later
// release or of another topic.
func (p *printer) metadataRecord(offset int64, value []byte) {
	rec, version, err := p.metadata.Decode(value)
	problem, _ := errors.AsType[*metadata.HeaderError](err)
	_, unknown := rec.(*metadata.Unknown)
	switch {
	case unknown:
		err = fmt.Errorf("org.apache.kafka.common.errors.UnsupportedVersionException: Unknown metadata id %d", rec.APIKey())
	case problem != nil && problem.Field != "":
		err = errors.New("Error while reading " + problem.Field)
	case problem != nil && problem.Frame == 0:
		err = errors.New(frameVersionZero)
	case problem != nil:
		err = fmt.Errorf("Could not deserialize metadata record due to unknown frame version %d(only frame version 1 is supported)", problem.Frame) //nolint:staticcheck // Kafka's text
	case err == nil:
		p.text = metadata.AppendDump(p.text, rec, version)
		return
	}
	p.text = fmt.Appendf(p.text, "Error at %d, skipping. %v", offset, err)
}

// coordinatorRecord prints a record of a coordinator's topic, or why it cannot be read.
func (p *printer) coordinatorRecord(offset int64, key, value []byte) {
	rec, err := p.coordinator.Decode(key, value)
	unknown, _ := errors.AsType[*coordinator.UnknownError](err)
	switch {
	case unknown != nil && unknown.Version < 0:
		p.text = fmt.Appendf(p.text, "Unknown record type %d at offset %d, skipping.", unknown.Type, offset)
		return
	case err != nil:
		p.text = fmt.Appendf(p.text, "Error at offset %d, skipping. %v", offset, err)
		return
	}
	p.text = fmt.Appendf(p.text, `{"type":"%d","data":%s}`, rec.Type.Number, rec.Key)
	p.payload(true)
	if rec.Value == nil {
		p.text = append(p.text, "<DELETE>"...)
		return
	}

	data := rec.Value
	if p.Topic == transactionTopic && namesTransactionStatus.Contains(p.Release) {
		data = nameTransactionStatus(data)
	}
	p.text = fmt.Appendf(p.text, `{"version":"%d","data":%s}`, rec.Version, data)
}

// transactionStates lists the names of Kafka's TransactionState by ID.
var transactionStates = []string{
	"Empty", "Ongoing", "PrepareCommit", "PrepareAbort", "CompleteCommit", "CompleteAbort", "Dead", "PrepareEpochFence",
}

// nameTransactionStatus returns the JSON of a TransactionLogValue with the name of the state
// in place of its ID. Like Kafka, it prints an unknown ID as a quoted number.
func nameTransactionStatus(value []byte) []byte {
	// Only numeric fields precede the status, so the first match cannot be inside a string.
	const field = `"transactionStatus":`
	before, rest, found := bytes.Cut(value, []byte(field))
	if !found {
		return value
	}
	number, after, _ := bytes.Cut(rest, []byte(","))

	name := string(number)
	if id, err := strconv.Atoi(name); err == nil && id >= 0 && id < len(transactionStates) {
		name = transactionStates[id]
	}
	return fmt.Appendf(nil, "%s%s%q,%s", before, field, name, after)
}

// The topics that are not decoded like those of the other coordinators.
const (
	metadataTopic    = "__cluster_metadata"
	remoteTopic      = "__remote_log_metadata"
	transactionTopic = "__transaction_state"
)

// remoteMetadata has the fields of all records of __remote_log_metadata, which Kafka prints with toString instead of as JSON.
type remoteMetadata struct {
	RemoteLogSegmentID struct {
		TopicIDPartition topicIDPartition
		ID               string
	}
	TopicIDPartition                                     topicIDPartition
	SegmentID                                            string
	StartOffset, EndOffset, SegmentSizeInBytes, BrokerID int64
	MaxTimestampMs, EventTimestampMs                     int64
	SegmentLeaderEpochs                                  []struct{ LeaderEpoch, Offset int64 }
	CustomMetadata                                       []byte
	RemoteLogSegmentState, RemotePartitionDeleteState    uint8
	TxnIndexEmpty                                        bool
}

type topicIDPartition struct {
	Name, ID  string
	Partition int32
}

func (t topicIDPartition) String() string { return fmt.Sprintf("%s:%s-%d", t.ID, t.Name, t.Partition) }

// The states by number (RemoteLogSegmentState, RemotePartitionDeleteState).
var (
	segmentStates   = []string{"COPY_SEGMENT_STARTED", "COPY_SEGMENT_FINISHED", "DELETE_SEGMENT_STARTED", "DELETE_SEGMENT_FINISHED"}
	partitionStates = []string{"DELETE_PARTITION_MARKED", "DELETE_PARTITION_STARTED", "DELETE_PARTITION_FINISHED"}
)

func appendRemote(dst []byte, rec *coordinator.Record) ([]byte, error) {
	var m remoteMetadata
	if err := json.Unmarshal(rec.Value, &m); err != nil {
		return dst, err
	}
	states, state := segmentStates, m.RemoteLogSegmentState
	if rec.Type.Name == "RemotePartitionDeleteMetadata" {
		states, state = partitionStates, m.RemotePartitionDeleteState
	}
	if int(state) >= len(states) {
		return dst, fmt.Errorf("state %d is not known", state)
	}
	id := fmt.Sprintf("RemoteLogSegmentId{topicIdPartition=%s, id=%s}", m.RemoteLogSegmentID.TopicIDPartition, m.RemoteLogSegmentID.ID)
	empty := fmt.Sprintf(", txnIdxEmpty=%t", m.TxnIndexEmpty)
	custom := "Optional.empty"
	if m.CustomMetadata != nil {
		custom = fmt.Sprintf("Optional[CustomMetadata{%d bytes}]", len(m.CustomMetadata))
	}
	switch rec.Type.Name {
	case "RemoteLogSegmentMetadata":
		return fmt.Appendf(dst, "RemoteLogSegmentMetadata{remoteLogSegmentId=%s, startOffset=%d, endOffset=%d, brokerId=%d, maxTimestampMs=%d, "+
			"eventTimestampMs=%d, segmentLeaderEpochs={%s}, segmentSizeInBytes=%d, customMetadata=%s, state=%s%s}", id, m.StartOffset, m.EndOffset,
			m.BrokerID, m.MaxTimestampMs, m.EventTimestampMs, m.epochs(), m.SegmentSizeInBytes, custom, states[state], empty), nil
	case "RemoteLogSegmentMetadataUpdate":
		return fmt.Appendf(dst, "RemoteLogSegmentMetadataUpdate{remoteLogSegmentId=%s, customMetadata=%s, state=%s, "+
			"eventTimestampMs=%d, brokerId=%d}",
			id, custom, states[state], m.EventTimestampMs, m.BrokerID), nil
	case "RemotePartitionDeleteMetadata":
		return fmt.Appendf(dst, "RemotePartitionDeleteMetadata{topicPartition=%s, state=%s, eventTimestampMs=%d, brokerId=%d}",
			m.TopicIDPartition, states[state], m.EventTimestampMs, m.BrokerID), nil
	}
	return fmt.Appendf(dst, "RemoteLogSegmentMetadataSnapshot{segmentId=%s, startOffset=%d, endOffset=%d, maxTimestampMs=%d, "+
		"segmentLeaderEpochs={%s}, segmentSizeInBytes=%d, customMetadata=%s, state=%s%s}", m.SegmentID, m.StartOffset, m.EndOffset,
		m.MaxTimestampMs, m.epochs(), m.SegmentSizeInBytes, custom, states[state], empty), nil
}

// epochs returns the leader epochs of the segment, in ascending order, with their first offsets.
func (m *remoteMetadata) epochs() string {
	starts := map[int64]int64{}
	for _, e := range m.SegmentLeaderEpochs {
		starts[e.LeaderEpoch] = e.Offset
	}
	var texts []string
	for _, epoch := range slices.Sorted(maps.Keys(starts)) {
		texts = append(texts, fmt.Sprintf("%d=%d", epoch, starts[epoch]))
	}
	return strings.Join(texts, ", ")
}
