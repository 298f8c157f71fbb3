package metadata_test

import (
	"fmt"
	"log"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

func Example() {
	topic := &metadata.TopicRecord{Name: "orders", TopicId: clusterid.One}
	value := metadata.AppendFramed(nil, topic, 0)

	rec, version, err := metadata.Decode(value)
	if err != nil {
		log.Fatal(err)
	}
	if decoded, ok := rec.(*metadata.TopicRecord); ok {
		fmt.Printf("topic %s, record version %d\n", decoded.Name, version)
	}
	fmt.Println(string(metadata.AppendDump(nil, rec, version)))

	// Output:
	// topic orders, record version 0
	// {"type":"TOPIC_RECORD","version":0,"data":{"name":"orders","topicId":"AAAAAAAAAAAAAAAAAAAAAQ"}}
}
