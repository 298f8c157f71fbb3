package record

import (
	"reflect"
	"testing"
)

// FuzzReadSimple verifies that the fast path readSimple agrees with read whenever it accepts a
// record.
func FuzzReadSimple(f *testing.F) {
	seeds := []Record{
		{Value: []byte("abc")},
		{OffsetDelta: 70, Value: make([]byte, 100)},
		{Value: []byte("noop")},
		{OffsetDelta: 9000},
		{Key: []byte("k"), Value: []byte{}},
	}
	for _, r := range seeds {
		f.Add(AppendRecord(nil, &r))
	}

	f.Fuzz(func(t *testing.T, body []byte) {
		batch := &Batch{Count: 1}
		data := append(make([]byte, HeaderSize), body...) // Start skips the header bytes

		var fast, slow Iterator
		fast.Start(batch, data)
		slow.Start(batch, data)
		if !fast.readSimple() {
			return
		}

		if err := slow.read(); err != nil {
			t.Fatalf("record % x: readSimple accepted it, but read returned %v", body, err)
		}
		if fast.rd.Pos() != slow.rd.Pos() {
			t.Errorf("record % x: readSimple stopped at byte %d, want %d", body, fast.rd.Pos(), slow.rd.Pos())
		}
		if !reflect.DeepEqual(fast.rec, slow.rec) {
			t.Errorf("record % x: readSimple decoded %+v, want %+v", body, fast.rec, slow.rec)
		}
	})
}
