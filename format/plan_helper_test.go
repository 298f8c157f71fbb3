package format_test

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"path/filepath"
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
	otherID     = "5Yo6mVvXSSqLYK0Kv6Ppbg"
)

const staticConfig = `process.roles=broker,controller
node.id=1
controller.quorum.voters=1@localhost:9093
listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093
controller.listener.names=CONTROLLER
`

const dynamicConfig = `process.roles=broker,controller
node.id=1
controller.quorum.bootstrap.servers=localhost:9093
listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093
controller.listener.names=CONTROLLER
`

// node reads a configuration as release r; dirs become log.dirs.
func node(t *testing.T, r release.Release, lines string, dirs ...string) *config.Node {
	t.Helper()
	text := []byte(lines + "log.dirs=" + commaList(dirs) + "\n")
	got := config.Check(text, config.Options{File: "node.properties", Release: r, Disk: fsx.OS{}})
	if got.Refusal != nil {
		t.Fatalf("%s: %s", r, got.Refusal.Message)
	}
	return got.Node
}

func commaList(dirs []string) string {
	var b bytes.Buffer
	for i, dir := range dirs {
		if i > 0 {
			b.WriteByte(',')
		}
		b.WriteString(filepath.ToSlash(dir))
	}
	return b.String()
}

// seeded returns the request with a fixed time and a seeded source of randomness.
func seeded(req format.Request) format.Request {
	req.Now, req.Rand = time.UnixMilli(1_700_000_000_000).UTC(), rand.NewChaCha8([32]byte{1})
	return req
}

// refusal plans a request that must be refused.
func refusal(t *testing.T, req format.Request) *fault.Error {
	t.Helper()
	_, err := format.NewPlan(seeded(req))
	var refused *fault.Error
	if !errors.As(err, &refused) || refused.Code == fault.Failure {
		t.Fatalf("NewPlan error = %v; want a refusal", err)
	}
	return refused
}

func planned(t *testing.T, req format.Request) *format.Plan {
	t.Helper()
	plan, err := format.NewPlan(seeded(req))
	if err != nil {
		t.Fatal(err)
	}
	return plan
}

func pointer[T any](v T) *T { return &v }
