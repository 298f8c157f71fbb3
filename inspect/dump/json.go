package dump

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/itchyny/gojq"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// appendJSON appends a record as one JSON object. docs/inspect-dump.md describes its fields.
func (r *row) appendJSON(dst []byte, o *Options, same *repeated) []byte {
	same.json(r)
	dst = append(dst, same.before...)
	dst = same.offset.append(dst, r.batch.Offset(r.rec))
	dst = append(dst, same.after...)
	dst = append(append(append(dst, `,"type":"`...), r.typeName()...), '"')
	if r.value.Version >= 0 {
		dst = appendInt(append(dst, `,"recordVersion":`...), int64(r.value.Version))
	}
	if o.NoData {
		return append(dst, '}')
	}
	if r.err != nil {
		dst = metadata.AppendJSONString(append(dst, `,"error":`...), r.err.Error())
		if !o.ShowSecrets && r.secretive() {
			return append(append(append(dst, `,"data":{"raw":`...), redacted...), `}}`...)
		}
		dst = append(dst, `,"data":{"raw":"`...)
		dst = base64.StdEncoding.AppendEncode(dst, r.rec.Value)
		return append(dst, `"}}`...)
	}
	if r.state != nil {
		return append(r.state.appendJSON(dst, r), '}')
	}
	return append(r.appendObject(append(dst, `,"data":`...), o.ShowSecrets), '}')
}

// appendObject appends the fields of the record. Those that Kafka has as a truth value in one record and as a number in another are truth
// values in both.
func (r *row) appendObject(dst []byte, showSecrets bool) []byte {
	from := len(dst)
	dst = r.appendData(dst, showSecrets)
	change, ok := r.value.Record.(*metadata.BrokerRegistrationChangeRecord)
	if ok && max(change.Fenced, -change.Fenced, change.InControlledShutdown, -change.InControlledShutdown) == 1 {
		dst = append(dst[:from], truthValues.Replace(string(dst[from:]))...)
	}
	return dst
}

var truthValues = strings.NewReplacer(
	`"fenced":1`, `"fenced":true`, `"fenced":-1`, `"fenced":false`,
	`"inControlledShutdown":1`, `"inControlledShutdown":true`, `"inControlledShutdown":-1`, `"inControlledShutdown":false`,
)

// repeated is what the lines of neighbouring records have in common: what stands before and after their offset.
type repeated struct {
	file      *metalog.File
	position  int64
	timestamp int64
	before    []byte
	after     []byte
	stamp     stamper
	offset    counting
}

// fresh reports whether what is kept was made for records like this one, and if not, takes note of this one.
func (c *repeated) fresh(r *row) bool {
	ts := r.batch.Timestamp(r.rec)
	if c.before != nil && c.position == r.batch.Position && c.timestamp == ts && c.file == r.batch.File {
		return true
	}
	c.file, c.position, c.timestamp = r.batch.File, r.batch.Position, ts
	return false
}

func (c *repeated) json(r *row) {
	if c.fresh(r) {
		return
	}
	c.before = metadata.AppendJSONString(append(c.before[:0], `{"file":`...), r.batch.File.Path)
	c.before = append(appendInt(append(c.before, `,"position":`...), r.batch.Position), `,"offset":`...)
	c.after = appendInt(append(c.after[:0], `,"epoch":`...), int64(r.batch.LeaderEpoch))
	c.after = c.stamp.append(c.after, c.timestamp)
	if r.typ.Control {
		c.after = append(c.after, `,"control":true`...)
	}
	if r.bad {
		c.after = append(c.after, `,"damaged":true`...)
	}
	c.after = appendCommitted(c.after, r.batch)
}

// text is like json, for records as metadata logs have them: without key, headers and sequence.
func (c *repeated) text(r *row) {
	if c.fresh(r) {
		return
	}
	c.before = append(c.before[:0], "| offset: "...)
	kind := " CreateTime: "
	if r.batch.LogAppendTime() {
		kind = " LogAppendTime: "
	}
	c.after = append(appendInt(append(c.after[:0], kind...), c.timestamp), " keySize: -1 valueSize: "...)
}

// appendBatchJSON appends the header of a batch as one JSON object.
func appendBatchJSON(dst []byte, b *metalog.Batch, bad bool, stamp *stamper) []byte {
	dst = metadata.AppendJSONString(append(dst, `{"file":`...), b.File.Path)
	dst = appendInt(append(dst, `,"position":`...), b.Position)
	dst = appendInt(append(dst, `,"size":`...), int64(b.Size()))
	dst = appendInt(append(dst, `,"firstOffset":`...), b.BaseOffset)
	dst = appendInt(append(dst, `,"lastOffset":`...), b.LastOffset())
	dst = appendInt(append(dst, `,"recordCount":`...), int64(b.Count))
	dst = appendInt(append(dst, `,"epoch":`...), int64(b.LeaderEpoch))
	dst = stamp.append(dst, b.MaxTimestamp)
	dst = strconv.AppendBool(append(dst, `,"control":`...), b.Control())
	dst = append(append(append(dst, `,"compression":"`...), b.Compression().String()...), '"')
	dst = strconv.AppendUint(append(dst, `,"crc":`...), uint64(b.CRC), 10)
	dst = strconv.AppendBool(append(dst, `,"valid":`...), !bad)
	return append(appendCommitted(dst, b), '}')
}

// appendCommitted marks what is not committed.
func appendCommitted(dst []byte, b *metalog.Batch) []byte {
	if !b.File.Uncommitted {
		return dst
	}
	return append(dst, `,"uncommitted":true`...)
}

// appendDamageJSON appends damage as one JSON object.
func appendDamageJSON(dst []byte, d *metalog.Damage) []byte {
	dst = metadata.AppendJSONString(append(dst, `{"file":`...), d.File)
	dst = appendInt(append(dst, `,"position":`...), d.Position)
	dst = appendInt(append(dst, `,"length":`...), d.Length)
	dst = append(append(append(dst, `,"damageKind":"`...), d.Kind.String()...), '"')
	dst = appendInt(append(dst, `,"firstOffset":`...), d.FirstOffset)
	dst = appendInt(append(dst, `,"lastOffset":`...), d.LastOffset)
	dst = strconv.AppendBool(append(dst, `,"tail":`...), d.Tail)
	dst = metadata.AppendJSONString(append(dst, `,"message":`...), d.Err.Error())
	return append(dst, '}')
}

// stamper writes times. Neighbouring records have the same second, which it does not work out again.
type stamper struct {
	second int64
	text   []byte
}

// append appends the field of a time in ms since 1970, unless it is after the year 9999.
func (s *stamper) append(dst []byte, ms int64) []byte {
	second, milli := ms/1000, ms%1000
	if milli < 0 {
		second, milli = second-1, milli+1000
	}
	if second < 0 || second > lastSecond {
		return dst
	}
	if s.text == nil || s.second != second {
		s.second, s.text = second, time.Unix(second, 0).UTC().AppendFormat(s.text[:0], "2006-01-02T15:04:05.")
	}
	dst = append(append(dst, `,"time":"`...), s.text...)
	return append(dst, byte('0'+milli/100), byte('0'+milli/10%10), byte('0'+milli%10), 'Z', '"')
}

// lastSecond is the last one of the year 9999, where RFC 3339 ends.
const lastSecond = 253402300799

// counting writes numbers that mostly count up by one, as offsets do: it keeps the digits and adds one to them, which is
// several times faster than working them out.
type counting struct {
	value  int64
	digits []byte
}

func (c *counting) append(dst []byte, v int64) []byte {
	if len(c.digits) > 0 && v == c.value+1 && v > 0 {
		c.increment()
	} else if v != c.value || len(c.digits) == 0 {
		c.digits = strconv.AppendInt(c.digits[:0], v, 10)
	}
	c.value = v
	return append(dst, c.digits...)
}

func (c *counting) increment() {
	i := len(c.digits) - 1
	for i >= 0 && c.digits[i] == '9' {
		c.digits[i] = '0'
		i--
	}
	if i >= 0 {
		c.digits[i]++
		return
	}
	// All digits were nines.
	c.digits[0] = '1'
	c.digits = append(c.digits, '0')
}

// Query is a compiled jq expression.
type Query struct{ code *gojq.Code }

// NewQuery compiles a jq expression.
func NewQuery(expression string) (*Query, error) {
	parsed, err := gojq.Parse(expression)
	if err != nil {
		return nil, err
	}
	code, err := gojq.Compile(parsed)
	return &Query{code}, err
}

// run runs the expression on a JSON object and appends each of its results, as JSON, to results. Large integers stay exact.
func (q *Query) run(object []byte, results [][]byte) ([][]byte, error) {
	var value any
	dec := json.NewDecoder(bytes.NewReader(object))
	dec.UseNumber()
	if err := dec.Decode(&value); err != nil {
		return results, err
	}
	for it := q.code.Run(value); ; {
		v, ok := it.Next()
		if !ok {
			return results, nil
		}
		if err, ok := v.(error); ok {
			return results, fmt.Errorf("jq: %w", err)
		}
		text, err := gojq.Marshal(v)
		if err != nil {
			return results, fmt.Errorf("jq: %w", err)
		}
		results = append(results, text)
	}
}
