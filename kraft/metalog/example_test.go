package metalog_test

import (
	"fmt"
	"log"
	"os"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// This example iterates over the records in the log directory of a node.
func Example() {
	const dir = "testdata/node1/" + metalog.PartitionDir
	metadataLog, err := metalog.OpenLog(os.DirFS("testdata/node1"), metalog.PartitionDir, dir)
	if err != nil {
		log.Fatal(err)
	}
	for r, err := range metadataLog.Records(metalog.Since(0), metalog.AllNoOps()) {
		if err != nil {
			log.Fatal(err) // After a *metalog.Damage, the loop could also continue.
		}
		if topic, ok := r.Record.(*metadata.TopicRecord); ok {
			fmt.Printf("offset %d: topic %s\n", r.Offset, topic.Name)
		}
	}

	// Output:
	// offset 16: topic plain-0
	// offset 18: topic plain-1
	// offset 22: topic plain-2
}

// This example builds a log in memory and reads it.
func ExampleBatchBuilder() {
	// Build a log with one record.
	const (
		recordVersion = 0
		timestamp     = 1767225600000 // 2026-01-01 in Unix milliseconds
	)
	segment := metalog.BatchBuilder{Epoch: 1}
	segment.Values(timestamp, metadata.AppendFramed(nil, &metadata.TopicRecord{Name: "orders"}, recordVersion))
	files := fstest.MapFS{"__cluster_metadata-0/00000000000000000000.log": {Data: segment.Data}}

	built, err := metalog.OpenLog(files, "__cluster_metadata-0", "example")
	if err != nil {
		fmt.Println(err)
		return
	}

	for r, err := range built.Records(metalog.Since(0), metalog.AllNoOps()) {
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
