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

const compactTimeLayout = "2006-01-02T15:04:05.000Z"

var noOpType = metalog.RecordType{Number: (*metadata.NoOpRecord)(nil).APIKey()}

// noOpRun is a run of no-op records that have been selected but not printed yet.
type noOpRun struct {
	firstLine  []byte // the line of the first record, with its line break
	count      int64
	lastOffset int64
}

// add extends the run with the record at offset, which would be printed as line.
func (n *noOpRun) add(line []byte, offset int64) {
	if n.count == 0 {
		n.firstLine = bytes.Clone(line)
	}
	n.count++
	n.lastOffset = offset
}

// take empties the run and returns the line that stands for it, or nil if it was empty.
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

// compactRecord prints the current record in the compact format. A no-op record is held back
// instead, so that consecutive ones can be printed as a single line.
func (p *printer) compactRecord() {
	r := &p.view
	noOps := &p.dumper.noOps

	// Even a no-op record is formatted first, because Filter.Grep applies to its line.
	start := len(p.out)
	p.out = text.AppendEscaped(p.out, r.compactLine(&p.dumper.opts))
	p.out = append(p.out, '\n')
	if isSelected := p.commitAt(start, r.batch.Offset(r.rec)); !isSelected {
		return
	}

	isNoOp := r.isIntactMetadata(noOpType) && r.err == nil
	if !isNoOp {
		// This record ends the pending run, whose line must come first.
		p.out = slices.Insert(p.out, start, noOps.take()...)
		return
	}

	// Move the line from the output to the pending run.
	noOps.add(p.out[start:], r.batch.Offset(r.rec))
	p.out = p.out[:start]
}

// compactLine returns the offset, time, type, topic and fields of a record. The caller
// must escape the line.
func (r *recordView) compactLine(o *Options) []byte {
	timestamp := compactTime(r.batch.Timestamp(r.rec))
	kind := compactTypeName(r.typeName())
	line := fmt.Appendf(nil, "%6d  %-*s  %s", r.batch.Offset(r.rec), len(compactTimeLayout), timestamp, kind)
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

// compactTime formats milliseconds since the Unix epoch. It returns "-" for a time that is
// not positive or is after the year 9999.
func compactTime(ms int64) string {
	t := time.UnixMilli(ms)
	if ms <= 0 || t.Unix() > maxUnixSecond {
		return "-"
	}
	return t.UTC().Format(compactTimeLayout)
}

// compactTypeName turns "PARTITION_CHANGE_RECORD" into "partition-change".
func compactTypeName(dumpName string) string {
	name := strings.TrimSuffix(dumpName, "_RECORD")
	return strings.ToLower(strings.ReplaceAll(name, "_", "-"))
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
		return metadata.PartitionName(names.nameOrID(r.TopicId), r.PartitionId), []string{"topicId", "partitionId"}
	case *metadata.PartitionRecord:
		omitted = []string{"topicId", "partitionId", "directories"}
		if len(r.AddingReplicas) == 0 && len(r.RemovingReplicas) == 0 {
			omitted = append(omitted, "addingReplicas", "removingReplicas")
		}
		return metadata.PartitionName(names.nameOrID(r.TopicId), r.PartitionId), omitted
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
// It skips the keys in omitted, and appends nothing if object is not a JSON object. Starting
// from JSON lets all formats share the code that masks secrets.
func appendFields(line, object []byte, omitted []string) []byte {
	decoder := json.NewDecoder(bytes.NewReader(object))
	if open, err := decoder.Token(); err != nil || open != json.Delim('{') {
		return line
	}

	start := len(line)
	for decoder.More() {
		key, value, err := nextMember(decoder)
		if err != nil {
			// Print the object unchanged rather than lose the remaining fields.
			line = append(line[:start], ' ')
			return append(line, object...)
		}
		if !slices.Contains(omitted, key) {
			line = fmt.Appendf(line, " %s=%s", key, unquoteIfPlain(value))
		}
	}
	return line
}

// nextMember reads the next key and value of the JSON object that decoder is in.
func nextMember(decoder *json.Decoder) (key string, value json.RawMessage, err error) {
	token, err := decoder.Token()
	if err != nil {
		return "", nil, err
	}
	key, _ = token.(string) // the key of a member is always a string
	err = decoder.Decode(&value)
	return key, value, err
}

// unquoteIfPlain removes the quotes from a JSON string that does not need them. It returns
// any other JSON value unchanged.
func unquoteIfPlain(value []byte) []byte {
	content, isString := bytes.CutPrefix(value, []byte(`"`))
	content = bytes.TrimSuffix(content, []byte(`"`))
	if isString && isPlain(string(content)) {
		return content
	}
	return value
}

// isPlain reports whether s can be printed without quotes, because it cannot be mistaken
// for another field or for null.
func isPlain(s string) bool {
	if s == "" || s == "null" {
		return false
	}
	isPrintable := text.PrintablePrefixLen(s) == len(s)
	return isPrintable && !strings.ContainsAny(s, ` "\=`)
}

// quoteUnlessPlain returns s in quotes if it could be misread without them.
func quoteUnlessPlain(s string) string {
	if isPlain(s) {
		return s
	}
	return strconv.Quote(s)
}
