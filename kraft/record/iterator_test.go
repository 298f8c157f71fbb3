package record

import (
	"reflect"
	"testing"
)

// FuzzPlain verifies that the fast path readSimple agrees with read whenever it accepts a
// record.
func FuzzPlain(f *testing.F) {
	seeds := []Record{
		{Value: []byte("abc")},
		{OffsetDelta: 70, Value: make([]byte, 100)},
		{OffsetDelta: 9000},
		{Key: []byte("k"), Value: []byte{}},
	}
	for _, r := range seeds {
		f.Add(AppendRecord(nil, &r))
	}

	f.Fuzz(func(t *testing.T, body []byte) {
		var fast, slow Iterator
		fast.Start(&Batch{Count: 1}, append(make([]byte, HeaderSize), body...))
		slow.Start(&Batch{Count: 1}, append(make([]byte, HeaderSize), body...))
		if !fast.readSimple() {
			return
		}

		err := slow.read()
		if err != nil || fast.rd.Pos() != slow.rd.Pos() || !reflect.DeepEqual(fast.rec, slow.rec) {
			t.Errorf("record % x: readSimple returned %+v, but read returned %+v, %v", body, fast.rec, slow.rec, err)
		}
	})
}
