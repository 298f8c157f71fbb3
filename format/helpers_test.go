package format_test

import (
	"compress/gzip"
	"encoding/json"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

const (
	testCluster = "XcZZOzUqS4yHOjhMQB6JLQ"
	otherID     = "5Yo6mVvXSSqLYK0Kv6Ppbg" // the ID of another cluster
)

// staticConfig configures a combined node with a static quorum, except for log.dirs.
const staticConfig = `process.roles=broker,controller
node.id=1
controller.quorum.voters=1@localhost:9093
listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093
controller.listener.names=CONTROLLER
`

// dynamicConfig is like staticConfig, but for a dynamic quorum.
const dynamicConfig = `process.roles=broker,controller
node.id=1
controller.quorum.bootstrap.servers=localhost:9093
listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093
controller.listener.names=CONTROLLER
`

// loadNode parses a configuration for Kafka version r, with dirs as log.dirs.
func loadNode(t *testing.T, r release.Release, properties string, dirs ...string) *config.Node {
	t.Helper()
	content := properties + "log.dirs=" + filepath.ToSlash(strings.Join(dirs, ",")) + "\n"
	verdict := config.Check([]byte(content), config.Options{File: "node.properties", Release: r, Disk: fsx.OS{}})
	if verdict.Refusal != nil {
		t.Fatalf("Kafka %s rejects the configuration: %s", r, verdict.Refusal.Message)
	}
	return verdict.Node
}

// newRequest returns a request to format dirs for the test cluster.
func newRequest(t *testing.T, r release.Release, properties string, dirs ...string) format.Request {
	t.Helper()
	return format.Request{Release: r, Node: loadNode(t, r, properties, dirs...), ClusterID: testCluster}
}

// seeded returns the request with a fixed time and a seeded source of randomness.
func seeded(req format.Request) format.Request {
	req.Now = time.UnixMilli(1_700_000_000_000).UTC()
	req.Rand = rand.NewChaCha8([32]byte{1})
	return req
}

// mustReject returns the usage error or conflict that NewPlan reports for req.
func mustReject(t *testing.T, req format.Request) *fault.Error {
	t.Helper()
	_, err := format.NewPlan(seeded(req))
	faultErr, ok := errors.AsType[*fault.Error](err)
	if !ok {
		t.Fatalf("NewPlan error = %v, want a *fault.Error", err)
	}
	if faultErr.Code == fault.Failure {
		t.Fatalf("NewPlan error %q is a general failure, want a usage error or a conflict", err)
	}
	return faultErr
}

// mustPlan returns the plan for req.
func mustPlan(t *testing.T, req format.Request) *format.Plan {
	t.Helper()
	plan, err := format.NewPlan(seeded(req))
	if err != nil {
		t.Fatal(err)
	}
	return plan
}

// createFile creates a file with arbitrary content.
func createFile(t *testing.T, path string) {
	t.Helper()
	if err := os.WriteFile(path, []byte("x"), 0o600); err != nil {
		t.Fatal(err)
	}
}

// makeDir creates a directory and its parents.
func makeDir(t *testing.T, path string) {
	t.Helper()
	if err := os.MkdirAll(path, 0o755); err != nil {
		t.Fatal(err)
	}
}

// mustEnsure returns the assessment for req.
func mustEnsure(t *testing.T, req format.Request) *format.Assessment {
	t.Helper()
	assessment, err := format.Ensure(seeded(req))
	if err != nil {
		t.Fatal(err)
	}
	return assessment
}

// mustApply writes the files of plan to the real file system.
func mustApply(t *testing.T, plan *format.Plan) {
	t.Helper()
	if err := plan.Apply(t.Context(), fsx.OS{}); err != nil {
		t.Fatal(err)
	}
}

// readRuns decodes the recorded runs of a Kafka tool from a gzipped JSON Lines file.
func readRuns[Run any](t *testing.T, name string) []Run {
	t.Helper()
	file, err := os.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	unzipped, err := gzip.NewReader(file)
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}

	var runs []Run
	decoder := json.NewDecoder(unzipped)
	for decoder.More() {
		var run Run
		if err := decoder.Decode(&run); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		runs = append(runs, run)
	}
	return runs
}
