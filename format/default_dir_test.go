package format_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

func TestMisspelledKeyDoesNotFormatDefaultDirectory(t *testing.T) {
	// requestFor returns a request for a node that sees actual as /tmp/kafka-logs.
	requestFor := func(actual, settings string) format.Request {
		disk := fsx.Mounted{Mounts: []fsx.Mount{{Path: "/tmp/kafka-logs", Actual: filepath.ToSlash(actual)}}}
		node := config.Check([]byte(staticConfig+settings), config.Options{Release: release.V4_3, Disk: disk}).Node
		return format.Request{Release: release.V4_3, Node: node, ClusterID: testCluster}
	}
	dir := t.TempDir()
	misspelled := requestFor(dir, "log.dris=/data")

	if err := mustReject(t, misspelled); !strings.Contains(err.Hint, "rename log.dris to log.dirs") {
		t.Errorf("hint = %q, want the advice to rename log.dris", err.Hint)
	}
	mustPlan(t, requestFor(dir, ""))
	mustPlan(t, requestFor(dir, "log.dris=/data\nlog.dirs=/tmp/kafka-logs"))

	likeKafka := misspelled
	likeKafka.Exact = true
	mustPlan(t, likeKafka)

	mustApply(t, mustPlan(t, newRequest(t, release.V4_3, staticConfig, dir)))
	misspelled.IgnoreFormatted = true
	mustPlan(t, misspelled)
}
