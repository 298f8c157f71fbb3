package validate_test

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
)

// TestOnlyClustersWithErrorsAreRepeatedPerVersion verifies that when the Kafka version is
// only assumed, a cluster is checked against the other versions only if it has errors.
func TestOnlyClustersWithErrorsAreRepeatedPerVersion(t *testing.T) {
	const template = `process.roles=broker,controller
node.id=1
controller.quorum.voters=1@HOST:9093
listeners=PLAINTEXT://HOST:9092,CONTROLLER://HOST:9093
controller.listener.names=CONTROLLER
log.dirs=/var/lib/kafka
`
	var sources []validate.Source
	reads := map[string]*atomic.Int32{}
	for _, name := range []string{"broken", "valid"} {
		text := strings.ReplaceAll(template, "HOST", name)
		if name == "broken" {
			text += "num.partitions=many\n"
		}

		path := fmt.Sprintf("%s/server.properties", name)
		sources = append(sources, validate.Source{Path: path, Text: []byte(text)})
		reads[path] = new(atomic.Int32)
	}

	validate.Check(sources, validate.Options{
		Release:        release.Newest(),
		ReleaseAssumed: true,
		Reading: func(path string) config.Options {
			reads[path].Add(1)
			return config.Options{}
		},
	})

	if got := reads["valid/server.properties"].Load(); got != 1 {
		t.Errorf("the valid node was read %d times, want 1", got)
	}
	if got := reads["broken/server.properties"].Load(); int(got) < len(release.All()) {
		t.Errorf("the broken node was read %d times, want at least once for each version", got)
	}
}
