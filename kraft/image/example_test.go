package image_test

import (
	"fmt"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// The state of a cluster at the end of a log, and before an earlier offset.
func Example() {
	var records []record.Record
	for i, name := range []string{"orders", "payments"} {
		topic := &metadata.TopicRecord{Name: name, TopicId: metadata.UUID{15: byte(i + 1)}}
		records = append(records, record.Record{OffsetDelta: int64(i), Value: metadata.AppendFramed(nil, topic, 0)})
	}

	batch := record.AppendBatch(nil, record.NewBatch(0, 1, 1767225600000), records)
	files := fstest.MapFS{"__cluster_metadata-0/00000000000000000000.log": {Data: batch}}
	log, err := metalog.OpenLog(files, "__cluster_metadata-0", "example")
	if err != nil {
		fmt.Println(err)
		return
	}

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
