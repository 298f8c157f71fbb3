package dump

import (
	"encoding/base64"
	"strconv"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// This file implements the JSON Lines format, which docs/json/README.md describes.

// appendJSON appends the record as one JSON object.
func (r *recordView) appendJSON(dst []byte, o *Options) []byte {
	r.envelope.update(r)
	dst = append(dst, r.envelope.beforeOffset...)
	dst = strconv.AppendInt(dst, r.batch.Offset(r.rec), 10)
	dst = append(dst, r.envelope.afterOffset...)
	dst = appendRawField(dst, `,"type":"`, r.typeName())
	dst = append(dst, '"')
	if r.value.Version >= 0 {
		dst = appendIntField(dst, `,"recordVersion":`, int64(r.value.Version))
	}

	switch {
	case o.NoData:
		// The object ends here.
	case r.err != nil:
		dst = r.appendErrorJSON(dst, o.ShowSecrets)
	case r.stateDecoder != nil:
		dst = r.appendStateJSON(dst)
	default:
		dst = append(dst, `,"data":`...)
		dst = r.appendObject(dst, o.ShowSecrets)
	}
	return append(dst, '}')
}

// appendErrorJSON appends the decoding error and the record's value in base64.
func (r *recordView) appendErrorJSON(dst []byte, showSecrets bool) []byte {
	dst = appendJSONStringField(dst, `,"error":`, r.err.Error())
	if !showSecrets && r.mayContainSecret() {
		return append(dst, `,"data":{"raw":`+redactedJSON+`}`...)
	}
	dst = append(dst, `,"data":{"raw":"`...)
	dst = base64.StdEncoding.AppendEncode(dst, r.rec.Value)
	return append(dst, `"}`...)
}

// appendStateJSON appends the key and value of a record in a coordinator's topic. The value
// of a tombstone is null.
func (r *recordView) appendStateJSON(dst []byte) []byte {
	if r.typ.Control {
		dst = appendIntField(dst, `,"data":{"coordinatorEpoch":`, coordinatorEpoch(r.rec.Value))
		return append(dst, '}')
	}

	if r.state.Key != nil {
		dst = append(dst, `,"recordKey":`...)
		dst = append(dst, r.state.Key...)
	}
	if r.state.Value == nil {
		return append(dst, `,"data":null`...)
	}
	dst = append(dst, `,"data":`...)
	return append(dst, r.state.Value...)
}

// appendObject appends the fields of a metadata or control record as a JSON object.
//
// Kafka stores fenced and inControlledShutdown as booleans in RegisterBrokerRecord, but as
// 1 or -1 in BrokerRegistrationChangeRecord. Unlike appendData, appendObject prints booleans
// for both records, so that each field has a single JSON type.
func (r *recordView) appendObject(dst []byte, showSecrets bool) []byte {
	start := len(dst)
	dst = r.appendData(dst, showSecrets)

	change, ok := r.value.Record.(*metadata.BrokerRegistrationChangeRecord)
	if !ok {
		return dst
	}

	// Leave other values alone, because the textual replacement would turn 12 into true2.
	if !isKnownFlag(change.Fenced) || !isKnownFlag(change.InControlledShutdown) {
		return dst
	}
	object := flagsToBooleans.Replace(string(dst[start:]))
	return append(dst[:start], object...)
}

// isKnownFlag reports whether a flag of a BrokerRegistrationChangeRecord is 1 (set),
// -1 (cleared) or 0 (unchanged).
func isKnownFlag(flag int8) bool {
	return flag >= -1 && flag <= 1
}

// flagsToBooleans rewrites the flags in the JSON of a BrokerRegistrationChangeRecord.
var flagsToBooleans = strings.NewReplacer(
	`"fenced":1`, `"fenced":true`,
	`"fenced":-1`, `"fenced":false`,
	`"inControlledShutdown":1`, `"inControlledShutdown":true`,
	`"inControlledShutdown":-1`, `"inControlledShutdown":false`,
)

// An envelopeCache holds the JSON members that consecutive records share if they have the
// same batch and timestamp.
type envelopeCache struct {
	// These fields identify the batch and the timestamp to which the cached text applies.
	file      *metalog.File
	position  int64
	timestamp int64

	beforeOffset []byte // from the opening brace up to the value of "offset"
	afterOffset  []byte // the shared members that follow that value
	times        timeFormatter
}

// update rebuilds the cached text unless it already applies to r.
func (c *envelopeCache) update(r *recordView) {
	b := r.batch
	timestamp := b.Timestamp(r.rec)
	isSameBatch := c.file == b.File && c.position == b.Position
	if isSameBatch && c.timestamp == timestamp {
		return
	}
	c.file = b.File
	c.position = b.Position
	c.timestamp = timestamp

	c.beforeOffset = appendLocation(c.beforeOffset[:0], b.File.Path, b.Position)
	c.beforeOffset = append(c.beforeOffset, `,"offset":`...)

	after := appendIntField(c.afterOffset[:0], `,"epoch":`, int64(b.LeaderEpoch))
	after = c.times.appendField(after, timestamp)
	if b.Control() {
		after = append(after, `,"control":true`...)
	}
	if r.isDamaged {
		after = append(after, `,"damaged":true`...)
	}
	c.afterOffset = appendUncommitted(after, b)
}

// appendLocation opens an object with the members "file" and "position".
func appendLocation(dst []byte, file string, position int64) []byte {
	dst = appendJSONStringField(dst, `{"file":`, file)
	return appendIntField(dst, `,"position":`, position)
}

// appendBatchJSON appends the header of a batch as one JSON object.
func appendBatchJSON(dst []byte, b *metalog.Batch, isDamaged bool, times *timeFormatter) []byte {
	dst = appendLocation(dst, b.File.Path, b.Position)
	dst = appendIntField(dst, `,"size":`, int64(b.Size()))
	dst = appendIntField(dst, `,"firstOffset":`, b.BaseOffset)
	dst = appendIntField(dst, `,"lastOffset":`, b.LastOffset())
	dst = appendIntField(dst, `,"recordCount":`, int64(b.Count))
	dst = appendIntField(dst, `,"epoch":`, int64(b.LeaderEpoch))
	dst = times.appendField(dst, b.MaxTimestamp)
	dst = appendBoolField(dst, `,"control":`, b.Control())
	dst = appendRawField(dst, `,"compression":"`, b.Compression().String())
	dst = append(dst, '"')
	dst = appendIntField(dst, `,"crc":`, int64(b.CRC))
	dst = appendBoolField(dst, `,"valid":`, !isDamaged)
	dst = appendUncommitted(dst, b)
	return append(dst, '}')
}

// appendUncommitted appends the member "uncommitted" if it applies to b.
func appendUncommitted(dst []byte, b *metalog.Batch) []byte {
	if !b.File.Uncommitted {
		return dst
	}
	return append(dst, `,"uncommitted":true`...)
}

// appendDamageJSON appends damage as one JSON object.
func appendDamageJSON(dst []byte, d *metalog.Damage) []byte {
	dst = appendLocation(dst, d.File, d.Position)
	dst = appendIntField(dst, `,"length":`, d.Length)
	dst = appendRawField(dst, `,"damageKind":"`, d.Kind.String())
	dst = append(dst, '"')
	dst = appendIntField(dst, `,"firstOffset":`, d.FirstOffset)
	dst = appendIntField(dst, `,"lastOffset":`, d.LastOffset)
	dst = appendBoolField(dst, `,"tail":`, d.Tail)
	dst = appendJSONStringField(dst, `,"message":`, d.Err.Error())
	return append(dst, '}')
}

// maxUnixSecond is the last second of the year 9999, the latest time in RFC 3339.
const maxUnixSecond = 253402300799

// A timeFormatter formats timestamps. It caches the text up to the seconds, which
// consecutive records usually share.
type timeFormatter struct {
	second int64  // the Unix time that prefix represents
	prefix []byte // such as "2006-01-02T15:04:05."
}

// appendField appends the member "time" for ms, in milliseconds since the Unix epoch.
// It appends nothing if ms is negative or after the year 9999.
func (f *timeFormatter) appendField(dst []byte, ms int64) []byte {
	second := ms / 1000
	if ms < 0 || second > maxUnixSecond {
		return dst
	}
	if f.prefix == nil || f.second != second {
		f.second = second
		f.prefix = time.Unix(second, 0).UTC().AppendFormat(f.prefix[:0], "2006-01-02T15:04:05.")
	}

	// The three digits are computed by hand because this runs for each record.
	milli := ms % 1000
	hundreds := byte(milli / 100)
	tens := byte(milli / 10 % 10)
	ones := byte(milli % 10)

	dst = append(dst, `,"time":"`...)
	dst = append(dst, f.prefix...)
	return append(dst, '0'+hundreds, '0'+tens, '0'+ones, 'Z', '"')
}
