package dump

import (
	"encoding/base64"
	"strconv"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// appendJSON appends a record as one JSON object. docs/guides/inspect-dump.md describes its fields.
func (r *row) appendJSON(dst []byte, o *Options) []byte {
	r.same.update(r)
	dst = appendInt(append(dst, r.same.before...), r.batch.Offset(r.rec))
	dst = append(dst, r.same.after...)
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
	if r.topic != nil {
		return append(r.appendStateJSON(dst), '}')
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

// repeated caches the JSON that neighbouring records share, before and after their offset.
type repeated struct {
	file                *metalog.File
	position, timestamp int64
	before, after       []byte
	stamp               stamper
}

// update makes what is kept fit a record, unless it was made for one like it.
func (c *repeated) update(r *row) {
	b, ms := r.batch, r.batch.Timestamp(r.rec)
	if c.file == b.File && c.position == b.Position && c.timestamp == ms {
		return
	}
	c.file, c.position, c.timestamp = b.File, b.Position, ms
	c.before = append(appendPlace(c.before[:0], b.File.Path, b.Position), `,"offset":`...)
	c.after = c.stamp.append(appendInt(append(c.after[:0], `,"epoch":`...), int64(b.LeaderEpoch)), ms)
	if b.Control() {
		c.after = append(c.after, `,"control":true`...)
	}
	if r.bad {
		c.after = append(c.after, `,"damaged":true`...)
	}
	c.after = appendCommitted(c.after, b)
}

// appendPlace begins an object with a file and a position in it.
func appendPlace(dst []byte, file string, position int64) []byte {
	dst = metadata.AppendJSONString(append(dst, `{"file":`...), file)
	return appendInt(append(dst, `,"position":`...), position)
}

// appendBatchJSON appends the header of a batch as one JSON object.
func appendBatchJSON(dst []byte, b *metalog.Batch, bad bool, stamp *stamper) []byte {
	dst = appendPlace(dst, b.File.Path, b.Position)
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
	dst = appendPlace(dst, d.File, d.Position)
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

// append appends the field of a time in ms since 1970, unless it is before that, or after the year 9999.
func (s *stamper) append(dst []byte, ms int64) []byte {
	second, milli := ms/1000, ms%1000
	if ms < 0 || second > lastSecond {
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
