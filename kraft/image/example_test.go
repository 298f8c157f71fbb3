package image_test

import (
	"fmt"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// This example loads the state of a cluster at the end of a log, and before an earlier
// offset.
func Example() {
	// Build a log in memory that creates two topics, at offsets 0 and 1.
	var records []record.Record
	for i, name := range []string{"orders", "payments"} {
		topic := &metadata.TopicRecord{Name: name, TopicId: metadata.UUID{15: byte(i + 1)}}
		records = append(records, record.Record{OffsetDelta: int64(i), Value: metadata.AppendFramed(nil, topic, 0)})
	}

	const (
		baseOffset  = 0
		leaderEpoch = 1
		timestamp   = 1767225600000 // 2026-01-01 in Unix milliseconds
	)
	batch := record.AppendBatch(nil, record.NewBatch(baseOffset, leaderEpoch, timestamp), records)
	files := fstest.MapFS{"__cluster_metadata-0/00000000000000000000.log": {Data: batch}}
	log, err := metalog.OpenLog(files, "__cluster_metadata-0", "example")
	if err != nil {
		fmt.Println(err)
		return
	}

	// The end offset is exclusive, so the state before offset 1 has only the first topic.
	for _, end := range []int64{image.End, 1} {
		state, err := image.Load(log, end, nil)
		if err != nil {
			fmt.Println(err)
			return
		}
		fmt.Println(state.Topics.Names())
	}
	// Output:
	// [orders payments]
	// [orders]
}
