package ensure_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/access/source/kafkaversion"
	"github.com/kraftctl/kraftctl/diagnose/start"
	"github.com/kraftctl/kraftctl/ensure"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

func TestRunWithDefaultDirectory(t *testing.T) {
	const (
		broker = `process.roles=broker
node.id=4
listeners=PLAINTEXT://127.0.0.1:0
controller.listener.names=CONTROLLER
controller.quorum.voters=1@127.0.0.1:9093
`
		controller = `process.roles=controller
node.id=1
listeners=CONTROLLER://127.0.0.1:9093
controller.listener.names=CONTROLLER
controller.quorum.voters=1@127.0.0.1:9093,2@127.0.0.1:9094,3@127.0.0.1:9095
`
		metaProperties = "version=1\nnode.id=4\ncluster.id=" + clusterID
	)

	// A node that passes this check after the deadline still waits for its cluster.
	tests := []struct {
		name        string
		settings    string
		files       map[string]string // in the default directory
		isDeployed  bool
		usesAutoID  bool
		wantAction  start.Action
		wantMessage string
	}{
		{name: "no key", settings: broker, wantAction: start.Format},
		{name: "typo", settings: broker + "log.dris=/a", wantAction: start.Refuse, wantMessage: "log.dris"},
		{
			name: "typo while the cluster ID is unavailable", settings: broker + "log.dris=/a", usesAutoID: true,
			wantAction: start.Refuse, wantMessage: "log.dris",
		},
		{
			name: "typo in the metadata directory", settings: controller + "metadata.log.dirs=/a",
			wantAction: start.Refuse, wantMessage: "metadata.log.dirs",
		},
		{name: "typo overridden", settings: broker + "log.dris=/a\nlog.dirs=/tmp/kafka-logs", wantAction: start.Format},
		{
			name: "typo on a formatted node", settings: broker + "log.dris=/a",
			files: map[string]string{"meta.properties": metaProperties}, wantAction: start.Start,
		},
		{
			name: "typo on a node with data", settings: broker + "log.dris=/a",
			files:      map[string]string{"__cluster_metadata-0/leader-epoch-checkpoint": "0\n0\n"},
			wantAction: start.Format,
		},
		{
			name: "deployed", settings: broker, isDeployed: true,
			wantAction: start.Refuse, wantMessage: "log.dirs is not set",
		},
		{
			name: "deployed and overridden", settings: broker + "log.dirs=/tmp/kafka-logs", isDeployed: true,
			wantAction: start.Wait,
		},
		{
			name: "deployed controller that does not use the directory", isDeployed: true,
			settings: controller + "metadata.log.dir=" + filepath.ToSlash(t.TempDir()), wantAction: start.Wait,
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			request, process := newRequest(t, release.V3_9, tt.settings)
			request.Node = loadWithDefaultDirectory(t, tt.settings, tt.files, process)
			request.DryRun = true
			if tt.isDeployed {
				request.FirstDeploymentUntil = quorum.PastDeadline()
			}
			if tt.usesAutoID {
				request.Format.ClusterID = quorum.Auto
			}

			result, err := ensure.Run(t.Context(), request)
			if err != nil || result.Decision.Action != tt.wantAction {
				t.Fatalf("Run() = %q (%v), error %v, want %q",
					result.Decision.Action, result.Refusal, err, tt.wantAction)
			}
			if tt.wantMessage != "" && !strings.Contains(result.Refusal.Error(), tt.wantMessage) {
				t.Errorf("refusal = %q, want it to contain %q", result.Refusal, tt.wantMessage)
			}
		})
	}
}

// loadWithDefaultDirectory returns a node that sees only the given files in /tmp/kafka-logs. Writes
// are not redirected, so the node is for dry runs.
func loadWithDefaultDirectory(t *testing.T, settings string, files map[string]string, notes ensure.Notes) *ensure.Node {
	t.Helper()
	dir := t.TempDir()
	for name, content := range files {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o750); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	disk := fsx.Mounted{Mounts: []fsx.Mount{{Path: "/tmp/kafka-logs", Actual: filepath.ToSlash(dir)}}}
	node, err := ensure.LoadNode(ensure.Input{
		File:     source.NewConfigFile([]byte(settings), config.Options{File: "server.properties", Disk: disk}),
		Detected: kafkaversion.Result{Release: release.V3_9, From: kafkaversion.Flag},
		Version:  facts.Observe(release.V3_9),
	}, notes)
	if err != nil {
		t.Fatal(err)
	}
	return node
}
