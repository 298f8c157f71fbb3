package timeline

import (
	"bufio"
	"errors"
	"io"
	"strconv"

	"github.com/kraftctl/kraftctl/internal/encode"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// WriteJSONLines writes each event as a JSON object on its own line.
func WriteJSONLines(w io.Writer, t *Timeline) error {
	out := bufio.NewWriterSize(w, outputBufferSize)
	var line []byte // reused for each event
	for e, err := range t.rawEvents() {
		if err != nil {
			return errors.Join(err, out.Flush())
		}
		line = append(e.appendJSON(line[:0]), '\n')
		if _, err := out.Write(line); err != nil {
			return err
		}
	}
	return out.Flush()
}

// appendJSON appends the JSON form of an event from [Timeline.rawEvents]: its times, followed by
// the fields that the tags of [Event] name. With encoding/json, 'inspect timeline -o jsonl' takes
// about 90% more CPU time in 'make bench-large'.
func (e *Event) appendJSON(dst []byte) []byte {
	dst = append(dst, '{')
	dst = appendTimeMember(dst, `"time":"`, e.Time)
	dst = appendTimeMember(dst, `"lastTime":"`, e.LastTime)
	dst = strconv.AppendInt(append(dst, `"offset":`...), e.Offset, 10)
	dst = strconv.AppendInt(append(dst, `,"lastOffset":`...), e.LastOffset, 10)
	dst = strconv.AppendInt(append(dst, `,"epoch":`...), int64(e.Epoch), 10)
	dst = strconv.AppendInt(append(dst, `,"controllerId":`...), int64(e.Controller), 10)
	dst = encode.AppendString(append(dst, `,"kind":`...), string(e.Kind))
	dst = encode.AppendString(append(dst, `,"rating":`...), string(e.Level))

	dst = append(dst, `,"text":`...)
	if len(e.line) > 0 {
		dst = encode.AppendString(dst, e.line)
	} else {
		dst = encode.AppendString(dst, e.Text)
	}

	appendID := func(dst []byte, id int32) []byte { return strconv.AppendInt(dst, int64(id), 10) }
	dst = appendListMember(dst, `,"nodeIds":[`, e.Nodes, appendID)
	dst = appendListMember(dst, `,"topics":[`, e.Topics, encode.AppendString)
	dst = e.appendRangesMember(dst)
	dst = e.appendPartitionsMember(dst)
	dst = strconv.AppendInt(append(dst, `,"count":`...), int64(e.Count), 10)
	dst = appendListMember(dst, `,"changes":[`, e.changes, appendChangeJSON)
	if e.OmittedChanges > 0 {
		dst = strconv.AppendInt(append(dst, `,"omittedChangeCount":`...), int64(e.OmittedChanges), 10)
	}
	dst = appendListMember(dst, `,"copyNames":[`, e.Copies, encode.AppendString)
	if e.History != mainHistory {
		dst = strconv.AppendInt(append(dst, `,"history":`...), int64(e.History), 10)
	}
	return append(dst, '}')
}

// appendTimeMember appends opening, the time and a comma, unless the time is unknown.
func appendTimeMember(dst []byte, opening string, ms int64) []byte {
	if image.Timestamp(ms).IsZero() {
		return dst
	}
	dst = text.AppendTime(append(dst, opening...), ms)
	return append(dst, `",`...)
}

// appendListMember appends opening and the elements of a list, unless the list is empty.
func appendListMember[E any](dst []byte, opening string, list []E, appendElement func([]byte, E) []byte) []byte {
	if len(list) == 0 {
		return dst
	}
	separator := opening
	for _, element := range list {
		dst = appendElement(append(dst, separator...), element)
		separator = ","
	}
	return append(dst, ']')
}

// appendRangesMember appends the value of [Event.Ranges], unless it is empty. It unpacks and sorts the changes.
func (e *Event) appendRangesMember(dst []byte) []byte {
	if !e.hasRanges() {
		return dst
	}
	separator := `,"partitionsByTopic":{`
	for topic, changes := range e.partitionsByTopic {
		dst = encode.AppendString(append(dst, separator...), topic)
		dst = appendRanges(append(dst, `:"`...), changes, partitionID)
		dst = append(dst, '"')
		separator = ","
	}
	return append(dst, '}')
}

// appendPartitionsMember appends the value of [Event.Partitions], unless it is empty. Call it after
// [Event.appendRangesMember], because it would miss packed changes.
func (e *Event) appendPartitionsMember(dst []byte) []byte {
	const opening = `,"partitions":[`
	separator := opening
	add := func(topic string, id int32) {
		dst = encode.AppendString(append(append(dst, separator...), `{"topic":`...), topic)
		dst = strconv.AppendInt(append(dst, `,"partition":`...), int64(id), 10)
		dst = append(dst, '}')
		separator = ","
	}

	for i, size := range e.topicSizes {
		for id := range size {
			add(e.Topics[i], int32(id))
		}
	}
	for i, p := range e.partitions {
		isRepeat := i > 0 && p.partition == e.partitions[i-1].partition && p.topic == e.partitions[i-1].topic
		if !isRepeat {
			add(p.topic, p.partition)
		}
	}

	if separator == opening {
		return dst
	}
	return append(dst, ']')
}

// appendChangeJSON appends g in the JSON form of a [tree.Change].
func appendChangeJSON(dst []byte, g changeGroup) []byte {
	var path [128]byte // keeps most paths on the stack
	dst = encode.AppendString(append(dst, `{"path":`...), g.appendPath(path[:0]))
	dst = encode.AppendString(append(dst, `,"change":`...), string(g.change.Operation))
	dst = append(append(dst, `,"fields":`...), g.change.fieldsJSON()...)
	return append(dst, '}')
}
