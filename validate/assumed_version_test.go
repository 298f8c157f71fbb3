package validate_test

import (
	"strings"
	"sync/atomic"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
	"github.com/kraftctl/kraftctl/validate/find"
)

// TestOnlyClustersWithErrorsAreRechecked verifies that when the Kafka version is
// only assumed, a cluster is checked against the other versions only if it has errors.
func TestOnlyClustersWithErrorsAreRechecked(t *testing.T) {
	const template = `process.roles=broker,controller
node.id=1
controller.quorum.voters=1@HOST:9093
listeners=PLAINTEXT://HOST:9092,CONTROLLER://HOST:9093
controller.listener.names=CONTROLLER
log.dirs=/var/lib/kafka
`
	const (
		brokenPath = "broken/server.properties"
		validPath  = "valid/server.properties"
	)

	// The nodes have different hosts, so each one is a cluster of its own.
	sources := []find.Source{
		{Path: brokenPath, Text: []byte(strings.ReplaceAll(template, "HOST", "broken") + "num.partitions=many\n")},
		{Path: validPath, Text: []byte(strings.ReplaceAll(template, "HOST", "valid"))},
	}

	// Check calls Reading each time it parses a source, possibly from several goroutines.
	reads := map[string]*atomic.Int32{brokenPath: {}, validPath: {}}
	validate.Check(sources, validate.Options{
		Release:        release.Newest(),
		ReleaseAssumed: true,
		Reading: func(path string) config.Options {
			reads[path].Add(1)
			return config.Options{}
		},
	})

	if got := reads[validPath].Load(); got != 1 {
		t.Errorf("the valid node was read %d times, want 1", got)
	}
	if got := reads[brokenPath].Load(); int(got) < len(release.All()) {
		t.Errorf("the broken node was read %d times, want at least %d (once per version)", got, len(release.All()))
	}
}
