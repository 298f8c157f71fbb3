package dump

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/coordinator"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// Filter selects records; all its conditions must hold. The zero value selects every record.
type Filter struct {
	Range *metalog.Range // the part of the log a record is in; nil for all
	Epoch *int32         // the leader epoch of the batch; nil for any
	Types *TypeSet       // the record types; nil for any
	Topic *Topic         // the topic a record is about; nil for any
	// Partition is the partition a record is about, and Broker the broker; nil for any.
	Partition, Broker *int32
	Group             string // the consumer, share or streams group that a record of a coordinator's topic is about; "" for any
	User              string // the user a record is about; "" for any
	// Grep must match the line that is printed; nil for none.
	Grep  *regexp.Regexp
	Query *Query // run on the record's JSON object; nil for none
}

// records reports whether some records of a batch may be selected and others not.
func (f *Filter) records() bool {
	return f.Range != nil || f.content() || f.Types != nil
}

// content reports whether a record must be decoded, or printed, to know if it is selected.
func (f *Filter) content() bool {
	return f.decoded() || f.Grep != nil || f.Query != nil
}

// decoded reports whether a record must be decoded to know if it is selected.
func (f *Filter) decoded() bool {
	return f.Topic != nil || f.Partition != nil || f.Broker != nil || f.User != "" || f.Group != ""
}

// batch reports whether records of the batch can be selected, by its header alone.
func (f *Filter) batch(b *metalog.Batch) bool {
	if f.Epoch != nil && b.LeaderEpoch != *f.Epoch {
		return false
	}
	r := f.Range
	return r == nil || b.LastOffset() >= r.From && b.MaxTimestamp >= r.FromTime && !f.after(b)
}

// header reports whether a record is selected as far as can be known without decoding it.
func (f *Filter) header(r *row) bool {
	return f.Range.Contains(r.batch.Offset(r.rec), r.batch.Timestamp(r.rec)) &&
		(f.Types == nil || r.topic != nil || slices.Contains(f.Types.records, r.typ))
}

// fields reports whether a decoded record is selected by what it is about.
func (f *Filter) fields(r *row) bool {
	if r.topic != nil {
		return f.state(r.state)
	}
	if !f.decoded() {
		return true
	}
	rec := r.value.Record
	if rec == nil || f.Group != "" {
		return false
	}
	return (f.Topic == nil || f.Topic.concerns(rec)) && (f.Partition == nil || concernsPartition(rec, *f.Partition)) &&
		(f.Broker == nil || concernsBroker(rec, *f.Broker)) && (f.User == "" || concernsUser(rec, f.User))
}

// TypeSet is a set of record types.
type TypeSet struct {
	records []metalog.RecordType
	states  []*coordinator.Type
}

// ParseTypes returns the set of the named types. A name is that of Kafka's class, with or without "Record", or the one
// kafka-dump-log prints, of metadata or control records; upper and lower case are alike.
func ParseTypes(names []string) (*TypeSet, error) {
	known := map[string]metalog.RecordType{}
	for _, t := range metadata.Types() {
		known[plainName(t.Name)] = metalog.RecordType{Number: t.APIKey}
	}
	for _, t := range metadata.ControlTypes() {
		for _, name := range []string{t.Name, t.DumpName, t.Label} {
			known[plainName(name)] = metalog.RecordType{Control: true, Number: t.Number}
		}
	}
	set := &TypeSet{}
	for _, name := range names {
		name = strings.ReplaceAll(strings.TrimSpace(name), "-", "_")
		if t, ok := known[plainName(name)]; ok {
			set.records = append(set.records, t)
		} else if t := coordinator.TypeNamed(name); t != nil {
			set.states = append(set.states, t)
		} else {
			return nil, fmt.Errorf("unknown record type %q", name)
		}
	}
	return set, nil
}

func plainName(name string) string {
	return strings.TrimSuffix(strings.ToLower(strings.ReplaceAll(name, "_", "")), "record")
}

// TypeNames returns all names of types as kafka-dump-log prints them, those of control records last.
func TypeNames() []string {
	var names []string
	for _, t := range metadata.Types() {
		names = append(names, t.DumpName)
	}
	for _, t := range metadata.ControlTypes() {
		names = append(names, t.DumpName)
	}
	return names
}

// begin returns the position in a file of the first batch that can be selected, or of one before it.
func (f *Filter) begin(file *metalog.File) (pos int64, err error) {
	if f.Range != nil {
		pos, err = file.SeekOffset(f.Range.From)
	}
	if f.Range != nil && f.Range.FromTime > math.MinInt64 && err == nil {
		var p int64
		p, err = file.SeekTime(f.Range.FromTime)
		pos = max(pos, p)
	}
	if f.Epoch != nil && err == nil {
		var p int64
		p, err = file.SeekEpoch(*f.Epoch)
		pos = max(pos, p)
	}
	return pos, err
}

// end returns the position in a file after which nothing can be selected. Times go back where a clock was set back, or another controller takes
// over: the rest is searched for such places.
func (f *Filter) end(file *metalog.File, size int64) (pos int64, err error) {
	switch {
	case f.Range != nil && f.Range.To < metalog.End:
		pos, err = file.SeekOffset(f.Range.To)
	case f.Range != nil && f.Range.ToTime < math.MaxInt64:
		pos, err = file.SeekTime(f.Range.ToTime)
	case f.Epoch != nil:
		pos, err = file.SeekEpoch(*f.Epoch + 1)
	default:
		return size, nil
	}
	for err == nil {
		var end int64
		if end, err = f.stop(file, pos, size); err == nil {
			pos = file.Sample(end+chunkSize, func(b *metalog.Batch) bool { return !f.beyond(b) })
		}
		if pos < 0 {
			return end, err
		}
	}
	return 0, err
}

// stop returns where a whole chunk after a position is beyond the filter, or the end of the file.
func (f *Filter) stop(file *metalog.File, pos, size int64) (int64, error) {
	end := int64(-1)
	for b, err := range file.Batches(pos) {
		switch {
		case err != nil && !errors.As(err, new(*metalog.Damage)):
			return 0, err
		case b.Data == nil:
		case !f.beyond(&b):
			end = -1
		case end < 0:
			end = b.Position
		case b.Position-end > chunkSize:
			return end, nil
		}
	}
	if end >= 0 {
		return end, nil
	}
	return size, nil
}

// beyond reports whether a batch comes after all that can be selected.
func (f *Filter) beyond(b *metalog.Batch) bool {
	return f.Epoch != nil && b.LeaderEpoch > *f.Epoch || f.Range != nil && f.after(b)
}

// after reports whether a batch is behind the range.
func (f *Filter) after(b *metalog.Batch) bool {
	return b.BaseOffset > f.Range.To || !b.LogAppendTime() && b.BaseTimestamp > f.Range.ToTime
}
