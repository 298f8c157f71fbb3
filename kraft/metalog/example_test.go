package metalog_test

import (
	"fmt"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// This example reads a log from memory. For a real node, use os.DirFS("/var/lib/kafka").
func Example() {
	// Build a log with one record.
	const (
		recordVersion = 0
		timestamp     = 1767225600000 // 2026-01-01 in Unix milliseconds
	)
	segment := metalog.BatchBuilder{Epoch: 1}
	segment.Values(timestamp, metadata.AppendFramed(nil, &metadata.TopicRecord{Name: "orders"}, recordVersion))
	files := fstest.MapFS{"__cluster_metadata-0/00000000000000000000.log": {Data: segment.Data}}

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
