package image_test

import (
	"fmt"
	"log"
	"os"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// This example loads the state of a cluster from the log directory of a node.
func Example() {
	const dir = "../metalog/testdata/node1/" + metalog.PartitionDir
	metadataLog, err := metalog.OpenLog(os.DirFS("../metalog/testdata/node1"), metalog.PartitionDir, dir)
	if err != nil {
		log.Fatal(err)
	}

	// The offset is exclusive: the record at offset 22 creates the topic plain-2. Use image.End
	// for the state at the end of the log.
	state, err := image.Load(metadataLog, 22)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(state.Topics.Names())

	// Output: [plain-0 plain-1]
}
