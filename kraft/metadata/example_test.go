package metadata_test

import (
	"fmt"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

func Example() {
	value := metadata.AppendFramed(nil, &metadata.TopicRecord{Name: "orders", TopicId: clusterid.One}, 0)
	rec, version, err := metadata.Decode(value)
	if topic, ok := rec.(*metadata.TopicRecord); ok {
		fmt.Println(topic.Name, version, err)
	}
	fmt.Println(string(metadata.AppendDump(nil, rec, version)))
	// Output: orders 0 <nil>
	// {"type":"TOPIC_RECORD","version":0,"data":{"name":"orders","topicId":"AAAAAAAAAAAAAAAAAAAAAQ"}}
}
