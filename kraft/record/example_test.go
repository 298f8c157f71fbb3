package record_test

import (
	"fmt"
	"log"

	"github.com/kraftctl/kraftctl/kraft/record"
)

func Example() {
	const (
		baseOffset  = 100
		leaderEpoch = 1
		timestamp   = 1700000000000
	)
	header := record.NewBatch(baseOffset, leaderEpoch, timestamp)
	encoded := record.AppendBatch(nil, header, []record.Record{
		{Key: []byte("a"), Value: []byte("first")},
		{OffsetDelta: 1, Key: []byte("b")},
	})

	batch, data, err := record.Parse(encoded)
	if err != nil {
		log.Fatal(err)
	}
	if err := record.CheckCRC(data); err != nil {
		log.Fatal(err)
	}
	fmt.Printf("%d records from offset %d\n", batch.Count, batch.BaseOffset)

	var it record.Iterator
	it.Start(&batch, data)
	for it.Next() {
		r := it.Record()
		fmt.Printf("%d %s=%s null=%t\n", batch.Offset(r), r.Key, r.Value, r.Value == nil)
	}
	if err := it.Err(); err != nil {
		log.Fatal(err)
	}

	// Output:
	// 2 records from offset 100
	// 100 a=first null=false
	// 101 b= null=true
}
