package record_test

import (
	"fmt"

	"github.com/kraftctl/kraftctl/kraft/record"
)

func Example() {
	header := record.Batch{Magic: record.Magic, BaseOffset: 100, ProducerID: record.None, BaseSequence: record.None}
	data := record.AppendBatch(nil, header, []record.Record{
		{Key: []byte("a"), Value: []byte("first")},
		{OffsetDelta: 1, Key: []byte("b")},
	})

	b, whole, err := record.Parse(data)
	fmt.Println(b.BaseOffset, b.Count, err, record.CheckCRC(whole))

	var it record.Iterator
	it.Start(&b, whole)
	for it.Next() {
		r := it.Record()
		fmt.Printf("%d %s=%s null=%t\n", b.Offset(r), r.Key, r.Value, r.Value == nil)
	}

	fmt.Println(it.Err())
	// Output:
	// 100 2 <nil> <nil>
	// 100 a=first null=false
	// 101 b= null=true
	// <nil>
}
