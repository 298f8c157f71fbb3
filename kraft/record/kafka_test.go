package record_test

import (
	"fmt"
	"math"
	"os"
	"reflect"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/record"
)

// The parameters with which testdata/kafka/BatchOracle.java wrote the batches.
const (
	kafkaBaseOffset    = 100
	kafkaLeaderEpoch   = 5
	kafkaProducerID    = 7
	kafkaProducerEpoch = 3
	kafkaBaseSequence  = math.MaxInt32 - 10 // wraps around within every batch

	kafkaBaseTimestamp int64 = 1700000000000
	kafkaTimestampStep int64 = 3 // milliseconds between records
)

// readKafkaBatch returns a batch from testdata/kafka, which Kafka itself wrote.
func readKafkaBatch(t testing.TB, name string) []byte {
	t.Helper()
	data, err := os.ReadFile("testdata/kafka/" + name + ".bin")
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// TestKafkaBatches reads what Kafka wrote with every codec.
func TestKafkaBatches(t *testing.T) {
	recordCounts := map[string]int{"none": 20, "gzip": 500, "snappy": 500, "lz4": 500, "zstd": 500}

	var it record.Iterator // shared, to cover reuse with different codecs
	for codec, count := range recordCounts {
		t.Run(codec, func(t *testing.T) {
			data := readKafkaBatch(t, "v2-"+codec)
			b, parsed, err := record.Parse(data)
			if err != nil {
				t.Fatalf("Parse: %v", err)
			}
			if len(parsed) != len(data) {
				t.Fatalf("Parse returned %d bytes, want %d", len(parsed), len(data))
			}
			if b.Size() != len(data) {
				t.Fatalf("Size() = %d, want %d", b.Size(), len(data))
			}
			if err := record.CheckCRC(data); err != nil {
				t.Error(err)
			}
			checkHeader(t, &b, codec, count)

			it.Start(&b, data)
			for i := range count {
				if !it.Next() {
					t.Fatalf("record %d: %v", i, it.Err())
				}
				checkRecord(t, &b, it.Record(), i)
			}
			if it.Next() {
				t.Errorf("Next() = true after all %d records, want false", count)
			}
			if err := it.Err(); err != nil {
				t.Errorf("Err() = %v after the last record, want nil", err)
			}
		})
	}
}

// checkHeader verifies the header of a batch of count records that Kafka wrote with codec.
func checkHeader(t *testing.T, b *record.Batch, codec string, count int) {
	t.Helper()
	fields := []struct {
		name      string
		got, want any
	}{
		{name: "BaseOffset", got: b.BaseOffset, want: kafkaBaseOffset},
		{name: "LastOffset", got: b.LastOffset(), want: kafkaBaseOffset + count - 1},
		{name: "NextOffset", got: b.NextOffset(), want: kafkaBaseOffset + count},
		{name: "Count", got: b.Count, want: count},
		{name: "LeaderEpoch", got: b.LeaderEpoch, want: kafkaLeaderEpoch},
		{name: "Magic", got: b.Magic, want: 2},
		{name: "Compression", got: b.Compression(), want: codec},
		{name: "ProducerID", got: b.ProducerID, want: kafkaProducerID},
		{name: "ProducerEpoch", got: b.ProducerEpoch, want: kafkaProducerEpoch},
		{name: "BaseSequence", got: b.BaseSequence, want: kafkaBaseSequence},
		{name: "LogAppendTime", got: b.LogAppendTime(), want: false},
		{name: "Transactional", got: b.Transactional(), want: false},
		{name: "Control", got: b.Control(), want: false},
		{name: "MaxTimestamp", got: b.MaxTimestamp, want: kafkaBaseTimestamp + kafkaTimestampStep*int64(count-1)},
	}
	for _, field := range fields {
		// Compare as text, because the integer types differ.
		if fmt.Sprint(field.got) != fmt.Sprint(field.want) {
			t.Errorf("%s = %v, want %v", field.name, field.got, field.want)
		}
	}

	// Sequence numbers continue at 0 after MaxInt32 (DefaultRecordBatch.incrementSequence).
	const recordsBeforeWrap = math.MaxInt32 - kafkaBaseSequence + 1
	wantSequence := int32(count - recordsBeforeWrap - 1)
	if got := b.LastSequence(); got != wantSequence {
		t.Errorf("LastSequence() = %d, want %d", got, wantSequence)
	}
	if _, ok := b.DeleteHorizon(); ok {
		t.Error("DeleteHorizon() reports a horizon, want none")
	}
}

// kafkaRecord returns the key, value and headers that BatchOracle.java gave record i.
func kafkaRecord(i int) record.Record {
	var r record.Record
	if i%3 != 0 {
		r.Key = fmt.Append(nil, "key-", i)
	}
	if i%7 != 0 {
		r.Value = fmt.Append(nil, "value-", i*31)
	}
	if i%5 == 0 {
		r.Headers = []record.Header{{Key: fmt.Sprint("h", i)}, {Key: "trace", Value: []byte{1, 2}}}
	}
	return r
}

// checkRecord verifies that r is record i of a batch that Kafka wrote.
func checkRecord(t *testing.T, b *record.Batch, r *record.Record, i int) {
	t.Helper()
	wantOffset := int64(kafkaBaseOffset + i)
	if got := b.Offset(r); got != wantOffset {
		t.Errorf("record %d: offset = %d, want %d", i, got, wantOffset)
	}
	wantTimestamp := kafkaBaseTimestamp + kafkaTimestampStep*int64(i)
	if got := b.Timestamp(r); got != wantTimestamp {
		t.Errorf("record %d: timestamp = %d, want %d", i, got, wantTimestamp)
	}

	// Unlike bytes.Equal, DeepEqual distinguishes null from empty.
	want := kafkaRecord(i)
	if !reflect.DeepEqual(r.Key, want.Key) {
		t.Errorf("record %d: key = %#v, want %#v", i, r.Key, want.Key)
	}
	if !reflect.DeepEqual(r.Value, want.Value) {
		t.Errorf("record %d: value = %#v, want %#v", i, r.Value, want.Value)
	}
	if fmt.Sprint(r.Headers) != fmt.Sprint(want.Headers) {
		t.Errorf("record %d: headers = %v, want %v", i, r.Headers, want.Headers)
	}
}
