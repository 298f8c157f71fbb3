package metaprops_test

import (
	"fmt"
	"log"
	"time"

	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// This example reads the meta.properties of a log directory on the local disk.
func ExampleRead() {
	properties, err := metaprops.Read("testdata/node1")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("node:", properties.NodeID)
	fmt.Println("cluster:", properties.ClusterID)
	fmt.Println("directory:", properties.DirectoryID)

	// Output:
	// node: 1
	// cluster: AAAAAAAAQACAAAAAAAAAAQ
	// directory: 1buBFqJQvwx5wTlRomTlhA
}

func ExampleParse() {
	properties, err := metaprops.Parse([]byte("version=1\nnode.id=1\ncluster.id=XcZZOzUqS4yHOjhMQB6JLQ\n"))
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("node:", properties.NodeID)
	fmt.Println("cluster:", properties.ClusterID)
	fmt.Println("has a directory ID:", properties.DirectoryID != nil)

	// Print the file that Kafka 4.0 would write for node 2 of the same cluster.
	properties.NodeID = 2
	writtenAt := time.Date(2026, time.January, 31, 12, 0, 0, 0, time.UTC)
	fmt.Printf("%s", properties.Marshal(release.V4_0, writtenAt))

	// Output:
	// node: 1
	// cluster: XcZZOzUqS4yHOjhMQB6JLQ
	// has a directory ID: false
	// #
	// #Sat Jan 31 12:00:00 UTC 2026
	// node.id=2
	// version=1
	// cluster.id=XcZZOzUqS4yHOjhMQB6JLQ
}
