package record_test

import (
	"bytes"
	"fmt"
	"math"
	"os"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/record"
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
	var it record.Iterator
	for codec, count := range map[string]int{"none": 20, "gzip": 500, "snappy": 500, "lz4": 500, "zstd": 500} {
		t.Run(codec, func(t *testing.T) {
			data := readKafkaBatch(t, "v2-"+codec)
			b, whole, err := record.Parse(data)
			if err != nil || len(whole) != len(data) || b.Size() != len(data) {
				t.Fatalf("Parse returned %d bytes, %v; want %d bytes", len(whole), err, len(data))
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
			if it.Next() || it.Err() != nil {
				t.Errorf("the batch does not end after %d records: Err() = %v", count, it.Err())
			}
		})
	}
}

func checkHeader(t *testing.T, b *record.Batch, codec string, count int) {
	t.Helper()
	fields := []struct {
		name      string
		got, want any
	}{
		{name: "BaseOffset", got: b.BaseOffset, want: 100},
		{name: "LastOffset", got: b.LastOffset(), want: 99 + count},
		{name: "NextOffset", got: b.NextOffset(), want: 100 + count},
		{name: "Count", got: b.Count, want: count},
		{name: "LeaderEpoch", got: b.LeaderEpoch, want: 5},
		{name: "Magic", got: b.Magic, want: 2},
		{name: "Compression", got: b.Compression(), want: codec},
		{name: "ProducerID", got: b.ProducerID, want: 7},
		{name: "ProducerEpoch", got: b.ProducerEpoch, want: 3},
		{name: "BaseSequence", got: b.BaseSequence, want: math.MaxInt32 - 10},
		{name: "LogAppendTime", got: b.LogAppendTime(), want: false},
		{name: "Transactional", got: b.Transactional(), want: false},
		{name: "Control", got: b.Control(), want: false},
		{name: "MaxTimestamp", got: b.MaxTimestamp, want: 1700000000000 + 3*int64(count-1)},
	}
	for _, field := range fields {
		if fmt.Sprint(field.got) != fmt.Sprint(field.want) {
			t.Errorf("%s = %v, want %v", field.name, field.got, field.want)
		}
	}

	// Sequences wrap around: DefaultRecordBatch.incrementSequence.
	if want := int32(count - 1 - 10 - 1); b.LastSequence() != want {
		t.Errorf("last sequence %d, expected %d", b.LastSequence(), want)
	}
	if _, ok := b.DeleteHorizon(); ok {
		t.Error("DeleteHorizon() reports a horizon, want none")
	}
}

// checkRecord compares the i-th record with the pattern that the test data was generated
// from.
func checkRecord(t *testing.T, b *record.Batch, r *record.Record, i int) {
	t.Helper()
	key := []byte(fmt.Sprint("key-", i))
	value := []byte(fmt.Sprint("value-", i*31))
	if i%3 == 0 {
		key = nil
	}
	if i%7 == 0 {
		value = nil
	}

	sameKey := (key == nil) == (r.Key == nil) && bytes.Equal(r.Key, key)
	sameValue := (value == nil) == (r.Value == nil) && bytes.Equal(r.Value, value)
	if !sameKey || !sameValue {
		t.Errorf("record %d: key, value = %q, %q; want %q, %q", i, r.Key, r.Value, key, value)
	}
	if b.Offset(r) != int64(100+i) || b.Timestamp(r) != 1700000000000+3*int64(i) {
		t.Errorf("record %d: offset, timestamp = %d, %d; want %d, %d",
			i, b.Offset(r), b.Timestamp(r), 100+i, 1700000000000+3*int64(i))
	}

	want := "[]"
	if i%5 == 0 {
		want = fmt.Sprintf("[{h%d []} {trace [1 2]}]", i)
	}
	if got := fmt.Sprint(r.Headers); got != want {
		t.Errorf("record %d: headers = %s, want %s", i, got, want)
	}
}
