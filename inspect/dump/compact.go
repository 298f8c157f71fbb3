package dump

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// This file implements the compact format, which prints one short line for each record.

const (
	// maxTopicNames and maxTopicNameLength bound the memory of TopicNames. The length is
	// Kafka's own limit.
	maxTopicNames      = 250_000
	maxTopicNameLength = 249

	compactTimeLayout = "2006-01-02T15:04:05.000Z"
)

var noOpType = metalog.RecordType{Number: (*metadata.NoOpRecord)(nil).APIKey()}

// TopicNames maps topic IDs to names for the compact format, which prints the ID of any
// topic that is missing.
type TopicNames map[metadata.UUID]string

func (n TopicNames) add(topic *metadata.TopicRecord) {
	if n != nil && len(n) < maxTopicNames && len(topic.Name) <= maxTopicNameLength {
		n[topic.TopicId] = strings.Clone(topic.Name) // the name points into a buffer that is reused
	}
}

// learn remembers the name in a TopicRecord. It runs before the filters, which may hide that record.
func (n TopicNames) learn(r *recordView) {
	if r.isDamaged || r.stateDecoder != nil || r.typ != (metalog.RecordType{Number: topicRecordKey}) {
		return
	}
	r.decode()
	if topic, ok := r.value.Record.(*metadata.TopicRecord); ok && r.err == nil {
		n.add(topic)
	}
}

func (n TopicNames) nameOrID(id metadata.UUID) string {
	if name, ok := n[id]; ok {
		return name
	}
	return id.String()
}

// noOpRun is a run of no-op records that have been selected but not printed yet.
type noOpRun struct {
	firstLine  []byte
	count      int64
	lastOffset int64
}

// take returns the line that stands for the run, or nil if the run is empty, and starts a new run.
func (n *noOpRun) take() []byte {
	run := *n
	*n = noOpRun{}
	if run.count <= 1 {
		return run.firstLine
	}
	line := bytes.TrimSuffix(run.firstLine, []byte("\n"))
	return fmt.Appendf(line, " (%d records, through offset %d)\n", run.count, run.lastOffset)
}

// flushNoOps prints the pending run of no-op records. It must not be called while a
// printer is working.
func (d *dumper) flushNoOps() error {
	line := d.noOps.take()
	if line == nil {
		return nil
	}
	if err := d.writeHeading(); err != nil {
		return err
	}
	_, err := d.Out.Write(line)
	return err
}

// compactRecord prints the current record in the compact format, or adds it to the run of
// no-op records.
func (p *printer) compactRecord() {
	r := &p.view
	noOps := &p.dumper.noOps
	start := len(p.out)
	p.out = text.AppendEscaped(p.out, r.compactLine(&p.dumper.opts))
	p.out = append(p.out, '\n')
	p.commitLine(start)
	if len(p.out) == start {
		return // --grep rejected the line
	}

	isNoOp := r.stateDecoder == nil && r.typ == noOpType && r.err == nil && !r.isDamaged
	if !isNoOp {
		p.out = slices.Insert(p.out, start, noOps.take()...)
		return
	}

	if noOps.count == 0 {
		noOps.firstLine = bytes.Clone(p.out[start:])
	}
	noOps.count++
	noOps.lastOffset = r.batch.Offset(r.rec)
	p.out = p.out[:start]
}

// compactLine returns the offset, time, type, topic and fields of a record. The caller
// must escape the line.
func (r *recordView) compactLine(o *Options) []byte {
	when := "-"
	if ms := r.batch.Timestamp(r.rec); ms > 0 && ms/1000 <= maxUnixSecond {
		when = time.UnixMilli(ms).UTC().Format(compactTimeLayout)
	}
	kind := strings.ToLower(strings.ReplaceAll(strings.TrimSuffix(r.typeName(), "_RECORD"), "_", "-"))
	line := fmt.Appendf(nil, "%6d  %-*s  %s", r.batch.Offset(r.rec), len(compactTimeLayout), when, kind)
	if r.isDamaged {
		line = append(line, " (corrupt batch)"...)
	}

	switch {
	case o.NoData:
		return line
	case r.err != nil:
		return fmt.Appendf(line, " error=%q", r.err.Error())
	case r.stateDecoder != nil:
		return r.appendCompactState(line)
	}

	subject, omitted := compactSubject(r.value.Record, o.TopicNames)
	if subject != "" {
		line = append(line, ' ')
		line = append(line, quoteUnlessPlain(subject)...)
	}
	return appendFields(line, r.appendObject(nil, o.ShowSecrets), omitted)
}

// appendCompactState appends the key and value of a record in a coordinator's topic.
func (r *recordView) appendCompactState(line []byte) []byte {
	if r.typ.Control {
		return appendIntField(line, " coordinatorEpoch=", coordinatorEpoch(r.rec.Value))
	}
	line = appendFields(line, r.state.Key, nil)
	if r.state.Value == nil {
		return append(line, " (deleted)"...)
	}
	return appendFields(line, r.state.Value, nil)
}

// compactSubject returns the topic or partition that a record is about, and the fields to omit
// because the subject replaces them or because they are long and rarely of interest.
func compactSubject(rec metadata.Record, names TopicNames) (subject string, omitted []string) {
	switch r := rec.(type) {
	case *metadata.TopicRecord:
		return r.Name, []string{"name"}
	case *metadata.RemoveTopicRecord:
		return names.nameOrID(r.TopicId), nil
	case *metadata.PartitionChangeRecord:
		// Kafka writes only the fields that changed. An empty list is a change too.
		return fmt.Sprintf("%s-%d", names.nameOrID(r.TopicId), r.PartitionId), []string{"topicId", "partitionId"}
	case *metadata.PartitionRecord:
		omitted = []string{"topicId", "partitionId", "directories"}
		if len(r.AddingReplicas) == 0 && len(r.RemovingReplicas) == 0 {
			omitted = append(omitted, "addingReplicas", "removingReplicas")
		}
		return fmt.Sprintf("%s-%d", names.nameOrID(r.TopicId), r.PartitionId), omitted
	case *metadata.ConfigRecord:
		if r.ResourceType == configTopic {
			return r.ResourceName, []string{"resourceType", "resourceName"}
		}
	case *metadata.RegisterBrokerRecord, *metadata.RegisterControllerRecord:
		return "", []string{"features"}
	}
	return "", nil
}

// appendFields appends the members of a JSON object as key=value, in their original order.
// It works on the JSON form of a record so that secrets are masked in one place for all formats.
func appendFields(line, object []byte, omitted []string) []byte {
	decoder := json.NewDecoder(bytes.NewReader(object))
	if open, err := decoder.Token(); err != nil || open != json.Delim('{') {
		return line
	}

	start := len(line)
	for decoder.More() {
		var value json.RawMessage
		token, err := decoder.Token()
		if err != nil || decoder.Decode(&value) != nil {
			// Print the object unchanged rather than lose the remaining fields.
			line = append(line[:start], ' ')
			return append(line, object...)
		}
		key, _ := token.(string)
		if slices.Contains(omitted, key) {
			continue
		}

		inner := bytes.TrimSuffix(bytes.TrimPrefix(value, []byte(`"`)), []byte(`"`))
		if value[0] == '"' && isPlain(string(inner)) {
			value = inner
		}
		line = fmt.Appendf(line, " %s=%s", key, []byte(value))
	}
	return line
}

// isPlain reports whether s can be printed without quotes, because it cannot be mistaken
// for another field or for null.
func isPlain(s string) bool {
	return s != "" && s != "null" && text.PrintablePrefixLen(s) == len(s) && !strings.ContainsAny(s, ` "\=`)
}

func quoteUnlessPlain(s string) string {
	if isPlain(s) {
		return s
	}
	return strconv.Quote(s)
}
