package dump

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/coordinator"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// row is a record and where it was found.
type row struct {
	batch *metalog.Batch
	rec   *record.Record
	bad   bool // the batch is damaged

	typ   metalog.RecordType
	value metalog.Record // has the version, and once the record is decoded what it holds, unless there is err
	err   error
	dec   metadata.Decoder

	// In the topics of coordinators, topic takes the place of dec, and state that of what value holds; it is nil for a control record.
	topic *coordinator.Decoder
	state *coordinator.Record

	alike *metadata.Alike[[]byte] // has the fields behind partition and topic as JSON; nil where none are kept
	said  []byte                  // those of this record, which is not decoded then
	same  repeated
}

// Describe returns the type of a record as kafka-dump-log names it, and its fields as JSON, without its secrets unless asked for. The error
// is why it cannot be read.
func Describe(b *metalog.Batch, rec *record.Record, showSecrets bool) (name string, data json.RawMessage, err error) {
	r := row{batch: b, rec: rec}
	r.identify()
	if r.decode(); r.err != nil {
		return r.typeName(), nil, r.err
	}
	return r.typeName(), r.appendObject(nil, showSecrets), nil
}

// identify finds out the type without decoding the rest.
func (r *row) identify() {
	r.typ, r.value, r.state, r.err = r.batch.TypeOf(r.rec), metalog.Record{}, nil, nil
	switch {
	case r.typ.Control:
	case r.topic != nil:
		r.typ.Number = -1
	case r.typ.Number >= 0 && r.rec.Value[2] < 0x80:
		r.value.Version = int16(r.rec.Value[2])
	}
}

// recall reports whether the record is about a partition, and the fields behind that are known from another record.
func (r *row) recall() (known bool) {
	r.said = nil
	if r.alike != nil && !r.typ.Control {
		r.said, known = r.alike.Of(r.rec.Value)
	}
	return known
}

// decode decodes the value. Of the record of a coordinator, type and version cannot be known before.
func (r *row) decode() {
	switch {
	case r.topic == nil:
		if r.err = r.value.Decode(&r.dec, r.batch, r.rec); r.value.Record != nil {
			r.typ.Number = r.value.Record.APIKey()
		}
	case !r.typ.Control:
		r.state, r.err = r.topic.Decode(r.rec.Key, r.rec.Value)
		if unknown, ok := errors.AsType[*coordinator.UnknownError](r.err); ok {
			r.typ.Number, r.value.Version = unknown.Type, unknown.Version
		} else if r.state.Type != nil {
			r.typ.Number, r.value.Version = r.state.Type.Number, r.state.Version
		}
	}
}

// typeName returns the type as kafka-dump-log names it.
func (r *row) typeName() string {
	switch n := int(r.typ.Number); {
	case r.topic == nil:
		return r.typ.String()
	case r.typ.Control && n >= 0 && n < len(marker):
		return marker[n]
	case r.state == nil || r.state.Type == nil:
		return "UNKNOWN_" + strconv.Itoa(n)
	}
	return r.state.Type.DumpName
}

// appendData appends the fields of the record as JSON, without its secrets unless asked for.
func (r *row) appendData(dst []byte, showSecrets bool) []byte {
	switch {
	case r.value.Control != nil:
		return r.value.Control.AppendJSON(dst, metadata.ControlVersion)
	case r.said != nil:
		return append(metadata.AppendPartition(dst, r.rec.Value), r.said...)
	case r.value.Record == nil:
		return append(dst, "null"...)
	}
	from := len(dst)
	dst = r.value.Record.AppendJSON(dst, r.value.Version)
	if r.alike != nil {
		r.alike.Keep(r.rec.Value, func() []byte {
			var head [80]byte
			return bytes.Clone(dst[from+len(metadata.AppendPartition(head[:0], r.rec.Value)):])
		})
	}
	if !showSecrets {
		fields := metadata.Secrets(r.value.Record)
		if _, ok := r.value.Record.(*metadata.Unknown); ok && r.secretive() {
			fields = []string{"raw"} // the field that holds a record whose fields are not known
		}
		if len(fields) > 0 {
			dst = mask(dst, from, fields)
		}
	}
	return dst
}

// secretive reports whether bytes that cannot be known apart into fields may hold a secret: the type has secrets, or is not known
// even by its number.
func (r *row) secretive() bool {
	if r.typ.Control || r.topic != nil {
		return false
	}
	if t, ok := metadata.TypeOf(r.typ.Number); ok && len(t.Secrets) > 0 {
		return true
	}
	return r.typ.Number < 0 || r.typ.Number == (*metadata.ConfigRecord)(nil).APIKey()
}

func appendInt(dst []byte, v int64) []byte { return strconv.AppendInt(dst, v, 10) }

// appendText appends a record as kafka-dump-log prints it, without a line break.
func (r *row) appendText(dst []byte, o *Options) []byte {
	dst = AppendRecordHead(dst, &r.batch.Batch, r.rec)
	if o.NoData {
		return dst
	}
	if r.typ.Control {
		return AppendControl(dst, r.rec)
	}
	if r.topic != nil {
		return r.appendStateText(dst)
	}
	dst = append(dst, " payload: "...)
	if r.err != nil {
		dst = appendInt(append(dst, "Error at "...), r.batch.Offset(r.rec))
		return append(append(dst, ", skipping. "...), r.err.Error()...)
	}
	dst = append(append(dst, `{"type":"`...), r.typeName()...)
	dst = appendInt(append(dst, `","version":`...), int64(r.value.Version))
	dst = r.appendData(append(dst, `,"data":`...), o.ShowSecrets)
	return append(dst, '}')
}

// redacted stands for a secret.
const redacted = `"` + release.Redacted + `"`

// jsonValue is a text, a number, a truth value or null at the start of JSON.
var jsonValue = text.LazyRegexp(`^(?:"(?:[^"\\]|\\.)*"|[^,}]*)`)

// mask replaces, in the JSON object that dst has from position from on, the values of the named fields, before which there are no objects.
func mask(dst []byte, from int, fields []string) []byte {
	for _, field := range fields {
		_, rest, found := bytes.Cut(dst[from:], []byte(`"`+field+`":`)) // within a text, quotes have a backslash
		value := jsonValue().Find(rest)
		if at := len(dst) - len(rest); found && string(value) != "null" {
			dst = slices.Replace(dst, at, at+len(value), []byte(redacted)...)
		}
	}
	return dst
}

// newRow returns the memory for records of a coordinator's topic, or of a metadata log when that is nil.
func newRow(t *coordinator.Topic) row {
	if t == nil {
		return row{}
	}
	return row{topic: coordinator.NewDecoder(t)}
}

// topicOf returns the coordinator's topic that a file belongs to, by the name of its directory; nil for a metadata log.
func topicOf(f *metalog.File) *coordinator.Topic {
	path, err := filepath.Abs(f.Path) // the file may be in the working directory
	if err != nil {
		return nil
	}
	return coordinator.TopicOf(filepath.Dir(path))
}

// marker names the control records of transactions (ControlRecordType).
var marker = [...]string{"ABORT", "COMMIT"}

// appendStateText appends key and payload of a coordinator's record as kafka-dump-log prints them.
func (r *row) appendStateText(dst []byte) []byte {
	if r.err != nil {
		dst = appendInt(append(dst, " key: Error at offset "...), r.batch.Offset(r.rec))
		return append(append(dst, ", skipping. "...), r.err.Error()...)
	}
	if r.state.Key != nil {
		dst = appendInt(append(dst, ` key: {"type":"`...), int64(r.typ.Number))
		dst = append(append(append(dst, `","data":`...), r.state.Key...), '}')
	}
	if r.state.Value == nil {
		return append(dst, " payload: <DELETE>"...)
	}
	dst = appendInt(append(dst, ` payload: {"version":"`...), int64(r.value.Version))
	return append(append(append(dst, `","data":`...), r.state.Value...), '}')
}

// appendStateJSON appends the fields of its key and value; null is the value of a record that deletes what was known of its key.
func (r *row) appendStateJSON(dst []byte) []byte {
	if r.typ.Control {
		return append(appendInt(append(dst, `,"data":{"coordinatorEpoch":`...), coordinatorEpoch(r.rec.Value)), '}')
	}
	if r.state.Key != nil {
		dst = append(append(dst, `,"recordKey":`...), r.state.Key...)
	}
	if r.state.Value == nil {
		return append(dst, `,"data":null`...)
	}
	return append(append(dst, `,"data":`...), r.state.Value...)
}

// coordinatorEpoch returns what the marker of a transaction holds, after a version.
func coordinatorEpoch(value []byte) int64 {
	if len(value) < 6 {
		return -1
	}
	return int64(int32(binary.BigEndian.Uint32(value[2:])))
}

// state reports whether the record of a coordinator is about what is asked for.
func (f *Filter) state(rec *coordinator.Record) bool {
	if rec == nil {
		return f.Types == nil && !f.decoded()
	}
	if f.Types != nil && !slices.Contains(f.Types.states, rec.Type) {
		return false
	}
	named := f.Topic == nil || slices.ContainsFunc(rec.Topics, f.Topic.named) ||
		slices.ContainsFunc(rec.TopicIDs, func(id metadata.UUID) bool { return f.Topic.ids[id] })
	return named && f.Broker == nil && f.User == "" && (f.Group == "" || slices.Contains(rec.Groups, f.Group)) &&
		(f.Partition == nil || slices.Contains(rec.Partitions, *f.Partition))
}
