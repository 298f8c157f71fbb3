package metadata

import (
	"encoding/base64"
	"encoding/binary"
	"math"
	"strconv"
	"unicode/utf8"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// appendComma appends a comma unless dst ends where an object or array begins.
func appendComma(dst []byte) []byte {
	if c := dst[len(dst)-1]; c == '{' || c == '[' {
		return dst
	}
	return append(dst, ',')
}

func appendInt[T int8 | int16 | uint16 | int32 | int64](dst []byte, v T) []byte {
	return strconv.AppendInt(dst, int64(v), 10)
}

func appendBool(dst []byte, v bool) []byte { return strconv.AppendBool(dst, v) }

func appendNullString(dst []byte, s NullString) []byte {
	if !s.Valid {
		return append(dst, "null"...)
	}
	return AppendJSONString(dst, s.String)
}

func appendBase64(dst, b []byte) []byte {
	dst = append(dst, '"')
	dst = base64.StdEncoding.AppendEncode(dst, b)
	return append(dst, '"')
}

func appendRaw(dst, b []byte) []byte {
	return append(appendBase64(append(dst, `{"raw":`...), b), '}')
}

func appendUUID(dst []byte, u UUID) []byte {
	dst = append(dst, '"')
	dst = base64.RawURLEncoding.AppendEncode(dst, u[:])
	return append(dst, '"')
}

func appendArray[T any](dst []byte, s []T, one func([]byte, T) []byte) []byte {
	dst = append(dst, '[')
	for _, v := range s {
		dst = one(appendComma(dst), v)
	}
	return append(dst, ']')
}

// appendDouble appends a double as Jackson prints it: Double.toString, in quotes when it is no finite number.
func appendDouble(dst []byte, v float64) []byte {
	switch {
	case math.IsNaN(v):
		return append(dst, `"NaN"`...)
	case math.IsInf(v, 1):
		return append(dst, `"Infinity"`...)
	case math.IsInf(v, -1):
		return append(dst, `"-Infinity"`...)
	}
	return java.AppendDouble(dst, v)
}

// part is a field as far as [Plain] looks at it: its size in bytes if that is fixed, else one of the constants below.
type part int

const (
	text     part = -iota - 1 // compact string, here of valid UTF-8
	nullText                  // the same, or null
	ints                      // compact array of int32
	nullInts                  // the same, or null
	ids                       // compact array of UUIDs
	nullIDs                   // the same, or null
)

// piece is a part, and the first version that has it.
type piece struct {
	part  part
	since byte
}

// shape is how a record is laid out: its fields, then tagged fields by number. The generated shapes leave out records with structures.
type shape struct {
	known  bool
	latest byte
	fields []piece
	tags   []piece
}

// Plain reports whether the value of a record is certain to decode into one of a known type whose names are valid UTF-8. It is several times
// faster than decoding; of a value that is not plain it says nothing.
func Plain(value []byte) bool {
	if len(value) < 3 || value[0] != frameVersion || int(value[1]) >= len(shapes) {
		return false
	}
	s := &shapes[value[1]]
	version := value[2]
	if !s.known || version > s.latest {
		return false
	}
	if value[1] == partitionKey && isPlainPartition(value) {
		return true
	}
	return s.fits(value[3:], version)
}

// isPlainPartition is a shortcut for a PartitionRecord of a known version without tagged
// fields, which nearly all records of a large snapshot are. It may reject a plain record.
func isPlainPartition(value []byte) bool {
	// The lists are the replicas, the ISR, and the replicas that are being removed and added.
	at := aboutAt
	for range 4 {
		if at >= len(value) || value[at] == 0 || value[at] >= 0x80 {
			return false
		}
		at += 1 + 4*int(value[at]-1)
	}

	at += 3 * 4 // the leader, the leader epoch and the partition epoch

	if hasDirectories := value[2] >= 1; hasDirectories {
		if at >= len(value) || value[at] == 0 || value[at] >= 0x80 {
			return false
		}
		at += 1 + 16*int(value[at]-1)
	}
	return at == len(value)-1 && value[at] == 0
}

// fits reports whether b is exactly the fields and the tagged fields of a version.
func (s *shape) fits(b []byte, version byte) bool {
	for _, p := range s.fields {
		if p.since > version {
			continue
		}
		n := p.part.size(b)
		if n < 0 || n > len(b) {
			return false
		}
		b = b[n:]
	}
	return len(b) > 0 && tagsFit(b[1:], int(b[0]), s.tags, version)
}

// tagsFit reports whether b is exactly count tagged fields.
func tagsFit(b []byte, count int, tags []piece, version byte) bool {
	for ; count > 0; count-- {
		if len(b) < 2 || int(b[0]) >= len(tags) || b[1] >= 0x80 || int(b[1]) > len(b)-2 {
			return false
		}
		p, content := tags[b[0]], b[2:2+int(b[1])]
		if p.since > version || p.part.size(content) != len(content) {
			return false
		}
		b = b[2+len(content):]
	}
	return len(b) == 0
}

// size returns the number of bytes the field takes at the start of b, or -1 when it is not plain.
func (f part) size(b []byte) int {
	if f > 0 {
		return int(f)
	}
	if len(b) == 0 || b[0] >= 0x80 {
		return -1
	}
	switch n := int(b[0]) - 1; {
	case n < 0 && (f == nullText || f == nullInts || f == nullIDs):
		return 1
	case n < 0:
	case f == ints || f == nullInts:
		return 1 + 4*n
	case f == ids || f == nullIDs:
		return 1 + 16*n
	case n < len(b) && utf8.Valid(b[1:1+n]):
		return 1 + n
	}
	return -1
}

// PartitionOf returns the partition that the value of a record is about; false for records of other types. It reads no more
// of the value: both types begin with the partition and the topic in all versions.
func PartitionOf(value []byte) (topic UUID, partition int32, ok bool) {
	if len(value) < aboutAt || value[0] != frameVersion || value[1] != partitionKey && value[1] != partitionChangeKey || value[2] > shapes[value[1]].latest {
		return UUID{}, 0, false
	}
	return UUID(value[7:aboutAt]), int32(binary.BigEndian.Uint32(value[3:])), true
}

const partitionKey, partitionChangeKey = 3, 5

// aboutAt is where a record begins to say something about its partition.
const aboutAt = 23

// Alike keeps something for the records that say the same of many partitions, as nearly all of a snapshot do.
type Alike[T any] struct {
	kept [partitionChangeKey + 1]struct { // by API key
		version byte
		by      map[string]T
	}
}

// mostAlike bounds how much is kept: it is more than the replicas, epochs and leaders of most clusters make.
const mostAlike = 1 << 14

// Of returns what was kept for records like the one with a value.
func (a *Alike[T]) Of(value []byte) (found T, ok bool) {
	if _, _, is := PartitionOf(value); is {
		if k := &a.kept[value[1]]; k.version == value[2] {
			found, ok = k.by[string(value[aboutAt:])]
		}
	}
	return found, ok
}

// Keep keeps something for records like the one with a value, if that is about a partition.
func (a *Alike[T]) Keep(value []byte, something func() T) {
	if _, _, is := PartitionOf(value); !is {
		return
	}
	k := &a.kept[value[1]]
	if k.by == nil || k.version != value[2] {
		k.version, k.by = value[2], map[string]T{}
	}
	if len(k.by) < mostAlike {
		k.by[string(value[aboutAt:])] = something()
	}
}

// AppendPartition appends how the JSON of each record about a partition begins: with its number and topic.
func AppendPartition(dst, value []byte) []byte {
	topic, partition, _ := PartitionOf(value)
	dst = appendInt(append(dst, `{"partitionId":`...), partition)
	return appendUUID(append(dst, `,"topicId":`...), topic)
}

// OfPartition reports whether the value of a record is certain to be about a partition, and to be valid.
func OfPartition(value []byte) bool {
	_, _, ok := PartitionOf(value)
	return ok && Plain(value)
}

// Except passes over the values of records of all types but the given ones; see the Skip of a span.
func Except(types ...Record) func(value []byte) bool {
	var wanted [256]bool
	for _, t := range types {
		wanted[t.APIKey()] = true
	}
	return func(value []byte) bool { return len(value) > 1 && value[1] < 0x80 && !wanted[value[1]] }
}

// replacement is U+FFFD, which stands for malformed UTF-8.
const replacement = "\uFFFD"

// escapes are the characters that Jackson escapes with a letter; other control characters become \u00XX.
var escapes = [256]byte{'"': '"', '\\': '\\', '\b': 'b', '\t': 't', '\n': 'n', '\f': 'f', '\r': 'r'}

// AppendJSONString appends s in quotes as Jackson prints it for Kafka: quotes, backslashes and control characters
// escaped, everything else as it is. Malformed UTF-8 becomes U+FFFD in the places where Java's decoder puts it.
func AppendJSONString(dst []byte, s string) []byte {
	return append(appendDecoded(append(dst, '"'), s, true), '"')
}

// AppendText appends s as Java prints a string decoded from these bytes: as it is, with U+FFFD in the places where Java's
// UTF-8 decoder puts it for malformed bytes.
func AppendText(dst []byte, s string) []byte { return appendDecoded(dst, s, false) }

func appendDecoded(dst []byte, s string, escape bool) []byte {
	start := 0
	for i := 0; i < len(s); {
		c := s[i]
		if c >= ' ' && c < utf8.RuneSelf && c != '"' && c != '\\' || c < utf8.RuneSelf && !escape {
			i++
			continue
		}
		if c >= utf8.RuneSelf {
			if r, size := utf8.DecodeRuneInString(s[i:]); r != utf8.RuneError || size > 1 {
				i += size
				continue
			}
			dst = append(append(dst, s[start:i]...), replacement...)
			i += malformed(s[i:])
		} else {
			dst = appendEscape(append(dst, s[start:i]...), c)
			i++
		}
		start = i
	}
	return append(dst, s[start:]...)
}

func appendEscape(dst []byte, c byte) []byte {
	if e := escapes[c]; e != 0 {
		return append(dst, '\\', e)
	}
	const hex = "0123456789ABCDEF"
	return append(dst, '\\', 'u', '0', '0', hex[c>>4], hex[c&15])
}

// malformed returns the number of bytes at the start of s, which is not valid UTF-8, for which Java's decoder puts one
// U+FFFD: the longest beginning of a character, or a whole surrogate in three bytes.
func malformed(s string) int {
	if s[0] == 0xED { // after 0xE1 all bytes fit that do in a surrogate
		s = "\xE1" + s[1:min(3, len(s))]
	}
	n := 1
	for n < len(s) && (!utf8.FullRuneInString(s[:n+1]) || utf8.ValidString(s[:n+1])) {
		n++
	}
	return n
}

// Secrets returns the JSON names of the fields of a record that are not shown unless asked for: those of its type, and the value of
// a ConfigRecord whose name is that of a secret ([release.Sensitive]).
func Secrets(rec Record) []string {
	if c, ok := rec.(*ConfigRecord); ok {
		if c.Value.Valid && release.Sensitive(c.Name) {
			return []string{"value"}
		}
		return nil
	}
	if t, ok := TypeOf(rec.APIKey()); ok {
		return t.Secrets
	}
	return nil
}
