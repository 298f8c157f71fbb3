package metalog_test

import (
	"fmt"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// This example reads a log from memory. For a real node, use os.DirFS("/var/lib/kafka").
func Example() {
	topic := metadata.AppendFramed(nil, &metadata.TopicRecord{Name: "orders"}, 0)
	batch := record.AppendBatch(nil, record.NewBatch(0, 1, 1767225600000), []record.Record{{Value: topic}})
	files := fstest.MapFS{"__cluster_metadata-0/00000000000000000000.log": {Data: batch}}

	log, err := metalog.OpenLog(files, "__cluster_metadata-0", "example")
	if err != nil {
		fmt.Println(err)
		return
	}

	for r, err := range log.Records(metalog.Since(0)) {
		if err != nil {
			fmt.Println(err) // Iteration continues after damage.
			continue
		}
		if created, ok := r.Record.(*metadata.TopicRecord); ok {
			fmt.Printf("offset %d, epoch %d: topic %s\n", r.Offset, r.Epoch, created.Name)
		}
	}

	// Output: offset 0, epoch 1: topic orders
}
