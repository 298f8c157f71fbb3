package serverlogs_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/access/collect"
	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/health/internal/logfindings"
	"github.com/kraftctl/kraftctl/internal/fsx"
)

// realLog returns a file in testdata/logs, which has selected lines from combined nodes of Kafka 4.3.1.
func realLog(t *testing.T, name string) string {
	t.Helper()
	data, err := os.ReadFile(filepath.Join("testdata", "logs", name+".log"))
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

// collectLog returns the facts about the files of one log, given by name and content.
func collectLog(t *testing.T, files map[string]string) *facts.ServerLog {
	t.Helper()
	dir := t.TempDir()
	set := &source.Set{}
	for name, content := range files {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		file := &source.ConfigFile{Disk: fsx.OS{}, Process: &source.Process{LogFile: path}}
		set.ServerLogs = append(set.ServerLogs, file.FindServerLog())
	}

	logs := collect.Collect(t.Context(), set, collect.Needs{}).Clusters[0].ServerLogs
	if len(logs) != 1 {
		t.Fatalf("got %d logs, want 1", len(logs))
	}
	return logs[0]
}

func TestRotatedFilesAreOneLog(t *testing.T) {
	failed := realLog(t, "port-in-use")
	started := realLog(t, "started")
	for _, names := range [][2]string{
		{"server.log.2026-12-31-01", "server.log"}, {"server.log.2", "server.log.1"}, {"server.log.1", "server.log.2"},
	} {
		log := collectLog(t, map[string]string{names[0]: failed, names[1]: started})
		if len(log.Errors.Value) > 0 || filepath.Base(log.Path) != names[1] {
			t.Errorf("%v: got errors %v in %s, want none in the second file", names, log.Errors.Value, log.Path)
		}
	}

	// The log can also be rotated between an error and the end of the exit.
	before, after, _ := strings.Cut(failed, "[2026-12-31 01:35:50")
	log := collectLog(t, map[string]string{"server.log.1": before, "server.log": "[2026-12-31 01:35:50" + after})
	if len(log.Errors.Value) != 1 {
		t.Fatalf("got errors %v, want the busy port", log.Errors.Value)
	}
	got := logfindings.New(clusterrules.ServerLogError, log, log.Errors.Value[0], "").MessageWithEvidence()
	if !strings.Contains(got, "2026-12-31 01:35:49") {
		t.Errorf("got %q, want the time of the error", got)
	}
}

func TestWarningOfLeaderlessNodeIsAnEffect(t *testing.T) {
	logged := collectLog(t, map[string]string{"server.log": realLog(t, "no-leader")}).Errors.Value
	if len(logged) != 1 || logged[0].PeerID == nil || *logged[0].PeerID != 3 {
		t.Fatalf("got %+v, want a failed connection to node 3", logged)
	}
	if !logfindings.IsEffect(&check.Pass{}, logged[0], "node 2") {
		t.Errorf("isEffect(%q) = false, want true", logged[0].Message)
	}
}

func TestAdviceForRejectedRegistration(t *testing.T) {
	quick := realLog(t, "quick-restart")
	lasting := strings.ReplaceAll(quick, "01:34:00", "01:34:40")
	for log, want := range map[string]string{quick: "If the broker was just restarted", lasting: "Give each node"} {
		logged := collectLog(t, map[string]string{"server.log": log}).Errors.Value
		if len(logged) != 1 || !strings.HasPrefix(strings.TrimPrefix(logged[0].Fix.String(), "1. "), want) {
			t.Errorf("got %+v, want a fix that begins with %q", logged, want)
		}
	}
}

func TestShutdownTime(t *testing.T) {
	shutdown := realLog(t, "shutdown")
	signal, _, _ := strings.Cut(shutdown, "\n")
	tests := []struct{ name, log, want string }{
		{name: "completed", log: shutdown, want: "2026-12-31 01:36:33"},
		{name: "killed during the shutdown", log: signal},
		{name: "started again", log: shutdown + realLog(t, "started")},
		{name: "failed start", log: realLog(t, "port-in-use")},
		{name: "signal after a fatal error", log: realLog(t, "port-in-use") + shutdown},
	}
	for _, test := range tests {
		if got := collectLog(t, map[string]string{"server.log": test.log}).ShutDownAt; got != test.want {
			t.Errorf("%s: got the time %q, want %q", test.name, got, test.want)
		}
	}
}
