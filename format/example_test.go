package format_test

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

const serverProperties = `
process.roles=controller
node.id=1
listeners=CONTROLLER://localhost:9093
controller.listener.names=CONTROLLER
controller.quorum.bootstrap.servers=localhost:9093
`

// This example formats the only controller of a new cluster.
func Example() {
	dir, err := os.MkdirTemp("", "kafka")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(dir)
	text := serverProperties + "log.dirs=" + filepath.ToSlash(dir)

	verdict := config.Check([]byte(text), config.Options{Release: release.V4_3})
	if verdict.Refusal != nil {
		panic(verdict.Refusal)
	}
	plan, err := format.NewPlan(format.Request{
		Release: release.V4_3, Node: verdict.Node, ClusterID: "XcZZOzUqS4yHOjhMQB6JLQ", Standalone: true,
		Now: time.Now(), Rand: rand.Reader,
	})
	if err != nil {
		panic(err)
	}
	if err := plan.Apply(context.Background(), verdict.Node.Disk); err != nil {
		panic(err)
	}

	written, err := metaprops.Read(dir)
	fmt.Println(written.NodeID, written.ClusterID, err)

	// Output: 1 XcZZOzUqS4yHOjhMQB6JLQ <nil>
}
